-- Reports the problems of each adopted table. An adopted table is an application's own table whose inserts a trigger
-- forwards to an outbox. "outboxctl doctor" calls this function. The function skips a table if the view outbox_status
-- already reports a problem with that table's adoption.
--
-- The result column "rule" names the kind of problem:
-- - replaced: an adopted table was dropped, and another table has the same columns but is not adopted.
-- - unchecked: the caller may not read all rows of the table, so the rows were not examined.
-- - renamed: the table was renamed after outbox_adopt last ran. outbox_status notices that an adopted table was replaced
--   when another table takes the name that outbox_adopt recorded. It would not notice a replacement under the new name.
-- - old-trigger: the table's trigger was created before schema version V13.
-- - marker: the adoption marks each inserted row as published, by setting a column of the table. That can fail, for example
--   because a constraint uses the column.
-- - unsent: some rows should have been forwarded, but were not.
--
-- The result also includes the findings of outbox_adoption_findings, which repeats the checks of outbox_adopt. Findings
-- about the order of rows are left out. The order matters only for the "backlog", which consists of the rows that were
-- still unsent when outbox_adopt ran. The backlog has already been sent.
CREATE FUNCTION outbox_check_adoptions() RETURNS TABLE(source_table regclass, rule text, problem text, hint text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  again text;
  reads_rows boolean;
  unsent bigint;
BEGIN
  FOR adoption IN SELECT * FROM outbox_home.outbox_adoptions AS a WHERE (outbox_home.outbox_adoption_fault(a)).code IS NULL ORDER BY source_schema, source_name LOOP
    source_table := adoption.source_table;
    again := format('Run CALL %s(%L)', $name$outbox_home.outbox_adopt$name$, source_table);
    IF NOT EXISTS (SELECT FROM pg_class WHERE oid = source_table) THEN
      RETURN QUERY
      SELECT oid::regclass, 'replaced', 'it has the columns of an adopted table that was dropped, and is not adopted',
             format('Adopt it if services write events to it. Then run SELECT %s(%L).', $name$outbox_home.outbox_end_adoption$name$, source_table)
      FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition
        AND oid NOT IN (SELECT relation FROM outbox_home.outbox_installed_objects() WHERE relation IS NOT NULL)
        AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = pg_class.oid) @> outbox_home.outbox_adoption_columns(adoption)
        AND NOT outbox_home.outbox_is_outbox(oid::regclass) AND (outbox_home.outbox_adoption_of(oid::regclass)).id IS NULL;
      CONTINUE;
    END IF;
    reads_rows := has_table_privilege(source_table, 'SELECT') AND NOT row_security_active(source_table)
      AND has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    IF NOT reads_rows THEN
      RETURN QUERY SELECT source_table, 'unchecked', 'this role cannot read all of its rows', 'Connect as a member of its owner.';
      CONTINUE WHEN NOT has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    END IF;
    RETURN QUERY
    SELECT source_table, 'renamed', 'it was renamed, so a replacement would not be noticed', again || '.'
    WHERE outbox_home.outbox_adoption_named(adoption) IS DISTINCT FROM source_table
    UNION ALL
    SELECT source_table, 'old-trigger', 'its trigger misses inserts under session_replication_role = replica, and fails when a mapped column changes', again || '.'
    WHERE adoption.trigger_version = 1
    UNION ALL
    SELECT source_table, 'marker', 'marking a row can fail, because ' || reason, again || ', which stops marking.'
    FROM outbox_home.outbox_marker_obstacle(adoption) AS reason WHERE adoption.tracking = 'marker' AND reason IS NOT NULL;
    IF adoption.tracking = 'marker' AND NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
      adoption.columns := adoption.columns || '{"published_at": null}';
      adoption.tracking := 'none';
    END IF;
    RETURN QUERY
    SELECT source_table, found.rule, found.problem, format('%s again. %s', again, found.hint)
    FROM outbox_home.outbox_adoption_findings(adoption, reads_rows) AS found WHERE found.rule <> 'order'; -- the backlog has been sent
    unsent := CASE WHEN reads_rows AND adoption.tracking <> 'none' THEN (outbox_home.outbox_count_unsent(adoption)).unsent END;
    RETURN QUERY
    SELECT source_table, 'unsent', format('%s of its rows are waiting, but were not forwarded', unsent),
           again || ' with send_unpublished => true to send them, or send_unpublished => false to skip them, as after a migration of their IDs.'
    WHERE unsent > 0;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_check_adoptions() IS
  'Examines each adopted table by the rules of outbox_adopt, and looks for rows that were not forwarded. It changes nothing, and omits what outbox_status reports. It scans the tables that the caller may read.';
