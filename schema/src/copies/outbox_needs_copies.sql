-- Returns whether writers have to store safety copies, because the relay of one of the given slots is behind. A safety copy
-- lets an event be restored if the slot is lost. The write functions call this function with the slots of all shards of
-- their outbox. "copy_after" is how far behind the relay may be before copying starts, or NULL for the default.
--
-- The table outbox_copying has a row for each slot. With each heartbeat, our connector OutboxCdcSource records in that row
-- the time up to which Kafka has acknowledged every record. outbox_is_copying_due tests whether that time is too old. If it
-- is, the slot needs copies, with two exceptions:
--
-- - The slot's row comes from another PostgreSQL cluster, for example through a restored dump. Its time then does not
--   describe a relay of this cluster.
-- - Debezium's own connector class, PostgresConnector, has taken over the slot from OutboxCdcSource. PostgresConnector
--   updates the row only if its heartbeat query calls outbox_beat. Without such a query, the time would stay too old, and
--   writers would store copies forever.
--
-- If the function lacks a privilege that it needs to check for these two cases, it returns true instead of raising the
-- permission error. A needless copy does no harm, whereas the error would fail the application's write.
CREATE FUNCTION outbox_needs_copies(slots text[], copy_after interval) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
DECLARE
  state outbox_home.outbox_copying;
BEGIN
  FOR state IN SELECT * FROM outbox_home.outbox_copying WHERE slot_name = ANY (slots) LOOP
    CONTINUE WHEN NOT outbox_home.outbox_is_copying_due(state, copy_after);
    BEGIN
      CONTINUE WHEN state.system_identifier <> (pg_control_system()).system_identifier;
      -- Debezium's own class has taken the slot. Without a heartbeat query, it would never end the copying.
      CONTINUE WHEN EXISTS (
        SELECT FROM pg_replication_slots AS s JOIN outbox_home.outbox_slots AS known ON known.slot_name = s.slot_name
        WHERE s.slot_name = state.slot_name AND CASE WHEN s.active AND (s.confirmed_flush_lsn <= known.relay_lsn) IS NOT TRUE
          THEN EXISTS (SELECT FROM pg_stat_activity WHERE pid = s.active_pid AND application_name ~ '^Debezium') END);
    EXCEPTION WHEN insufficient_privilege THEN
      NULL; -- a needless copy is safe, and a failed write is not
    END;
    RETURN true;
  END LOOP;
  RETURN false;
END
$function$;

COMMENT ON FUNCTION outbox_needs_copies(text[], interval) IS
  'Private: whether the relay of one of these slots is behind.';

-- Returns whether the times in a slot's row of outbox_copying call for safety copies. "state" is that row. This is the
-- first condition of outbox_needs_copies, and the write functions also evaluate it when they check the slot.
--
-- The column healthy_age is set only by a connector that deletes the copies of delivered events. If that column is NULL,
-- nothing would delete the copies, so the result is always false. Otherwise, the result is true in two cases:
--
-- - Copying has started, or starts within the next second. outbox_copying_starts calculates the start time. The extra
--   second is needed because a writer caches the result for that long.
-- - The server's clock has been set back. The stored times then do not show how far the relay has got.
--
-- The function has no SET clause, so that PostgreSQL can inline it.
CREATE FUNCTION outbox_is_copying_due(state outbox_copying, copy_after interval) RETURNS boolean
LANGUAGE sql VOLATILE
AS $function$
  SELECT state.healthy_age IS NOT NULL AND (outbox_home.outbox_has_future_times(state)
    OR (pg_catalog.clock_timestamp() + interval '1 second' >= outbox_home.outbox_copying_starts(state, copy_after)) IS TRUE)
$function$;

COMMENT ON FUNCTION outbox_is_copying_due(outbox_copying, interval) IS
  'Private: whether the stored times of a slot call for safety copies.';
