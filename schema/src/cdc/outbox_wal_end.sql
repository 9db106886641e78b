-- Returns the current end of the WAL. Callers use this LSN as a boundary. Everything that
-- has already been written lies before the boundary, and later changes that a slot reads lie after it.
--
-- On Aurora, pg_current_wal_insert_lsn() raises an error while logical decoding is off. The function then returns the LSN
-- of the last checkpoint instead.
--
-- Before PostgreSQL 19, that LSN is good enough as a boundary. Turning decoding on or off takes a restart, which writes a
-- checkpoint. The last checkpoint therefore lies after all WAL that an earlier logical slot has read, and before all WAL
-- that a future one will read. From 19 on, dropping the last logical slot turns decoding off without a checkpoint. So
-- even then, the function uses the checkpoint only if the server refuses the call.
CREATE FUNCTION outbox_wal_end() RETURNS pg_lsn
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF coalesce(current_setting('effective_wal_level', true), current_setting('wal_level')) = 'logical' THEN
    RETURN pg_current_wal_insert_lsn();
  ELSIF current_setting('server_version_num')::integer >= 190000 THEN
    BEGIN
      RETURN pg_current_wal_insert_lsn();
    EXCEPTION WHEN object_not_in_prerequisite_state THEN
      NULL;
    END;
  END IF;
  RETURN (pg_control_checkpoint()).checkpoint_lsn;
END
$function$;

COMMENT ON FUNCTION outbox_wal_end() IS
  'Private: an LSN that separates what has been written from what a logical slot reads later.';
