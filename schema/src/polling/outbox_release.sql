-- Releases parked events, which means that the relay retries them. The function resets each event's count of attempts, and
-- returns the number of released events. If event_ids is NULL, it releases all parked events of the outbox. Operators call
-- it, directly or through outboxctl parked retry.
--
-- It works for both kinds of relay. The polling relay tracks its parked events in the table <outbox>_parked, and the CDC
-- relay lists them in outbox_held.
CREATE FUNCTION outbox_release(event_ids uuid[] DEFAULT NULL, outbox regclass DEFAULT 'outbox') RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_release'::text, outbox);
  released integer := 0;
BEGIN
  IF parked IS NOT NULL THEN
    EXECUTE format(
      'UPDATE %s SET state = ''released'', attempts = 0
       WHERE state <> ''released'' AND ($1 IS NULL OR event_id = ANY ($1))', parked)
    USING event_ids;
    GET DIAGNOSTICS released = ROW_COUNT;
  END IF;
  IF pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN
    released := released + cardinality(outbox_home.outbox_resolve_held(outbox, event_ids, false));
  END IF;
  RETURN released;
END
$function$;

COMMENT ON FUNCTION outbox_release(uuid[], regclass) IS
  'Makes the relay retry these parked events, or all of them, and resets their attempts. Returns their number.';
