-- Raises an error unless the table is a registered outbox and the current role has the privileges of the table's owner.
--
-- outbox_pending_events and outbox_discard_pending call it first. They take a table as an argument, and run as SECURITY
-- DEFINER with the privileges of the installation's owner. Without this check, a caller could pass a table of its own, and
-- that table's triggers would run with those privileges.
CREATE FUNCTION outbox_need_owned(outbox regclass) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox of %I.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_need_owned(regclass) IS
  'Private: refuses a table whose triggers must not run with the owner''s privileges.';
