-- Returns the text of the INSERT statement with which a write function stores safety copies. A safety copy is a row of
-- outbox_copies, from which an event can be restored if the slot is lost. outbox_regenerate uses the statement when it
-- generates the write functions of an outbox. "events" is the text of a FROM item with the columns id, aggregate_id and
-- event.
--
-- The statement reads the WAL insert position for each copy, and stores it as the copy's LSN. Inserting a copy itself
-- writes WAL, so the copies of one call get rising LSNs.
CREATE FUNCTION outbox_template_copy(outbox regclass, events text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_template_copy_at(outbox, events, 'pg_current_wal_insert_lsn()'::text)
$function$;

COMMENT ON FUNCTION outbox_template_copy(regclass, text) IS 'Private: part of outbox_regenerate.';

-- Returns the same statement as outbox_template_copy, but takes the copy's LSN from the SQL expression "lsn".
--
-- outbox_template_transient uses this form to keep the copies in order. Suppose that inserting event A fires a user's AFTER
-- trigger, which writes event B. The copy of B is then stored before the copy of A. If each copy got the WAL position at
-- which it is stored, B would have the lower LSN. Copies are restored in the order of their LSNs, so B would be restored
-- before A. outbox_template_transient therefore passes a variable that holds the WAL position from before the trigger ran.
CREATE FUNCTION outbox_template_copy_at(outbox regclass, events text, lsn text) RETURNS text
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

COMMENT ON FUNCTION outbox_template_copy_at(regclass, text, text) IS 'Private: part of outbox_regenerate.';
