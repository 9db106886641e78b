-- Removes the entry with version 0 that Flyway's baselineOnMigrate writes in a schema that is not empty. Flyway runs this
-- callback right after writing that entry. With the entry, it would ignore the baseline migration, and run V1 and all later
-- migrations instead.
DO $block$
DECLARE
  history CONSTANT pg_catalog.regclass := pg_catalog.to_regclass($name$"${flyway:table}"$name$);
BEGIN
  IF history IS NOT NULL THEN -- It is NULL if placeholders are turned off.
    EXECUTE pg_catalog.format($sql$DELETE FROM %s WHERE type = 'BASELINE' AND version = '0'$sql$, history);
  END IF;
END
$block$;
