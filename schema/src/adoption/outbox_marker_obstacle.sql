-- Returns the reason why the marker of an adopted table (see outbox_adopt) cannot safely be set, or NULL if there is no
-- such reason. The marker is the column in which the table records that a row is published. To "mark" a row is to set this
-- column. An adopted table has a trigger that forwards each new row to the outbox. If the adoption uses the marker, a
-- second trigger marks every inserted row.
--
-- outbox_plan_adoption calls this function to decide whether to use the marker. outbox_adoption_fault and
-- outbox_check_adoptions call it to report an obstacle that has appeared after the table was adopted.
--
-- The function looks for two kinds of obstacle:
-- - Setting the marker could fail or have side effects. That is the case if the column is generated or has a domain type,
--   or if a constraint, unique index, policy, trigger or generated column uses the column.
-- - A row could be marked although it was not forwarded. That is the case if the table is partitioned by the marker, or by
--   a column that is not mapped to a field of the event. Suppose that an UPDATE changes such a column, so that the row
--   belongs in another partition. PostgreSQL moves the row by inserting it into that partition, so the second trigger marks
--   the row. The first trigger, however, treats the move as an update and not as a new row, and does not forward the row.
CREATE FUNCTION outbox_marker_obstacle(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH marker AS (
    SELECT * FROM pg_attribute
    WHERE attrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table)) AND attname = adoption.columns ->> 'published_at')
  SELECT reason FROM marker, LATERAL (
    SELECT format('column "%s" is generated, or has a domain type', attname)
    FROM pg_type WHERE oid = atttypid AND (attgenerated <> '' OR typtype = 'd')
    UNION ALL
    SELECT format('constraint "%s" depends on column "%s"', conname, attname)
    FROM pg_constraint WHERE contype <> 'n' AND (conrelid = attrelid AND attnum = ANY (conkey) OR confrelid = attrelid AND attnum = ANY (confkey))
    UNION ALL
    SELECT format('unique index %s contains column "%s"', indexrelid::regclass, attname)
    FROM pg_index WHERE indrelid = attrelid AND indisunique AND attnum = ANY (indkey[0:indnkeyatts - 1])
    UNION ALL
    SELECT format('a policy, a trigger or a generated column depends on column "%s"', attname)
    FROM pg_depend WHERE refclassid = 'pg_class'::regclass AND refobjid = attrelid AND refobjsubid = attnum
      AND (classid IN ('pg_policy'::regclass, 'pg_trigger'::regclass) OR classid = 'pg_class'::regclass AND objsubid > 0
           OR classid = 'pg_attrdef'::regclass AND deptype = 'n')
    UNION ALL
    SELECT format('trigger "%s" uses column "%s"', tgname, attname)
    FROM pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
    WHERE tgrelid = attrelid AND NOT tgisinternal AND tgname NOT IN ('outbox_forward', 'outbox_forward_mark')
      AND outbox_home.outbox_adoption_mentions(prosrc, attname::text)
    UNION ALL
    -- A row that moves to another partition is inserted there, and would be marked without being forwarded.
    SELECT format('it is partitioned by column "%s"', key.attname)
    FROM pg_depend JOIN pg_attribute AS key ON key.attrelid = objid AND key.attnum = objsubid
    WHERE classid = 'pg_class'::regclass AND objid = marker.attrelid AND refobjid = objid AND deptype = 'i'
      AND NOT EXISTS (SELECT FROM jsonb_each_text(adoption.columns - 'published_at') WHERE value = key.attname)
  ) AS obstacle (reason) LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_marker_obstacle(outbox_adoptions) IS
  'Private: why setting the marker of an adopted table could fail or mislead. NULL if nothing does.';
