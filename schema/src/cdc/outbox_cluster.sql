-- Returns the server's system identifier and timeline. Aurora does not support pg_walfile_name. From a promotion until
-- the next checkpoint, only the recovery record has the new timeline. That checkpoint clears the record, so the record
-- is read first.
CREATE FUNCTION outbox_cluster() RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  promoted_to CONSTANT integer := (pg_control_recovery()).min_recovery_end_timeline;
  timeline CONSTANT integer := greatest(promoted_to, (pg_control_checkpoint()).timeline_id);
BEGIN
  RETURN concat((pg_control_system()).system_identifier, '/', upper(lpad(to_hex(timeline), 8, '0')));
END
$function$;

COMMENT ON FUNCTION outbox_cluster() IS 'Part of outbox_drop_partitions.';
