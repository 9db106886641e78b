-- Corrects a batch of undelivered events, and releases them to be sent. outboxctl selects the events from the result of
-- outbox_pending_events, and calls this function once for each batch. All calls share one transaction, and is_last is true
-- in the last call.
--
-- The arrays have one element for each event. event_ids and lsns identify the events. The arrays whose names start with
-- new_ hold the corrected values. In particular, new_types has the aggregate types, and new_ids has the aggregate IDs. A
-- NULL element leaves that column of the event unchanged.
--
-- The function works in four steps:
--
-- 1. It corrects the events in outbox_held, the table in which the CDC relay stores the events that it cannot send yet. It
--    releases them by changing their state to 'queued'. The relay groups the events of that table by the column
--    aggregate_hash, and sends each group in the order of the column "place". The UPDATE changes neither column. An event
--    therefore stays in order with the events of its original aggregate, even if its aggregate type or ID is corrected. The
--    UPDATE wraps all its conditions in IS TRUE, except the one on event_id. The planner cannot use an index for a wrapped
--    condition, so it can choose only the index on event_id, whatever the statistics say.
-- 2. It adds an entry to outbox_held_discards for each event from step 1. The slot can deliver ("repeat") the original,
--    uncorrected event again, for example after a restart of the relay. The entry makes the relay skip the original, so
--    that the corrected event replaces it.
-- 3. It corrects the events that are unpublished rows of the outbox table.
-- 4. After the last batch, it calls outbox_resume_repaired, which makes the relays pick up the corrected events.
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
  -- It replaces the original, which the slot can repeat.
  WITH corrected AS (
    UPDATE outbox_home.outbox_held AS held
    SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false, column_texts = ARRAY(
      SELECT coalesce(CASE name WHEN 'aggregate_type' THEN aggregate_type WHEN 'aggregate_id' THEN aggregate_id WHEN 'event_type' THEN event_type
                                WHEN 'payload' THEN payload::text WHEN 'headers' THEN headers::text END, value)
      FROM unnest(column_names, column_texts) WITH ORDINALITY AS stored (name, value, number) ORDER BY number)
    FROM unnest(event_ids, lsns, new_types, new_ids, new_event_types, new_payloads, new_headers)
      AS given (id, lsn, aggregate_type, aggregate_id, event_type, payload, headers)
    WHERE held.event_id = given.id AND (coalesce(held.lsn - '0/0', 0) = given.lsn AND outbox_table = outbox) IS TRUE
    RETURNING held.slot_name, held.lsn, held.stored_lsn, held.event_id)
  INSERT INTO outbox_home.outbox_held_discards
  SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM corrected
  WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING;
  EXECUTE format(
    'UPDATE %s AS event SET
       aggregate_type = coalesce(given.aggregate_type, event.aggregate_type), aggregate_id = coalesce(given.aggregate_id, event.aggregate_id),
       event_type = coalesce(given.event_type, event.event_type), payload = coalesce(given.payload, event.payload), headers = coalesce(given.headers, event.headers)
     FROM unnest($1, $2, $3, $4, $5, $6) AS given (id, aggregate_type, aggregate_id, event_type, payload, headers)
     WHERE event.id = given.id AND num_nulls(published_at) = 1', outbox)
  USING event_ids, new_types, new_ids, new_event_types, new_payloads, new_headers;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_correct_pending(regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]) IS
  'Private: corrects and releases a batch of outbox_pending_events. NULL keeps a column.';
