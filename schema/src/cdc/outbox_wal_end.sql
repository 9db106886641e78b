-- Without logical replication, Aurora raises an error in pg_current_wal_insert_lsn(). No logical slot exists then,
-- and changing wal_level takes a restart, so the last checkpoint lies after all older slots and before all later ones.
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
