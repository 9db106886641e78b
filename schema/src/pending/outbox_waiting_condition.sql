-- Returns an SQL condition that is true if a row waits for the CDC relay. Such a row is pending, its event is not held, and
-- Kafka is not known to have acknowledged it. The row must have the alias "event".
CREATE FUNCTION outbox_waiting_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    '(event.published_at IS NULL AND NOT %s AND NOT EXISTS (
       SELECT FROM %s AS sent
       WHERE (sent.outbox_table, sent.position, sent.id) = (%s::oid::regclass, event.position, event.id) OFFSET 0))',
    outbox_home.outbox_held_condition(outbox), $name$outbox_home.outbox_unsettled$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_waiting_condition(regclass) IS 'Private: an SQL condition for the rows that the CDC relay still has to send.';
