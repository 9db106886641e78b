-- Returns the current end of the WAL. Callers such as outbox_flag_fallback store this LSN, in order to tell what has
-- already been written from what a slot reads later.
--
-- If wal_level is not logical, the function returns the LSN of the last checkpoint instead, because
-- pg_current_wal_insert_lsn() then raises an error on Aurora. That LSN is good enough: no logical slot exists at such a
-- wal_level, and changing wal_level takes a restart. The last checkpoint therefore lies after all slots that existed
-- earlier, and before all slots that are created later.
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
