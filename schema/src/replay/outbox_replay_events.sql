-- Selects the events for a replay, which publishes retained events again. outbox_replay_start queues the selected events,
-- and "outboxctl replay" also calls this function directly. A replay adds headers to each event. The result column "fits"
-- is false if the event is so large that the outbox's size limit leaves no room for those headers.
--
-- The function leaves out these rows:
-- - Pending rows, which the relay has yet to send.
-- - Copies that an earlier replay has made. Such a copy has the header __outbox.eventId.
-- - Events that an operator has discarded, unless the argument "ids" names them.
CREATE FUNCTION outbox_replay_events(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox')
RETURNS TABLE (event_position bigint, event_id uuid, event_time timestamptz, event_aggregate_type text, fits boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_replay_events'::text, 1, outbox);
  RETURN QUERY EXECUTE format(
    'SELECT position, id, created_at, aggregate_type, %s(aggregate_id, event_type, headers) FROM %s AS event
     WHERE ($1 IS NULL OR id = ANY ($1)) AND ($2 IS NULL OR aggregate_type = $2) AND ($3 IS NULL OR aggregate_id = $3)
       AND ($4 IS NULL OR event_type = $4) AND ($5 IS NULL OR created_at >= $5) AND ($6 IS NULL OR created_at < $6)
       AND NOT headers ? ''__outbox.eventId''
       AND published_at IS NOT NULL
       AND ($1 IS NOT NULL OR NOT EXISTS (SELECT FROM %s AS discarded WHERE (discarded.outbox_table, discarded.id) = ($7, event.id)))',
    $name$outbox_home.outbox_replay_fits$name$, outbox, $name$outbox_home.outbox_discarded$name$)
  USING ids, aggregate_type, aggregate_id, event_type, since, until, outbox;
END
$function$;

COMMENT ON FUNCTION outbox_replay_events(uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass) IS
  'Lists the retained events that outbox_replay_start would queue. NULL matches everything; `since` is inclusive and `until` exclusive. It omits pending rows, and discarded events unless `ids` names them.';
