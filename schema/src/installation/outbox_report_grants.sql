-- It only warns, because a service may depend on such a grant.
CREATE FUNCTION outbox_report_grants(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  other record;
  displaced regrole;
BEGIN
  -- Released versions of admin/1_roles.sql end with this call, and know only the tables of their time. A caller that has
  -- written nothing only wants the report.
  IF pg_current_xact_id_if_assigned() IS NOT NULL THEN
    displaced := outbox_home.outbox_align_owners();
  END IF;
  IF displaced IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The installation of %s has its own roles, such as %s, and cannot belong to the shared role outbox_owner. Nothing was changed.', outbox, displaced),
      HINT = 'Use outboxctl install or admin/1_roles.sql of the current release.';
  END IF;

  FOR other IN
    SELECT role, string_agg(format('REVOKE ALL ON %s %s FROM %s CASCADE;', kind, names, role), ' ' ORDER BY kind) AS commands
    FROM (
      SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, kind, string_agg(name, ', ' ORDER BY name)
      FROM outbox_home.outbox_grants(outbox) GROUP BY grantee, kind) AS granted (role, kind, names)
    WHERE role NOT IN (
      SELECT outbox_home.outbox_role(purpose)::text
      FROM unnest('{owner, writer, inserter, relay, poller, monitor, housekeeper}'::text[]) AS purpose)
    GROUP BY role ORDER BY role
  LOOP
    RAISE WARNING 'Role % has privileges on the tables or functions of %, from GRANT or ALTER DEFAULT PRIVILEGES. It may be able to write or read events.', other.role, outbox
      USING HINT = 'Unless that is intended, run: ' || other.commands;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_report_grants(regclass) IS
  'Private: completes a change of owner, and warns about each grantee that is not a role of admin/1_roles.sql.';
