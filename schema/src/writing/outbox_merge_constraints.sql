-- Makes writes cheaper by merging the eight standard check constraints of each outbox into one constraint,
-- merged_event_rules. That constraint calls outbox_check_event, which tests the same rules faster. outbox_merge_constraints
-- runs when the schema is installed, and an outbox's owner can call it again later.
--
-- Each of the eight constraints stays under its name as a placeholder, CHECK (true). outbox_check_event enforces a rule
-- only while its placeholder exists. A user's script that drops or replaces one of these constraints by name therefore
-- still switches that rule off.
--
-- Unless the table is empty, the placeholders and merged_event_rules are added as NOT VALID, so that PostgreSQL does not
-- scan the table. The function skips an outbox in these cases:
--
-- - The user has changed or dropped one of the eight constraints.
-- - The table is partitioned. On such a table, a NOT VALID constraint can deadlock a parallel pg_restore.
-- - The caller lacks the privileges of the table's owner, or the constraints are already merged.
--
-- The function takes two locks on each outbox that it changes, and fails if a lock request times out:
--
-- 1. It first requests SHARE UPDATE EXCLUSIVE. This request may have to wait until an autovacuum of the table has been
--    cancelled, but it blocks no writer.
-- 2. ALTER TABLE then requests an exclusive lock. Writers queue behind this second request, so its timeout is short. The
--    timeout is 200 ms divided by the number of outboxes to change, but at least 10 ms.
CREATE FUNCTION outbox_merge_constraints() RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  outboxes regclass[];
  changes text;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  -- The names stay, so that a script which drops or replaces one of these constraints keeps its meaning.
  SELECT array_agg(outbox_table), string_agg(format(
    'ALTER TABLE %s %s, ADD CONSTRAINT merged_event_rules CHECK (%s(tableoid, aggregate_type, aggregate_id, event_type, payload, headers, published_at))%s',
    outbox_table, replacements, $name$outbox_home.outbox_check_event$name$, no_scan), '; ')
  INTO outboxes, changes
  FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table,
  LATERAL (SELECT CASE WHEN pg_relation_size(class.oid) > 0 THEN ' NOT VALID' END) AS size (no_scan),
  LATERAL (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (true)%2$s', name, no_scan), ', '), count(*)
    FROM outbox_home.outbox_rules(outbox_table) WHERE is_standard
  ) AS unchanged (replacements, total)
  -- On a partitioned table, a constraint that is NOT VALID can deadlock a parallel pg_restore.
  WHERE total = 8 AND relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = class.oid AND conname = 'merged_event_rules');

  IF changes IS NOT NULL THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', array_to_string(outboxes, ', '));
    PERFORM set_config('lock_timeout', greatest(200 / cardinality(outboxes), 10)::text, true);
    EXECUTE changes;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_merge_constraints() IS
  'Makes writes cheaper: the constraint merged_event_rules takes over the eight standard constraints, which remain as CHECK (true). Dropping or replacing one of those still ends its rule. It skips an outbox that is partitioned or on which you have changed one, adds the constraints as NOT VALID unless the table is empty, and fails if it cannot lock the others within 200 ms.';
