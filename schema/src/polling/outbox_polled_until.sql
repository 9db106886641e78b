-- Shows how far the polling relay has got in an outbox, for the view outbox_status. "oldest" is the creation time of the
-- first unpublished row, in the order of the column "position". "oldest_sendable" is the creation time of the first
-- unpublished row that is not parked. Each result is infinity if there is no such row. A row is parked if the relay has
-- failed to send it and has stopped retrying.
CREATE FUNCTION outbox_polled_until(outbox regclass, OUT oldest timestamptz, OUT oldest_sendable timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
  first_row CONSTANT text :=
    'SELECT coalesce((SELECT created_at FROM %s AS event WHERE published_at IS NULL AND position >= $1 %s ORDER BY position LIMIT 1), ''infinity'')';
  start CONSTANT bigint := outbox_home.outbox_first_waiting(outbox);
BEGIN
  EXECUTE format(first_row, outbox, '') INTO oldest USING start;
  oldest_sendable := oldest;
  IF parked IS NOT NULL THEN
    EXECUTE format(first_row, outbox, format('AND NOT EXISTS (SELECT FROM %s WHERE event_id = event.id AND state = ''parked'')', parked))
    INTO oldest_sendable USING start;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_polled_until(regclass) IS 'Private: part of outbox_status.';
