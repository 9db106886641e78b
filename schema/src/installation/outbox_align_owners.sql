-- Makes the owner of an installation's functions the owner of its tables too, and guards against an outdated version of
-- admin/1_roles.sql. That script creates the roles and assigns the owner. An installation is a schema in which the outbox
-- migrations ran. The installation script and outbox_report_grants call this function.
--
-- An installation belongs either to the shared role outbox_owner, which several installations on a server can use, or to a
-- role of its own, such as outbox_owner_shop. An outdated admin/1_roles.sql gives all functions to the shared role, but
-- only the tables that existed in the script's release. If the remaining tables keep another owner, writes fail. This
-- function prevents that in two steps.
--
-- Step 1 gives each table that the migrations have created to the owner of the functions. It skips any change for which the
-- current role lacks the privileges. One case is treated differently. If the functions belong to the shared role but a
-- table belongs to an installation's own role, an outdated script has tried to give that installation to the shared role.
-- This function then stops and returns the table's owner, so that the caller can raise an error. In every other case the
-- result is NULL.
--
-- Step 2 guards against the first release's admin/1_roles.sql. That script calls none of our functions, so it never
-- triggers step 1, and has to be made to fail instead. The script runs GRANT EXECUTE ON FUNCTION for every routine named
-- outbox_emit, and that statement fails for a procedure. Step 2 therefore creates the "blocker", an empty procedure named
-- outbox_emit without arguments. If the outbox already belongs to the shared role, the script would change no owner, so
-- step 2 drops the blocker instead. If the user has created a routine with the blocker's name and signature, step 2 does
-- nothing.
--
-- A routine named outbox_emit can thus be a generated write function, the blocker, or a routine of the user's. Our code
-- tells them apart by a line in their bodies that begins with "-- Made by outbox_create":
-- - In a generated write function, that line is the first line.
-- - A routine of the user's lacks the line. outbox_regenerate, which generates the write functions, fails if it finds such
--   a routine.
-- - In the blocker, that line is the second line. The blocker has the line so that outbox_regenerate does not fail. The
--   line must not come first, or the blocker would be mistaken for a write function.
CREATE FUNCTION outbox_align_owners() RETURNS regrole
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  shared CONSTANT regrole := to_regrole('outbox_owner');
  blocker CONSTANT text := $name$outbox_home.outbox_emit()$name$;
  owner regrole;
  stray record;
BEGIN
  SELECT proowner INTO STRICT owner FROM pg_proc WHERE oid = $name$outbox_home.outbox_object_names()$name$::regprocedure;
  IF NOT pg_has_role(owner, 'USAGE') THEN
    RETURN NULL;
  END IF;
  FOR stray IN
    SELECT oid::regclass AS name, relowner::regrole AS owner FROM pg_class
    WHERE relowner <> owner AND oid IN (SELECT relation FROM outbox_home.outbox_installed_objects())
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
  ELSIF EXISTS (SELECT FROM pg_proc WHERE oid = to_regprocedure(blocker) AND strpos(prosrc, '-- Made by outbox_create') = 0) THEN
    RETURN NULL; -- that routine is the user's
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

COMMENT ON FUNCTION outbox_align_owners() IS
  'Private: gives the tables of the migrations to the owner of their functions. If they belong to an installation with its own roles, it returns that owner instead.';
