-- The admin/1_roles.sql of an earlier release either gives every table to the new owner, or fails and changes nothing.
--
-- It does not block writers. Run it in one transaction, in the schema of V1. Then run admin/1_roles.sql again.

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

CREATE FUNCTION outbox_align_owners() RETURNS regrole
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  shared CONSTANT regrole := to_regrole('outbox_owner');
  blocker CONSTANT text := $name$outbox_home.outbox_emit()$name$;
  home oid;
  owner regrole;
  stray record;
BEGIN
  SELECT pronamespace, proowner INTO STRICT home, owner FROM pg_proc WHERE oid = $name$outbox_home.outbox_object_names()$name$::regprocedure;
  IF NOT pg_has_role(owner, 'USAGE') THEN
    RETURN NULL;
  END IF;
  -- The list has the names of routines too, and a table with such a name is the user's.
  FOR stray IN
    SELECT oid::regclass AS name, relowner::regrole AS owner FROM pg_class
    WHERE relnamespace = home AND relkind IN ('r', 'v') AND relowner <> owner AND relname = ANY (outbox_home.outbox_object_names())
      AND NOT EXISTS (SELECT FROM pg_proc WHERE pronamespace = home AND proname = relname)
  LOOP
    IF owner = shared AND stray.owner::text ~ '^outbox_owner_[a-z0-9_]+$' THEN
      RETURN stray.owner;
    ELSIF pg_has_role(stray.owner, 'USAGE') THEN
      EXECUTE format('ALTER TABLE %s OWNER TO %s', stray.name, owner);
    END IF;
  END LOOP;

  -- The first release's admin/1_roles.sql calls none of our functions, and would leave most tables with their previous
  -- owner. It grants everything named outbox_emit as a function, so a procedure with that name makes it fail.
  SELECT relowner INTO owner FROM pg_class WHERE oid = to_regclass($name$outbox_home.outbox$name$) AND pg_has_role(relowner, 'USAGE');
  IF NOT FOUND THEN
    RETURN NULL;
  ELSIF owner = shared THEN
    IF to_regprocedure(blocker) IS NOT NULL THEN
      EXECUTE 'DROP PROCEDURE ' || blocker;
    END IF;
    RETURN NULL;
  ELSIF to_regprocedure(blocker) IS NULL THEN
    -- outbox_regenerate tolerates a routine with the second line. At the start, that line would mark a write function.
    EXECUTE format('CREATE PROCEDURE %s LANGUAGE sql AS %L', blocker,
                   E'-- Does nothing.\n-- Made by outbox_create; a change is lost when it is called again.');
    EXECUTE format('REVOKE ALL ON PROCEDURE %s FROM PUBLIC', blocker);
    EXECUTE format('COMMENT ON PROCEDURE %s IS %L', blocker, 'Private: stops an outdated admin/1_roles.sql. Run the current one.');
  END IF;
  IF (SELECT proowner <> owner FROM pg_proc WHERE oid = blocker::regprocedure) THEN
    EXECUTE format('ALTER PROCEDURE %s OWNER TO %s', blocker, owner);
  END IF;
  RETURN NULL;
END
$function$;
COMMENT ON FUNCTION outbox_align_owners IS
  'Private: gives the tables of the migrations to the owner of their functions. If they belong to an installation with its own roles, it returns that owner instead.';

CREATE OR REPLACE FUNCTION outbox_report_grants(outbox regclass) RETURNS void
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
COMMENT ON FUNCTION outbox_report_grants IS
  'Private: completes a change of owner, and warns about each grantee that is not a role of admin/1_roles.sql.';

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

SELECT outbox_secure_objects(ARRAY['outbox_align_owners']::text[]);

SELECT outbox_align_owners();
