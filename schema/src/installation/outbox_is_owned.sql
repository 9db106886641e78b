-- Returns whether the current role has the privileges of the owner of an outbox table. The functions that work on an outbox
-- call this function, and skip or refuse a table that belongs to another owner. If the caller is a SECURITY DEFINER
-- function, the current role is the owner of that calling function.
CREATE FUNCTION outbox_is_owned(outbox regclass) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM pg_class WHERE oid = outbox AND pg_has_role(relowner, 'USAGE'))
$function$;

COMMENT ON FUNCTION outbox_is_owned(regclass) IS
  'Private: whether the current role has the privileges of the table''s owner.';
