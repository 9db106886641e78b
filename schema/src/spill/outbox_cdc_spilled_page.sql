-- Returns the next page of a slot's spilled changes to the connector OutboxCdcSource, in the order in which the slot
-- delivered them. A spilled change is an event or a heartbeat that "outboxctl spill" has moved from the slot to the table
-- outbox_held.
--
-- The column "place" is the change's sequence number, which is negative for spilled changes. The page begins with the first
-- change whose place is greater than the argument "after". The page ends after "max_rows" changes, or with the change that
-- brings the page's size to at least "max_bytes".
--
-- "session" identifies the connector's current connection to the slot. The connector must have registered that session with
-- outbox_cdc_spill_reader. This function fails if "outboxctl spill" has moved more changes since that registration, or if
-- another session has been registered.
--
-- In the result, "micros" is the commit time in microseconds since 1970. "change" is the pgoutput message with the change
-- itself, or NULL for a heartbeat. "relation" is the pgoutput message that describes the change's table.
CREATE FUNCTION outbox_cdc_spilled_page(slot text, session uuid, after bigint, max_rows integer, max_bytes bigint)
RETURNS TABLE (place bigint, lsn bigint, transaction_id bigint, micros bigint, relation bytea, change bytea)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
#variable_conflict use_column
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_spills WHERE slot_name = slot AND relay_session = session) THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('A spill or another session has taken over slot "%s".', slot);
  END IF;
  RETURN QUERY
  SELECT place, (lsn - '0/0')::bigint, transaction_id, (extract(epoch FROM committed_at) * 1000000)::bigint, relation,
         CASE WHEN outbox_table <> $name$outbox_home.outbox_heartbeat$name$::regclass THEN change END
  FROM (
    SELECT *, sum(bytes) OVER (ORDER BY place ROWS UNBOUNDED PRECEDING) - bytes AS bytes_before
    FROM outbox_home.outbox_held WHERE slot_name = slot AND place > after AND place < 0 ORDER BY place LIMIT max_rows) AS page
  WHERE bytes_before < max_bytes ORDER BY place;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_spilled_page(text, uuid, bigint, integer, bigint) IS
  'Private: the next spilled changes of a slot. Heartbeats come without their change.';
