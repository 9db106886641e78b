-- Returns the name of the role that admin/1_roles.sql creates for a purpose, such as "writer" or "relay". Our functions and
-- tools use the name to grant and check privileges.
--
-- The name is normally outbox_<purpose>. An installation can also have its own roles, whose names end with a suffix, as in
-- outbox_writer_shop. The function takes the suffix from the name of the owner of the table outbox, such as
-- outbox_owner_shop. It uses the suffix only if a relay role with the same suffix exists.
CREATE FUNCTION outbox_role(purpose text) RETURNS name
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat('outbox_', purpose, (
    SELECT suffix FROM pg_class, substring(pg_get_userbyid(relowner) FROM '^outbox_owner(_[a-z0-9_]+)$') AS suffix
    WHERE oid = $name$outbox_home.outbox$name$::regclass AND to_regrole('outbox_relay' || suffix) IS NOT NULL))::name
$function$;

COMMENT ON FUNCTION outbox_role(text) IS
  'The name of this installation''s owner, writer, inserter, relay, poller, monitor or housekeeper role.';
