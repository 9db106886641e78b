-- Returns the statement with which a write function stores safety copies. "events" is a FROM item with the columns id,
-- aggregate_id and event. "lsn" is the expression that orders the copies. Its default rises from row to row, because
-- storing each copy writes WAL.
CREATE FUNCTION outbox_template_copy(outbox regclass, events text, lsn text DEFAULT 'pg_current_wal_insert_lsn()') RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill($template$INSERT INTO {{copies}} (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT {{table_literal}}::regclass, {{shards}}, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, {{shards}}), {{lsn}},
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM {{events}} AS copied$template$::text,
    jsonb_build_object('copies', $name$outbox_home.outbox_copies$name$, 'table_literal', quote_literal(outbox::text), 'shards', shards, 'events', events, 'lsn', lsn))
  FROM outbox_home.outbox_registry WHERE outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_template_copy(regclass, text, text) IS 'Private: part of outbox_regenerate.';
