-- Generates an outbox's write functions <table>_append, <table>_write and <table>_emit, to suit the registered relay. Each
-- write function gets two overloads: the row form writes one event, and the array form writes several. "entry" is the
-- outbox's row in outbox_registry. outbox_generate_functions calls this function.
--
-- <table>_append implements the write mode RETAINED, and always writes rows that stay in the table. <table>_write
-- implements TRANSIENT, which inserts a row and deletes it at once. <table>_emit implements WAL_MESSAGE, which writes a
-- logical decoding message.
--
-- <table>_write and <table>_emit use their own mode only if the relay can read events in that mode. What they write
-- therefore depends on the registry:
--
-- - With a polling relay, they write rows that stay in the table.
-- - If a CDC relay and a polling relay have both registered (entry.relay is 'switching'), they write fallback rows. A
--   fallback row stays in the table, and is listed in outbox_fallback so that a CDC relay reads it from the table.
-- - If the slot has been dropped on purpose (entry.retired_after is set), they also write fallback rows.
-- - In all other cases, they first check that the outbox's slots work. If the slots work, each function writes in its own
--   mode. If not, it writes fallback rows.
--
-- Even when the slots work, <table>_emit writes logical decoding messages only if all of the following conditions are met.
-- Otherwise it writes rows.
--
-- - The relay reads logical decoding messages.
-- - The outbox has only one shard. With several shards, every shard would publish every message.
-- - The table's constraints use only columns that a message also contains. A message could not be checked against a
--   constraint on any other column.
--
-- A partitioned outbox gets no <table>_write. In some cases, such as under SERIALIZABLE, that function uses ctid to delete
-- the rows that it has just inserted, and a ctid is not unique across partitions.
--
-- The check of the slots reads each slot's statistics. By default, a long transaction would keep seeing the statistics as
-- it first read them. To prevent that, <table>_write and <table>_emit set stats_fetch_consistency to none on PostgreSQL 15
-- and later.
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
