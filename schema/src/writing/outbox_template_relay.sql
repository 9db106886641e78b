-- A session caches a successful check for at most a second: "known" tests the cache, "look" checks and fills it.
-- See docs/development/rationale.md#why-is-the-check-of-the-slot-remembered-for-a-second. PostgreSQL 14 reads the slot's
-- statistics from a file, so functions generated there cache nothing.
CREATE FUNCTION outbox_template_relay(outbox regclass, slot_names text[], publication_names text[], filters text[], OUT known text, OUT look text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  cache CONSTANT text := 'outbox.relay_' || to_hex(hashtextextended(
    concat_ws(' ', outbox, array_to_string(slot_names || publication_names, ' '), copy_setting), 0));
  -- The first 5 bytes of an LSN change every 16 MB, and the first 6 every 64 kB: at least once per WAL segment.
  moment text := format(
    $sql$concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, %s))$sql$,
    CASE WHEN pg_size_bytes(current_setting('wal_segment_size')) >= pg_size_bytes('16MB') THEN 5 ELSE 6 END);
  slots_are_read text;
  check_fails text;
BEGIN
  SELECT string_agg(format('(pg_stat_get_replication_slot(%L)).total_txns > 0', slot), ' AND '),
         string_agg(format('%s(%L::regclass, %L::text, %L::text, %L::text) IS NOT NULL',
                           $name$outbox_home.outbox_slot_check$name$, outbox, slot, publication, filter), E'\n         OR ')
  INTO slots_are_read, check_fails
  FROM unnest(slot_names, publication_names, filters) AS shard (slot, publication, filter);

  known := 'false';
  look := format($template$
      IF %s THEN
        %s
        RETURN ids;
      END IF;$template$, check_fails, outbox_home.outbox_template_fallback(outbox));
  IF copy_setting IS NOT NULL THEN
    look := look || format(
      E'\n      PERFORM set_config(%L, %s(%L::text[], make_interval(secs => %L))::text, false);',
      copy_setting, $name$outbox_home.outbox_needs_copies$name$, slot_names,
      (SELECT extract(epoch FROM copy_after)::float8 FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox));
  END IF;

  IF current_setting('server_version_num')::integer >= 150000 THEN
    -- Aurora has no current LSN without logical replication. A slot that has decoded a transaction proves that it is on.
    moment := format('(CASE WHEN %s THEN %s END)', slots_are_read, moment);
    known := format('current_setting(%L, true) = %s', cache, moment);
    look := format($template$
    IF (%s) IS NOT TRUE THEN DECLARE
      moment CONSTANT text := %s;
    BEGIN%s
      IF moment IS NOT NULL AND %s AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0' THEN
        PERFORM set_config(%L, moment, false) FROM pg_replication_slots
        WHERE slot_name = ANY (%L) HAVING bool_and(wal_status IN ('reserved', 'extended'));
      END IF;
    END; END IF;$template$, known, moment, look, slots_are_read, cache, slot_names);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_template_relay(regclass, text[], text[], text[]) IS 'Part of outbox_create.';
