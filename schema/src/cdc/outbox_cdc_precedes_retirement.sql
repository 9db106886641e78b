-- Returns whether a connector's offset is from before the slot was retired, as recorded in outbox_retirements. A retired
-- slot has been given up, and its undelivered events have been saved in database tables. The function compares the commit
-- time as well as
-- the LSN, because after a move to another server the LSN could belong to the WAL of either server.
CREATE FUNCTION outbox_cdc_precedes_retirement(slot text, commit_lsn pg_lsn, committed_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_retirements WHERE slot_name = slot AND commit_lsn <= wal_end AND committed_at <= retired_at)
$function$;

COMMENT ON FUNCTION outbox_cdc_precedes_retirement(text, pg_lsn, timestamptz) IS
  'Private: whether a stored offset belongs to a slot that has been retired, whose undelivered events are in the tables.';
