-- Returns the names of the login roles that may insert and delete an outbox's rows directly, or NULL if there are none.
-- Such a role can write an event that exists only in the WAL, and that is lost together with the slot.
--
-- A login role counts as having the privileges of every role of which it is a member. This applies even without
-- inheritance, because the login role can use SET ROLE. The exception is a membership that allows neither inheritance nor
-- SET ROLE. From PostgreSQL 16 on, the creator of a role gets such a membership.
--
-- Administrators are not listed. These are the superusers and the roles with CREATEROLE, which managed services give out
-- instead of a superuser.
CREATE FUNCTION outbox_direct_writers(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH RECURSIVE acting (login, role) AS (
    SELECT oid, oid FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND NOT rolcreaterole
    UNION
    SELECT login, roleid FROM acting JOIN pg_auth_members AS membership ON member = role
    WHERE NOT to_jsonb(membership) @> '{"inherit_option": false, "set_option": false}'),
  writers (name) AS (
    SELECT login::regrole::text FROM acting JOIN pg_roles ON pg_roles.oid = role WHERE NOT rolsuper
    GROUP BY login HAVING bool_or(has_any_column_privilege(role, outbox, 'INSERT')) AND bool_or(has_table_privilege(role, outbox, 'DELETE')))
  SELECT string_agg(name, ', ' ORDER BY name) FROM writers
$function$;

COMMENT ON FUNCTION outbox_direct_writers(regclass) IS
  'Private: the roles that can write events whose rows do not stay. NULL if there is none.';
