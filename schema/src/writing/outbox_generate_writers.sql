-- Generates an outbox's write functions <table>_append and <table>_write. Each gets two overloads: the row form writes one
-- event, and the array form writes several. "entry" is the outbox's row in outbox_registry. outbox_generate_functions calls
-- this function.
--
-- Both functions insert pending rows. <table>_append implements the write mode RETAINED, whose rows the relay marks as
-- published. <table>_write implements TRANSIENT, whose rows the CDC relay deletes.
--
-- With a polling relay, both write retained rows. A partitioned outbox keeps its rows until their partition is dropped, so
-- it has no <table>_write.
--
-- An upgraded outbox has <table>_emit until outboxctl install drops it. Running services may call it, so it has to follow
-- the relay and the constraints too. It is never created.
CREATE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  is_partitioned CONSTANT boolean := (SELECT relkind = 'p' FROM pg_class WHERE oid = outbox);
  has_emit CONSTANT boolean := EXISTS (
    SELECT FROM pg_proc JOIN pg_class AS class ON pronamespace = relnamespace AND proname = relname || '_emit'
    WHERE class.oid = outbox AND proowner = relowner AND starts_with(prosrc, '-- Made by outbox_create'));
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  is_row_form boolean;
  parts jsonb;
  settings text;
  write text;
BEGIN
  FOREACH is_row_form IN ARRAY ARRAY[false, true] LOOP
    parts := outbox_home.outbox_template_parts(outbox, is_row_form);
    -- The array form looks its IDs up, and the planner would scan a table that it considers empty.
    settings := CASE WHEN is_row_form THEN generic_plans ELSE 'SET enable_seqscan = off ' || generic_plans END;
    write := CASE entry.relay
      WHEN 'polling' THEN outbox_home.outbox_fill(E'\n  PERFORM {{append}}{{arguments}};\n  RETURN {{id_result}};'::text, parts)
      ELSE outbox_home.outbox_template_transient(outbox, parts) END;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_append'::text, is_row_form, 'bigint'::regtype, generic_plans, outbox_home.outbox_template_retained(parts),
      'RETAINED: the row stays. Returns the position, or an array of positions.'::text);
    IF NOT is_partitioned THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_write'::text, is_row_form, 'uuid'::regtype, settings, write,
        'TRANSIENT: the CDC relay deletes the row when Kafka has the event, and the polling relay marks it. Returns the event ID, or an array of IDs.'::text);
    END IF;
    IF has_emit THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_emit'::text, is_row_form, 'uuid'::regtype, settings, write, 'Obsolete: outboxctl install drops this function.'::text);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';
