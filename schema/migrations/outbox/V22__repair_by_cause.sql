-- outboxctl corrects or discards events that wait, and outbox_status reports a topic that a parked event holds.
--
-- It does not block writers. Run it in one transaction, in the schema of V1.

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

CREATE FUNCTION outbox_need_owned(outbox regclass) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox of %I.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_need_owned IS 'Private: refuses a table whose triggers must not run with the owner''s privileges.';

CREATE FUNCTION outbox_pending_events(outbox regclass)
RETURNS TABLE (event_id uuid, lsn bigint, state text, reason text, aggregate_hash bigint, aggregate_type text, topic text)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  -- ID and LSN identify a held event, because its place changes when the slot repeats it.
  RETURN QUERY
  SELECT event_id, coalesce(lsn - '0/0', 0)::bigint, CASE WHEN holds_topic THEN 'holds_topic' WHEN state LIKE 'topic%' THEN 'awaits_topic' ELSE state END,
         CASE state WHEN 'parked' THEN reason ELSE state END, aggregate_hash,
         column_texts[array_position(column_names, 'aggregate_type')], nullif(topic, '')
  FROM outbox_home.outbox_held WHERE outbox_table = outbox ORDER BY slot_name, place;
  IF parked IS NOT NULL THEN
    -- Under CDC, an unpublished row may have been sent. After outbox_correct, the reason is that of another aggregate type.
    RETURN QUERY EXECUTE format(
      $sql$SELECT id, -1::bigint, coalesce(parked.state, 'queued'),
        CASE WHEN parked.aggregate_type <> event.aggregate_type THEN 'corrected' ELSE coalesce(parked.reason, 'queued') END,
        hashtextextended(concat_ws(' ', event.aggregate_type, event.aggregate_id), 0), event.aggregate_type::text, NULL::text
      FROM %1$s AS event LEFT JOIN %2$s AS parked ON parked.event_id = id AND parked.state = 'parked'
      WHERE published_at IS NULL AND (parked.state IS NOT NULL OR $1 = 'polling' OR $1 = 'unknown' AND EXISTS (TABLE %2$s)) ORDER BY position$sql$,
      outbox, parked)
    USING (outbox_home.outbox_entry(outbox)).relay;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_pending_events IS 'Private: the held events of an outbox and those that the polling relay has yet to send, in order and without content.';

