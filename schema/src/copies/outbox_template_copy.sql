CREATE FUNCTION outbox_template_copy(outbox regclass, events text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- Each copy writes WAL, so the LSNs of one call rise.
  SELECT format($template$INSERT INTO %1$s (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT %2$L::regclass, %3$s, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, %3$s), pg_current_wal_insert_lsn(),
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM %4$s AS copied$template$, $name$outbox_home.outbox_copies$name$, outbox, shards, events)
  FROM outbox_home.outbox_registry WHERE outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_template_copy(regclass, text) IS 'Private: part of outbox_regenerate.';
