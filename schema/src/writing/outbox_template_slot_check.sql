-- Returns the statements with which <table>_write and <table>_emit check the outbox's slots before they write.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}.
--
-- If a slot does not work, no relay would find the events in the WAL. The statements then leave the events in the outbox
-- table as "fallback rows", and return. If every slot works, the statements decide whether to store safety copies, from
-- which the events can be restored if a slot is lost later.
--
-- The block under IF false never runs. It only keeps the names of the slots and publications in the write function's
-- source, where outboxctl finds them if the registry has been truncated.
--
-- The check takes a large part of the time of a small transaction, so a database session caches a successful check in a
-- PostgreSQL setting. See docs/development/rationale.md#why-is-the-check-of-the-slot-remembered-for-a-second.
--
-- - The session stores the "moment" of the check, which consists of the current second and the leading bytes of the current
--   LSN. Later writes skip the check for as long as they compute the same moment.
-- - PostgreSQL's limits on WAL invalidate a slot by whole segments, so a cached check must not outlast the current WAL
--   segment. lsn_bytes, the number of leading bytes, is chosen so that those bytes change at least once per segment. The
--   cached check therefore expires when the second or the segment ends.
-- - On Amazon Aurora, the current LSN can be read only if logical replication is on. The statements therefore first read
--   the statistics of the slots (slots_are_read). They read the LSN only if every slot has decoded a transaction, which
--   proves that logical replication is on.
-- - On PostgreSQL 14, reading those statistics means reading a file, and every write would have to do so. Write functions
--   that are generated on that version therefore cache nothing.
--
-- A pooled connection rarely writes twice in a second, so despite the cache it repeats the check at nearly every write. To
-- keep the check cheap, one query evaluates all of the check's conditions.
CREATE FUNCTION outbox_template_slot_check(outbox regclass, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  check_slots text;
BEGIN
  SELECT parts || jsonb_build_object(
    'slots', quote_literal(array_agg(slot_name ORDER BY shard)),
    'shards', string_agg(format('(%L::text, %L::text, %L::text)', slot_name, publication_name, row_filter), ', ' ORDER BY shard),
    'slot_state', $name$outbox_home.outbox_slot_state$name$,
    'cache', quote_literal('outbox.relay_' || to_hex(hashtextextended(concat_ws(
      ' ', outbox, array_to_string(array_agg(slot_name ORDER BY shard) || array_agg(publication_name ORDER BY shard), ' '), copy_setting), 0))),
    'slots_are_read', string_agg(format('(pg_stat_get_replication_slot(%L)).total_txns > 0', slot_name), ' AND ' ORDER BY shard),
    'named_checks', string_agg(
      format('%s(%L::regclass, %L::text, %L::text, %L::text)', $name$outbox_home.outbox_slot_check$name$, outbox, slot_name, publication_name, row_filter),
      ', ' ORDER BY shard),
    -- The first 5 bytes of an LSN change every 16 MB, and the first 6 every 64 kB: at least once per WAL segment.
    'lsn_bytes', CASE WHEN pg_size_bytes(current_setting('wal_segment_size')) >= pg_size_bytes('16MB') THEN 5 ELSE 6 END)
  INTO STRICT parts
  FROM outbox_home.outbox_shards WHERE outbox_table = outbox;
  parts := parts || outbox_home.outbox_template_copy_decision(outbox, parts);

  check_slots := outbox_home.outbox_fill($template$
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), {{copying_is_due}}
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES {{shards}}) AS shard (slot, publication, filter),
          {{slot_state}}({{table_literal}}::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM {{named_checks}};
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        {{write_fallback}}
        RETURN {{id_result}};
      END IF;{{decide_copying}}$template$::text, parts);
  IF current_setting('server_version_num')::integer < 150000 THEN
    RETURN check_slots || E'\n    END;\n';
  END IF;

  -- Aurora has no current LSN without logical replication. A slot that has decoded a transaction proves that it is on.
  RETURN outbox_home.outbox_fill($template$
  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN {{slots_are_read}} THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, {{lsn_bytes}})) END;
  BEGIN
    IF (current_setting({{cache}}, true) = moment) IS NOT TRUE THEN{{check_slots}}
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND {{slots_are_read}} THEN
        ignored := set_config({{cache}}, moment, false);
      END IF;
    END;
    END IF;
  END;
