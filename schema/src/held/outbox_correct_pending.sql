-- Corrects a batch of undelivered events, and releases them to be sent. outboxctl selects the events from the result of
-- outbox_pending_events, and calls this function once for each batch. All calls share one transaction, and is_last is true
-- in the last call.
--
-- The arrays have one element for each event. event_ids identifies the events, and lsns is ignored. The arrays whose names start with
-- new_ hold the corrected values. In particular, new_types has the aggregate types, and new_ids has the aggregate IDs. A
-- NULL element leaves that column of the event unchanged.
--
-- A held event keeps its position and its aggregate_hash, so it stays in order with the events of its original aggregate. After
-- the last batch, outbox_resume_repaired makes the relays pick up the corrected events.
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
  -- IS TRUE leaves only the index on the ID, whatever the statistics say.
  UPDATE outbox_home.outbox_held
  SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
  WHERE event_id = ANY (event_ids) AND (outbox_table = outbox) IS TRUE;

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
