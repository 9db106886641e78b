-- Changes the owner of the named objects to the role that owns the table "outbox", and revokes the privileges of PUBLIC on
-- those objects. It skips a routine that the current user does not own. The migrations up to V23 call this function for
-- their new objects, and later migrations use privileges.sql instead. outbox_adopt also calls it for the trigger functions
-- that outbox_adopt generates.
--
-- The function looks the objects up by name, without checking their signatures or columns, so it could also change a user's
-- object that has one of the names. New code must therefore call it only for the generated trigger functions. Their names
-- are random, so no user's object has the same name.
--
-- The function also adds the names to the list of installed objects. That list is kept in the body of the function
-- outbox_object_names, so adding names means replacing outbox_object_names. The list is not kept in a table, because it has
-- to survive a schema-only dump, which includes functions but omits the rows of tables.
CREATE FUNCTION outbox_secure_objects(names text[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  home oid;
  owner regrole;
  object text;
BEGIN
  SELECT relnamespace, relowner INTO STRICT home, owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass;
  FOR object IN
    SELECT 'ROUTINE ' || oid::regprocedure FROM pg_proc
    WHERE pronamespace = home AND proname = ANY (names) AND pg_get_userbyid(proowner) = current_user
    UNION ALL
    SELECT 'TABLE ' || oid::regclass FROM pg_class WHERE relnamespace = home AND relname = ANY (names)
  LOOP
    EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object);
    EXECUTE format('ALTER %s OWNER TO %s', object, owner);
  END LOOP;
  -- A function, unlike the rows of a table, is part of a schema-only dump.
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s RETURNS name[] LANGUAGE sql STABLE AS %L', $name$outbox_home.outbox_object_names()$name$,
    format('SELECT %L::pg_catalog.name[]', ARRAY(SELECT DISTINCT unnest(outbox_home.outbox_object_names() || names::name[]) ORDER BY 1)));
END
$function$;

COMMENT ON FUNCTION outbox_secure_objects(text[]) IS
  'Private: gives the objects of a migration the owner of table outbox and no public privileges, and adds them to outbox_object_names.';