$template$::text, parts || jsonb_build_object('check_slots', check_slots));
END
$function$;

COMMENT ON FUNCTION outbox_template_slot_check(regclass, jsonb) IS 'Private: part of outbox_regenerate.';

-- Returns a JSON object with the two fragments of code with which a write function decides whether to store safety copies.
-- outbox_template_slot_check calls this function, and inserts the fragments into its check of the slots.
--
-- Writers store copies when Kafka has acknowledged nothing for the outbox's delay, copy_after. The decision has two steps,
-- because the full test, outbox_needs_copies, is expensive:
--
-- 1. copying_is_due is a cheap first test, which becomes a column of the query that checks the slots. Copying is "due" if
--    the times in the table outbox_copying indicate that the delay has passed.
-- 2. decide_copying has the statements that follow a successful check of the slots. If copying is not due, they decide
--    against copies. If it is due, they let outbox_needs_copies decide. They store the decision, 'true' or 'false', in the
--    PostgreSQL setting whose name is in copy_setting.
--
-- If copy_after is 0, every event is to be copied, so copying is due at practically every check. To avoid the expensive
-- test each time, the database session then keeps the answer "copy" (true) for a minute before it calls outbox_needs_copies
-- again.
CREATE FUNCTION outbox_template_copy_decision(outbox regclass, parts jsonb) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  seconds CONSTANT float8 := (SELECT extract(epoch FROM copy_after)::float8 FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox);
BEGIN
  IF copy_setting IS NULL THEN
    RETURN jsonb_build_object('copying_is_due', 'false', 'decide_copying', '');
  END IF;
  parts := parts || jsonb_build_object(
    'copy_setting', quote_literal(copy_setting),
    'decided_at', quote_literal(copy_setting || '_at'),
    'copying', $name$outbox_home.outbox_copying$name$,
    'is_due', $name$outbox_home.outbox_is_copying_due$name$,
    'needs_copies', $name$outbox_home.outbox_needs_copies$name$,
    'copy_after', format('make_interval(secs => %L)', seconds));

  RETURN jsonb_build_object(
    'copying_is_due', outbox_home.outbox_fill($template$EXISTS (
          SELECT FROM {{copying}} AS copying WHERE copying.slot_name = ANY ({{slots}}::text[]) AND {{is_due}}(copying.*, {{copy_after}}))$template$::text, parts),
    'decide_copying', outbox_home.outbox_fill(CASE WHEN seconds = 0 THEN $template$
      -- Every event is to be copied, so the answer "copy" is kept for a minute, as long as copying is due.
      IF NOT copying_is_due THEN
        ignored := set_config({{copy_setting}}, 'false', false);
      ELSIF (current_setting({{copy_setting}}, true) = 'true'
             AND date_part('epoch', clock_timestamp()) - nullif(current_setting({{decided_at}}, true), '')::bigint BETWEEN 0 AND 60) IS NOT TRUE THEN
        ignored := set_config({{decided_at}}, floor(date_part('epoch', clock_timestamp()))::bigint::text, false);
        ignored := set_config({{copy_setting}}, {{needs_copies}}({{slots}}::text[], {{copy_after}})::text, false);
      END IF;$template$ ELSE $template$
      ignored := set_config({{copy_setting}}, CASE WHEN copying_is_due THEN {{needs_copies}}({{slots}}::text[], {{copy_after}})::text ELSE 'false' END, false);$template$
      END, parts));
END
$function$;

COMMENT ON FUNCTION outbox_template_copy_decision(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
