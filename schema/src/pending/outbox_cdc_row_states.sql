-- Returns the state of each given row, in the order of the two parallel arrays. A row is "waiting" if the relay still has
-- to send it, "done" if it is published, held or acknowledged, and "gone" if the table does not have it.
CREATE FUNCTION outbox_cdc_row_states(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS SETOF text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  RETURN QUERY EXECUTE format(
    $query$SELECT coalesce((
       SELECT CASE WHEN %s THEN 'waiting' ELSE 'done' END FROM %s AS event
       WHERE event.id = given.id AND (event.position = given.position) IS TRUE LIMIT 1), 'gone')
     FROM unnest($1, $2) WITH ORDINALITY AS given (position, id, number) ORDER BY number$query$,
    outbox_home.outbox_waiting_condition(outbox), outbox)
  USING positions, ids;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_row_states(text, regclass, bigint[], uuid[]) IS
  'Private: whether each of the given rows still waits for the CDC relay.';
