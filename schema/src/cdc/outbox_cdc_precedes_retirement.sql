-- Compares both the LSN and the commit time of an offset with the slot's retirement. After a move to another server,
-- the LSN alone could belong to either WAL.
CREATE FUNCTION outbox_cdc_precedes_retirement(slot text, commit_lsn pg_lsn, committed_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_retirements WHERE slot_name = slot AND commit_lsn <= wal_end AND committed_at <= retired_at)
$function$;

COMMENT ON FUNCTION outbox_cdc_precedes_retirement(text, pg_lsn, timestamptz) IS
  'Private: whether a stored offset belongs to a slot that has been retired, whose undelivered events are in the tables.';
