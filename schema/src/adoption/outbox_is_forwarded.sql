-- Returns whether a table has the triggers with which outbox_adopt forwards its inserts to an outbox, and whether all of
-- them are enabled on the table and on its direct partitions. outbox_try_adoption, outbox_adoption_fault and
-- outbox_unadopted_tables call this function.
--
-- It checks only whether the triggers are enabled at present. Unlike outbox_adoption_has_triggers, it does not notice a
-- trigger that was disabled for a while and then enabled again.
CREATE FUNCTION outbox_is_forwarded(source_table regclass) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT bool_and(tgenabled IN ('O', 'A')) IS TRUE AND bool_or(tgname = 'outbox_forward')
  FROM pg_trigger
  WHERE (tgrelid = source_table OR tgrelid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = source_table))
    AND tgname IN ('outbox_forward', 'outbox_forward_mark') AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$'
$function$;

COMMENT ON FUNCTION outbox_is_forwarded(regclass) IS
  'Private: whether the triggers of outbox_adopt are active on a table.';