CREATE FUNCTION outbox_resume_repaired(outbox regclass, event_ids uuid[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM outbox_home.outbox_copies WHERE outbox_table = outbox AND (event_id IN (SELECT unnest(event_ids))) IS TRUE;
  -- The relays wait for the following locks, so only the last batch takes them.
  IF is_last THEN
    UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1;
  END IF;
  IF is_last AND parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE EXISTS (SELECT FROM %s WHERE id = parked.event_id AND xmin = pg_current_xact_id()::xid OFFSET 0)', parked, outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_resume_repaired IS 'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';

CREATE FUNCTION outbox_correct_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean,
  new_types text[], new_ids text[], new_event_types text[], new_payloads jsonb[], new_headers jsonb[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
BEGIN
  -- An event keeps its place and aggregate_hash. IS TRUE leaves only the index on the ID, whatever the statistics say.
  UPDATE outbox_home.outbox_held AS held
  SET state = 'queued', reason = NULL, attempts = 0, is_refused = false, holds_topic = false, column_texts = ARRAY(
    SELECT coalesce(CASE name WHEN 'aggregate_type' THEN aggregate_type WHEN 'aggregate_id' THEN aggregate_id WHEN 'event_type' THEN event_type
                              WHEN 'payload' THEN payload::text WHEN 'headers' THEN headers::text END, value)
    FROM unnest(column_names, column_texts) WITH ORDINALITY AS stored (name, value, number) ORDER BY number)
  FROM unnest(event_ids, lsns, new_types, new_ids, new_event_types, new_payloads, new_headers)
    AS given (id, lsn, aggregate_type, aggregate_id, event_type, payload, headers)
  WHERE held.event_id = given.id AND (coalesce(held.lsn - '0/0', 0) = given.lsn AND outbox_table = outbox AND state <> 'spilled') IS TRUE;
  EXECUTE format(
    'UPDATE %s AS event SET
       aggregate_type = coalesce(given.aggregate_type, event.aggregate_type), aggregate_id = coalesce(given.aggregate_id, event.aggregate_id),
       event_type = coalesce(given.event_type, event.event_type), payload = coalesce(given.payload, event.payload), headers = coalesce(given.headers, event.headers)
     FROM unnest($1, $2, $3, $4, $5, $6) AS given (id, aggregate_type, aggregate_id, event_type, payload, headers)
     WHERE event.id = given.id AND num_nulls(published_at) = 1', outbox)
  USING event_ids, new_types, new_ids, new_event_types, new_payloads, new_headers;
  PERFORM outbox_home.outbox_resume_repaired(outbox, event_ids, is_last);
END
$function$;

COMMENT ON FUNCTION outbox_correct_pending IS 'Private: corrects and releases a batch of outbox_pending_events. NULL keeps a column.';

CREATE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  held_ids uuid[];
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  WITH deleted AS (
    DELETE FROM outbox_home.outbox_held
    WHERE event_id = ANY (event_ids)
      AND ((event_id, coalesce(lsn - '0/0', 0)::bigint) IN (SELECT * FROM unnest(event_ids, lsns)) AND outbox_table = outbox AND state <> 'spilled') IS TRUE
    RETURNING event_id)
  SELECT ARRAY(TABLE deleted) INTO held_ids;
  EXECUTE format(
    'WITH marked AS (UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1 RETURNING id)
     INSERT INTO %s SELECT $2, id FROM marked ON CONFLICT DO NOTHING', outbox, $name$outbox_home.outbox_discarded$name$)
  USING event_ids, outbox;
  PERFORM outbox_home.outbox_resume_repaired(outbox, held_ids, is_last);
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending IS 'Private: outbox_discard for a batch of outbox_pending_events.';

CREATE OR REPLACE FUNCTION outbox_held_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT 'held_stranded', format(
    'Events of %s are held for slot "%s", but no connector releases them, and later events of their aggregates can pass them. Run OutboxCdcSource with on.violation=park on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM outbox_home.outbox_held_slots
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM outbox_home.outbox_held WHERE slot_name = known.slot_name AND place > 0 AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT 'held_stranded', format(
    'Events of %s were spilled from slot "%s", but no connector sends them, and later events can pass them. Run OutboxCdcSource 0.5.0 or later on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM outbox_home.outbox_spills
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM outbox_home.outbox_held WHERE slot_name = known.slot_name AND place < 0 AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT waiting.state, format(waiting.text || ' If the topic is a mistake, correct or discard them by ID; the oldest is %s.', outbox, held.topic, held.event_id)
  FROM (VALUES
    ('topic_denied', 'Events of %s are held, because the connector may not write to topic "%s". Grant its producer Write on that topic; they then follow in order.'),
    ('topic_missing', 'Events of %s are held, because topic "%s" does not exist and nothing creates it. Create it; they then follow in order.')
  ) AS waiting (state, text),
  LATERAL (SELECT topic, event_id FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = waiting.state ORDER BY committed_at LIMIT 1) AS held
  UNION ALL
  SELECT 'topic_held', format(
    'All events of %s for topic "%s" are held, because several have failed with %s. They follow when event %s is retried or discarded.',
    outbox, topic, reason, event_id)
  FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = 'parked' AND holds_topic
  LIMIT 1
$function$;

-- Before the tables are analyzed, these three could read a whole aggregate, or every unpublished row, for each batch.

CREATE OR REPLACE FUNCTION outbox_cdc_held_among(slot text, hashes bigint[]) RETURNS SETOF bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $function$
  -- Only outbox_held_aggregate has this order. With equalities, statistics of one large aggregate make it scan the primary key.
  SELECT hash FROM unnest(hashes) AS hash,
  LATERAL (
    SELECT FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
    ORDER BY aggregate_hash DESC, slot_name DESC, place DESC LIMIT 1) AS found
$function$;

CREATE OR REPLACE FUNCTION outbox_cdc_held_page(slot text, after bigint, max_rows integer, max_bytes bigint)
RETURNS TABLE (place bigint, is_last boolean, aggregate_hash bigint, topic text, state text, schema_name name, table_name name,
               column_names text[], column_types text[], column_texts text[])
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $function$
  WITH page AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_held WHERE slot_name = slot AND place > after ORDER BY place LIMIT max_rows),
  behind AS MATERIALIZED (
    SELECT hash FROM (SELECT DISTINCT aggregate_hash FROM page) AS aggregates (hash),
    LATERAL (
      SELECT place FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
      ORDER BY aggregate_hash, slot_name, place LIMIT 1) AS oldest -- as in outbox_cdc_held_among
    WHERE oldest.place <= after),
  sized AS (
    SELECT page.*, is_free, sum(bytes * is_free::integer) OVER (ORDER BY place ROWS UNBOUNDED PRECEDING) - bytes * is_free::integer AS bytes_before
    FROM page, LATERAL (SELECT state <> 'parked' AND aggregate_hash NOT IN (TABLE behind)) AS verdict (is_free))
  SELECT place, place = (SELECT max(place) FROM outbox_home.outbox_held WHERE slot_name = slot), aggregate_hash, topic, state,
         coalesce(home.nspname, 'public'), coalesce(class.relname, 'outbox'),
         CASE WHEN is_free THEN column_names END, CASE WHEN is_free THEN column_types END, CASE WHEN is_free THEN column_texts END
  FROM sized LEFT JOIN pg_class AS class ON class.oid = outbox_table LEFT JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE bytes_before < max_bytes
  ORDER BY place
$function$;

CREATE OR REPLACE FUNCTION outbox_cdc_held_outcomes(slot text, places bigint[], outcomes text[], topics text[], reasons text[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  sent record;
BEGIN
  UPDATE outbox_home.outbox_held AS held
  SET state = CASE outcome WHEN 'refused' THEN 'parked' ELSE outcome END, topic = given.topic, reason = given.reason,
      attempts = attempts + (outcome IN ('parked', 'refused'))::integer, last_at = now(), is_refused = outcome = 'refused',
      first_at = CASE WHEN attempts = 0 THEN now() ELSE first_at END,
      holds_topic = CASE outcome WHEN 'refused' THEN EXISTS (
        SELECT FROM outbox_home.outbox_held AS other
        WHERE other.slot_name = slot AND other.state = 'parked' AND other.is_refused AND other.topic = given.topic
          AND other.last_at > now() - interval '10 minutes') ELSE false END
  FROM unnest(places, outcomes, topics, reasons) AS given (place, outcome, topic, reason)
  WHERE outcome <> 'delivered' AND (held.slot_name, held.place) = (slot, given.place);

  FOR sent IN
    WITH deleted AS (
      DELETE FROM outbox_home.outbox_held
      WHERE slot_name = slot AND place = ANY (ARRAY(SELECT place FROM unnest(places, outcomes) AS given (place, outcome) WHERE outcome = 'delivered'))
      RETURNING outbox_table, event_id)
    SELECT outbox_table, array_agg(event_id) AS ids FROM deleted GROUP BY outbox_table
  LOOP
    -- The triggers of any other table would run with this function's privileges.
    IF outbox_home.outbox_entry(sent.outbox_table) IS DISTINCT FROM NULL AND outbox_home.outbox_is_owned(sent.outbox_table) THEN
      EXECUTE format('UPDATE %s SET published_at = now() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', sent.outbox_table) USING sent.ids;
    END IF;
  END LOOP;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_start_marks(outbox regclass, slot name, publication name, shards integer) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  -- The publication can be dropped after the caller's check. No earlier baseline may then remain.
  WITH publishing AS (SELECT outbox_home.outbox_publication_entry(outbox, publication, shards) AS entry),
  outdated AS (DELETE FROM outbox_home.outbox_marks USING publishing WHERE outbox_table = outbox AND entry IS NULL)
  INSERT INTO outbox_home.outbox_marks (outbox_table, system_identifier, slot_name, shards, publication_entry, baseline)
  SELECT outbox, server.system_identifier, slot, shards, entry, outbox_home.outbox_highest_position(outbox)
  FROM pg_control_system() AS server, publishing WHERE entry IS NOT NULL
  ON CONFLICT (outbox_table) DO UPDATE SET
    system_identifier = excluded.system_identifier, slot_name = excluded.slot_name, shards = excluded.shards,
    publication_entry = excluded.publication_entry, baseline = excluded.baseline,
    noted_positions = NULL, noted_lsn = NULL
$function$;

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, polled_with_slot, slot_retired, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_in_repair, slot_undecodable, slot_unproven, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, probe_lost, rows_missed, held_stranded, topic_held, topic_denied and topic_missing.';

SELECT outbox_secure_objects(ARRAY[
  'outbox_need_owned', 'outbox_pending_events', 'outbox_resume_repaired', 'outbox_correct_pending', 'outbox_discard_pending']::text[]);

-- Housekeepers can use the new functions before admin/1_roles.sql has run again.
DO $block$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('GRANT EXECUTE ON FUNCTION outbox_pending_events, outbox_discard_pending TO %s', grantee::pg_catalog.regrole)
    FROM pg_catalog.pg_proc, pg_catalog.aclexplode(proacl)
    WHERE pg_proc.oid = 'outbox_discard(uuid[], regclass)'::pg_catalog.regprocedure::pg_catalog.oid AND grantee NOT IN (0, proowner)
  LOOP
    EXECUTE command;
  END LOOP;
END
$block$;
