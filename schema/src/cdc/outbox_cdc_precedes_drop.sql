-- Returns whether a connector's stored offset dates from before its slot was last dropped for good.
--
-- OutboxCdcSource calls this function when the current slot does not contain the transaction of the stored offset. The
-- connector has to find out whether the database has lost that transaction, for example in a restore. A database that has
-- the record of the drop also has every earlier commit. If the result is true, the transaction was therefore not lost, and
-- the connector ignores the offset.
--
-- The database may have moved to another server, and "commit_lsn" could then belong to the WAL of either server. The
-- function therefore compares the time as well as the LSN.
CREATE FUNCTION outbox_cdc_precedes_drop(slot text, commit_lsn pg_lsn, committed_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND commit_lsn <= dropped_lsn AND committed_at <= dropped_at)
$function$;

COMMENT ON FUNCTION outbox_cdc_precedes_drop(text, pg_lsn, timestamptz) IS
  'Private: whether a stored offset belongs to a slot that was dropped for good.';
