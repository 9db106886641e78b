-- Generates an outbox's write functions <table>_append, <table>_write and <table>_emit, to suit the registered relay. Each
-- write function gets two overloads: the row form writes one event, and the array form writes several. "entry" is the
-- outbox's row in outbox_registry. outbox_generate_functions calls this function.
--
-- Each write function stands for a write mode, but that mode is only a preference. If the relay could not read an event in
-- that mode, the generated function writes the event in a mode that the relay can read. <table>_append always writes rows
-- that stay in the table. What <table>_write and <table>_emit do depends on the registry:
--
-- - With a polling relay, both functions also write rows that stay.
-- - If both kinds of relay have registered (entry.relay is 'switching'), both functions write fallback rows. They also
--   write fallback rows while the slot is retired. A retired slot is a slot that has been dropped on purpose.
-- - In all other cases, both functions first check that the outbox's slots work. If the slots work, each function writes in
--   its own mode. If not, it writes fallback rows.
--
-- A partitioned outbox has no <table>_write. That function may use ctid to delete the rows that it has just inserted, and a
-- ctid is not unique across partitions.
--
-- <table>_emit writes logical decoding messages only if all of these conditions are met, and writes rows otherwise:
--
-- - The relay reads such messages.
-- - The outbox has only one shard. With several shards, every shard would publish every message.
-- - No constraint of the table reads a column that a message lacks. A message could not be checked against such a
--   constraint.
--
-- On PostgreSQL 15 and later, <table>_write and <table>_emit set stats_fetch_consistency to none, because their check of
-- the slots reads each slot's statistics. Without that setting, a long transaction would keep seeing the statistics as it
-- first read them.
CREATE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  -- A partitioned outbox has no _write, because ctid is not unique across partitions.
  has_write CONSTANT boolean := (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox);
  -- Every shard would send every message, and a message cannot be checked against columns that it lacks.
  has_messages CONSTANT boolean :=
    entry.messages_until = 'infinity' AND entry.shards = 1 AND outbox_home.outbox_template_emit_refusal(outbox) IS NULL;
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  -- Otherwise a long transaction keeps seeing the slot's statistics as it first read them.
  settings CONSTANT text := generic_plans
    || CASE WHEN current_setting('server_version_num')::integer >= 150000 THEN ' SET stats_fetch_consistency = none' ELSE '' END;
  is_row_form boolean;
  parts jsonb;
  keep_rows text;
  slot_check text;
  write text;
  emit text;
BEGIN
  FOREACH is_row_form IN ARRAY ARRAY[false, true] LOOP
    parts := outbox_home.outbox_template_parts(outbox, is_row_form);
    parts := parts || jsonb_build_object('write_fallback', outbox_home.outbox_fill(
      'PERFORM {{flag_fallback}}({{table_literal}}::regclass, {{call_append}}, {{ids}}, {{aggregate_ids}}, false);'::text, parts));
    keep_rows := outbox_home.outbox_fill(E'\n  PERFORM {{call_append}};\n  RETURN {{id_result}};'::text, parts);
    emit := NULL;

    IF entry.relay = 'polling' THEN
      write := keep_rows;
    ELSIF entry.relay = 'switching' OR entry.retired_after IS NOT NULL THEN
      write := outbox_home.outbox_fill(E'\n  {{write_fallback}}\n  RETURN {{id_result}};'::text, parts);
    ELSE
      slot_check := outbox_home.outbox_template_slot_check(outbox, parts);
      write := slot_check || CASE WHEN has_write THEN outbox_home.outbox_template_transient(outbox, parts) ELSE keep_rows END;
      IF has_messages THEN
        emit := slot_check || outbox_home.outbox_template_message(outbox, parts, is_row_form);
      END IF;
    END IF;
    IF emit IS NULL THEN
      emit := CASE WHEN has_write THEN outbox_home.outbox_fill(E'\n  RETURN {{call_write}};'::text, parts) ELSE write END;
    END IF;

    PERFORM outbox_home.outbox_create_writer(
      entry, '_append'::text, is_row_form, 'bigint'::regtype, generic_plans, outbox_home.outbox_template_retained(entry, parts),
      'RETAINED: the row stays. Returns the position, or an array of positions.'::text);
    IF has_write THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_write'::text, is_row_form, 'uuid'::regtype, 'SET enable_seqscan = off ' || settings, write,
        'TRANSIENT: the row is deleted at once if a CDC relay will read it from the WAL, and stays otherwise. Returns the event ID, or an array of IDs.'::text);
    END IF;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_emit'::text, is_row_form, 'uuid'::regtype, settings, emit,
      'WAL_MESSAGE: a logical decoding message if the relay reads them, the outbox has one shard and its constraints use only the standard columns. Otherwise a row, which stays if the outbox is partitioned. Returns the event ID, or an array of IDs. A message is not checked for a duplicate ID.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';
