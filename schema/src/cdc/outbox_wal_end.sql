-- Returns the current end of the WAL. Callers such as outbox_cdc_hold store this LSN as a boundary. Everything that
-- has already been written lies before the boundary, and later changes that a slot reads lie after it.
--
-- On Aurora, pg_current_wal_insert_lsn() raises an error if wal_level is not logical. At such a wal_level, this function
-- therefore returns the LSN of the last checkpoint instead.
--
-- That LSN is good enough as a boundary. No logical slot exists at such a wal_level. Changing wal_level takes a restart,
-- and a restart writes a checkpoint. The last checkpoint therefore lies after all WAL that an earlier logical slot has
-- read, and before all WAL that a future logical slot will read.
CREATE FUNCTION outbox_wal_end() RETURNS pg_lsn
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF current_setting('wal_level') = 'logical' THEN
    RETURN pg_current_wal_insert_lsn();
  END IF;
  RETURN (pg_control_checkpoint()).checkpoint_lsn;
END
$function$;

COMMENT ON FUNCTION outbox_wal_end() IS
  'Private: an LSN that separates what has been written from what a logical slot reads later.';
