-- Returns the server's system identifier and timeline as one string. outbox_cdc_register stores the string, and later
-- compares it to notice that the server has been promoted, restored or upgraded.
--
-- The timeline could be taken from the result of pg_walfile_name, but Aurora does not support that function, so the
-- timeline is read from the control file. After a promotion, the new timeline appears in two places in turn:
-- 1. Until the next checkpoint, only pg_control_recovery() shows it.
-- 2. After that checkpoint, only pg_control_checkpoint() shows it, because the checkpoint clears the value in
--    pg_control_recovery().
--
-- This function reads the two values in the same order. In the opposite order, a checkpoint between the two reads would
-- hide the new timeline from both.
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

COMMENT ON FUNCTION outbox_cluster() IS 'Private: the server''s system identifier and timeline.';
