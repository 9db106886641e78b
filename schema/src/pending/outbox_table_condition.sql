-- Returns an SQL condition that is true if the relay of a slot reads a row from the table, and false if the slot supplies
-- it. The row must have the alias "event". The current position decides, so a row that has moved beyond the baseline comes
-- through the slot, behind the event that has overtaken it.
--
-- A sequence that caches values, or that was set back, also gives new rows positions up to the baseline. The slot carries
-- those in the right order, so the condition excludes them. It needs both the time and the transaction ID for that, because
-- a writer can supply the former, and an update changes the latter.
CREATE FUNCTION outbox_table_condition(slot text, outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET DateStyle = 'ISO'
AS $function$
  SELECT coalesce((
    SELECT format(
      '(event.position <= %s AND NOT (event.created_at > %L::timestamptz AND age(event.xmin) < age(%L::xid)))', baseline, taken_at, taken_by::xid)
    FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox AND baseline < 9223372036854775807), 'true')
$function$;

COMMENT ON FUNCTION outbox_table_condition(text, regclass) IS 'Private: an SQL condition for the rows that the CDC relay reads from the table.';
