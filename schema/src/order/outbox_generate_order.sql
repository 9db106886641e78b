-- Generates the function <table>_order, and creates the deferred trigger outbox_order that calls it, unless that exists.
-- outbox_generate_functions calls this function. It creates nothing if a user's function has that name, which
-- outbox_status then reports. It locks the table as outbox_create_replay_trigger does.
--
-- The settings keep a plan that was cached for an empty table cheap when the table has a backlog. On a partitioned outbox,
-- that plan locks every partition, so a commit waits only briefly for a partition that somebody else has locked.
CREATE FUNCTION outbox_generate_order(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  signature CONSTANT text := format('%s.%I()', class.relnamespace::regnamespace, class.relname || '_order');
  existing CONSTANT pg_proc := (SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(signature));
  body CONSTANT text := made_here || outbox_home.outbox_template_order_trigger(entry);
  caller oid;
BEGIN
  IF NOT starts_with(existing.prosrc, made_here) OR existing.proowner <> class.relowner THEN
    RETURN;
  ELSIF existing.prosrc IS DISTINCT FROM body THEN
    EXECUTE format(
      'CREATE OR REPLACE FUNCTION %s RETURNS trigger LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
       SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off %s AS %L',
      signature, CASE class.relkind WHEN 'p' THEN 'SET lock_timeout = 200' END, body);
  END IF;
  IF existing.oid IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, 'Private: moves the rows of an overtaken transaction to the end of the order.');
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;

  caller := (SELECT tgfoid FROM pg_trigger WHERE tgrelid = class.oid AND tgname = 'outbox_order');
  -- After a renaming, the trigger still calls the function with the table's former name.
  IF caller IS NULL OR caller <> signature::regprocedure AND (SELECT starts_with(prosrc, made_here) FROM pg_proc WHERE oid = caller) THEN
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', entry.outbox_table);
    SET LOCAL lock_timeout = '200ms';
    IF caller IS NOT NULL THEN
      EXECUTE format('DROP TRIGGER outbox_order ON %s', entry.outbox_table);
    END IF;
    EXECUTE format(
      'CREATE CONSTRAINT TRIGGER outbox_order AFTER INSERT ON %s DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION %s',
      entry.outbox_table, signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_generate_order(outbox_registry) IS 'Private: part of outbox_regenerate.';
