-- Returns whether a connector's stored offset dates from before the retirement of the connector's slot. To retire a slot is
-- to drop it on purpose, after its undelivered events have been saved in database tables. The table outbox_retirements
-- records each retirement.
--
-- OutboxCdcSource calls this function when the current slot does not contain the transaction of the stored offset. The
-- connector has to find out whether the database has lost that transaction, for example in a restore. A result of true
-- means that the transaction committed before the retirement. A database that has the row in outbox_retirements also has
-- every earlier commit, so the transaction was not lost. It merely belongs to the retired slot, and the connector ignores
-- the offset.
--
-- "commit_lsn" and "committed_at" describe that transaction's commit. The database may have moved to another server, for
-- example through a restore, and "commit_lsn" could then belong to the WAL of either server. The function therefore
-- compares the time as well as the LSN.
CREATE FUNCTION outbox_cdc_precedes_retirement(slot text, commit_lsn pg_lsn, committed_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_retirements WHERE slot_name = slot AND commit_lsn <= wal_end AND committed_at <= retired_at)
$function$;

COMMENT ON FUNCTION outbox_cdc_precedes_retirement(text, pg_lsn, timestamptz) IS
  'Private: whether a stored offset belongs to a slot that has been retired, whose undelivered events are in the tables.';
