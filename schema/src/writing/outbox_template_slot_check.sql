-- Returns the statements that write fallback rows unless every slot works. A session caches a successful check: see
-- docs/development/rationale.md#why-is-the-check-of-the-slot-remembered-for-a-second. PostgreSQL 14 reads the slot's
-- statistics from a file, so functions generated there cache nothing.
--
-- After the registry was truncated, outboxctl finds the names of slots and publications in the calls of outbox_slot_check.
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
    'cache', quote_literal('outbox.relay_' || to_hex(hashtextextended(concat_ws(
      ' ', outbox, array_to_string(array_agg(slot_name ORDER BY shard) || array_agg(publication_name ORDER BY shard), ' '), copy_setting), 0))),
    'slots_are_read', string_agg(format('(pg_stat_get_replication_slot(%L)).total_txns > 0', slot_name), ' AND ' ORDER BY shard),
    'a_slot_fails', string_agg(
      format('%s(%L::regclass, %L::text, %L::text, %L::text) IS NOT NULL',
             $name$outbox_home.outbox_slot_check$name$, outbox, slot_name, publication_name, row_filter),
      E'\n         OR ' ORDER BY shard),
    -- The first 5 bytes of an LSN change every 16 MB, and the first 6 every 64 kB: at least once per WAL segment.
    'lsn_bytes', CASE WHEN pg_size_bytes(current_setting('wal_segment_size')) >= pg_size_bytes('16MB') THEN 5 ELSE 6 END)
  INTO STRICT parts
  FROM outbox_home.outbox_shards WHERE outbox_table = outbox;

  check_slots := outbox_home.outbox_fill($template$
      IF NOT has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT')
         OR {{a_slot_fails}} THEN
        -- No relay would find the event in the WAL, so it stays in the table.
        {{write_fallback}}
        RETURN {{id_result}};
      END IF;$template$::text, parts);
  IF copy_setting IS NOT NULL THEN
    check_slots := check_slots || outbox_home.outbox_fill($template$
      PERFORM set_config({{copy_setting}}, {{needs_copies}}({{slots}}::text[], make_interval(secs => {{seconds}}))::text, false);$template$::text,
      parts || jsonb_build_object(
        'copy_setting', quote_literal(copy_setting),
        'needs_copies', $name$outbox_home.outbox_needs_copies$name$,
        'seconds', quote_nullable((SELECT extract(epoch FROM copy_after)::float8 FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox))));
  END IF;
  IF current_setting('server_version_num')::integer < 150000 THEN
    RETURN check_slots || E'\n';
  END IF;

  -- Aurora has no current LSN without logical replication. A slot that has decoded a transaction proves that it is on.
  RETURN outbox_home.outbox_fill($template$
  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN {{slots_are_read}} THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, {{lsn_bytes}})) END;
  BEGIN
    IF (current_setting({{cache}}, true) = moment) IS NOT TRUE THEN{{check_slots}}
      IF moment IS NOT NULL AND {{slots_are_read}}
         AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0' THEN
        PERFORM set_config({{cache}}, moment, false) FROM pg_replication_slots
        WHERE slot_name = ANY ({{slots}}) HAVING bool_and(wal_status IN ('reserved', 'extended'));
      END IF;
    END IF;
  END;
$template$::text, parts || jsonb_build_object('check_slots', check_slots));
END
$function$;

COMMENT ON FUNCTION outbox_template_slot_check(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
