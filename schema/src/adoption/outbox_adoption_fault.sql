-- Describes why the inserts of an adopted table may not be reaching the outbox. An adopted table is an application's own
-- table whose inserts a trigger forwards to an outbox (see outbox_adopt). Returns the problem code and the message that the
-- view outbox_status shows, or NULLs if there is no problem. outbox_plan_adoption, outbox_check_adoptions and
-- outbox_cleanup_adopted also call this function.
--
-- The result is the first of these codes that applies:
-- - adoption_table_replaced: another table has taken the name of the adopted table.
-- - adoption_unfinished: outbox_adopt has not finished, or the table was dropped while some of its events were not yet
--   forwarded.
-- - adoption_trigger_missing: the trigger is missing or disabled, or was disabled for a while.
-- - adoption_table_changed: a change of the table, such as a renamed column, conflicts with the adoption.
-- - adoption_updates_held: updates have changed rows that were already forwarded. The new versions wait in
--   outbox_adoption_held.
-- - adoption_nothing_waiting: none of the latest 50 inserts has met the condition that selects the rows to send.
--
-- If the trigger was missing or the table was replaced, rows may have been inserted without being forwarded. These rows can
-- be identified only if the adoption tracks the forwarded rows, either in a column of the table or in outbox_adoption_rows.
-- Without such tracking, the message asks the operator to call outbox_adopt again, and to choose between sending all of the
-- table's rows and sending none. During that call, outbox_plan_adoption requires the same choice.
CREATE FUNCTION outbox_adoption_fault(adoption outbox_adoptions, OUT code text, OUT message text)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  named CONSTANT regclass := outbox_home.outbox_adoption_named(adoption);
  source regclass := adoption.source_table;
  has_only_updates CONSTANT boolean := (
    SELECT bool_and(is_update) FROM (SELECT is_update FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id LIMIT 1000) AS held);
  reason text;
  arguments text := '';
  choice text := '';
BEGIN
  IF named <> source AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoptions WHERE source_table = named) THEN
    SELECT 'adoption_table_replaced', 'the adopted table was replaced by another one', named INTO code, reason, source;
  ELSIF NOT EXISTS (SELECT FROM pg_class WHERE oid = source) THEN
    IF adoption.state <> 'done' OR has_only_updates IS NOT NULL THEN
      code := 'adoption_unfinished';
      message := format('Events of a dropped table, %I, are still queued. Run `SELECT %s(%L)` (docs/guides/existing-tables.md).',
                        coalesce(adoption.source_name, source::text), $name$outbox_home.outbox_end_adoption$name$, source);
    END IF;
    RETURN;
  ELSIF adoption.state <> 'done' THEN
    SELECT 'adoption_unfinished', 'its adoption has not finished' INTO code, reason;
  ELSIF NOT outbox_home.outbox_adoption_has_triggers(adoption) THEN
    code := 'adoption_trigger_missing';
    reason := CASE WHEN outbox_home.outbox_is_forwarded(source) THEN 'its trigger was disabled for a while' ELSE 'its trigger is missing or disabled' END;
  ELSE
    code := 'adoption_table_changed';
    reason := coalesce(
      (SELECT format('its column "%s" was renamed or dropped', name) FROM unnest(outbox_home.outbox_adoption_columns(adoption)) AS name
       WHERE outbox_home.outbox_column_type(source, name) IS NULL LIMIT 1),
      CASE WHEN NOT has_only_updates THEN 'inserted rows no longer fit its column mapping, and are held' END,
      outbox_home.outbox_adoption_bypass(source),
      CASE WHEN adoption.tracking = 'marker' AND adoption.trigger_version > 1
           THEN 'marking a row can now fail: ' || outbox_home.outbox_marker_obstacle(adoption) END,
      CASE WHEN adoption.send_updates IS NOT TRUE
           THEN 'forwarded rows stay in unique index ' || outbox_home.outbox_adoption_waiting_index(adoption) END);
    IF reason IS NOT NULL THEN
      arguments := CASE WHEN starts_with(reason, 'its column') OR NOT has_only_updates THEN ' with the new columns or waiting' ELSE '' END;
    ELSIF has_only_updates THEN
      code := 'adoption_updates_held';
      reason := 'updates have changed events that were already forwarded';
      arguments := ' with send_updates => true to send updates, or send_updates => false to ignore them';
    ELSIF (
      SELECT bool_and(fingerprint IS NULL) FROM (
        SELECT fingerprint FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id ORDER BY listed_at DESC LIMIT 50) AS newest)
    THEN
      code := 'adoption_nothing_waiting';
      reason := format('none of the latest inserts has met the condition %s', adoption.waiting);
      arguments := ' with a corrected argument waiting, or without arguments if the condition is right';
    END IF;
  END IF;
  -- As in outbox_plan_adoption: unless forwarded rows are tracked, nothing shows which ones were inserted without the trigger.
  IF code IN ('adoption_table_replaced', 'adoption_trigger_missing') AND adoption.state = 'done'
     AND (adoption.tracking = 'list' OR adoption.tracking = 'marker' AND adoption.backlog = 'table' AND adoption.columns ? 'published_at') IS NOT TRUE THEN
    choice := ', send_unpublished => true';
    arguments := ' to send all rows that the table has, or the same with false to send none of them';
  END IF;
  message := 'Events of ' || source || CASE code WHEN 'adoption_unfinished' THEN ' are not being published' ELSE ' may not be published' END
    || ', because ' || reason || format('. Run `CALL %s(%L%s)`%s (docs/guides/existing-tables.md).', $name$outbox_home.outbox_adopt$name$, source, choice, arguments);
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_fault(outbox_adoptions) IS
  'Private: the problem of one adoption, as outbox_status shows it.';
