-- Returns an SQL condition that is true if the relay of a slot reads a row from the table, and false if the slot supplies
-- it. The row must have the alias "event". The current position decides, so a row that has moved beyond the baseline comes
-- through the slot, behind the event that has overtaken it.
--
-- A sequence that caches values, or that was set back, also gives new rows positions up to the baseline. The slot carries
-- those in the right order, so the condition excludes them. It needs both the time and the transaction ID for that, because
-- a writer can supply the former, and an update changes the latter.
--
-- The function fails if a doubt about the order has begun during a bypass. The relay then connects again, and
-- outbox_check_doubt ends the bypass.
CREATE FUNCTION outbox_table_condition(slot text, outbox regclass) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET DateStyle = 'ISO'
AS $function$
DECLARE
  stored outbox_home.outbox_baselines;
BEGIN
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  IF stored.baseline < 9223372036854775807 THEN
    RETURN format(
      '(event.position <= %s AND NOT (event.created_at > %L::timestamptz AND age(event.xmin) < age(%L::xid)))',
      stored.baseline, stored.taken_at, stored.taken_by::xid);
  ELSIF stored.trusted_until IS NULL THEN
    RETURN 'true';
  ELSIF stored.order_basis <> outbox_home.outbox_order_basis(outbox) OR outbox_home.outbox_last_position(outbox) < stored.trusted_until THEN
    RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The sequence or a trigger of %s has changed, so slot "%s" has to supply its events again.', outbox, slot);
  END IF;
  RETURN 'true';
END
$function$;

COMMENT ON FUNCTION outbox_table_condition(text, regclass) IS 'Private: an SQL condition for the rows that the CDC relay reads from the table.';
