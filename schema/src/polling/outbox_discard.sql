-- Discards parked events, so that the relay does not publish them and continues with the later events of their aggregates.
-- A parked event is one that the relay cannot send, and that waits for an operator. The function returns the number of
-- discarded events. Operators call it, directly or through outboxctl parked discard.
--
-- Each event must be parked, or must be waiting for its topic to become available. If any event is in another state, the
-- function fails and changes nothing, because that event may be in flight to Kafka at this moment.
--
-- A discarded event that has a row in the outbox could still be sent by a replay, which is an operator's request to send
-- stored events again. The table outbox_discarded prevents this. A replay omits the events in that table, unless the
-- operator names them by ID.
--
-- The function takes these steps:
--
-- 1. It deletes the events' entries from <outbox>_parked, which the polling relay uses, and from outbox_held, which the CDC
--    relay uses.
-- 2. It marks the events' rows as published, and deletes the transient ones. For held events, outbox_resolve_held does that.
-- 3. It prunes outbox_discarded. An entry is no longer needed once the cleanup of old events has deleted its event from the
--    outbox.
-- 4. It records the IDs of the discarded events in outbox_discarded.
--
-- The caller may lack the privilege for steps 3 and 4, because previously released versions of admin/1_roles.sql grant
-- nothing on outbox_discarded. The function then skips both steps, and raises a warning. For the same reason, a polled
-- transient row can stay until the cleanup.
CREATE FUNCTION outbox_discard(event_ids uuid[], outbox regclass DEFAULT 'outbox')
RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_discard'::text, outbox);
  discarded uuid[] := '{}';
  unknown text;
BEGIN
  IF event_ids IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_discard: expected the ids of parked events, found NULL.',
      HINT = format('Pass the ID of each event to discard. They are listed in %s, and by outboxctl parked list.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  IF parked IS NOT NULL THEN
    EXECUTE format(
      'WITH discarded AS (DELETE FROM %s WHERE event_id = ANY ($1) AND state = ''parked'' RETURNING event_id)
       SELECT ARRAY(TABLE discarded)', parked)
    INTO STRICT discarded USING event_ids;
    EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING discarded;
    IF has_column_privilege(outbox, 'transient', 'SELECT') THEN
      EXECUTE format('DELETE FROM %s WHERE id = ANY ($1) AND transient AND published_at >= now()', outbox) USING discarded;
    END IF;
  END IF;
  IF pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN
    discarded := discarded || outbox_home.outbox_resolve_held(outbox, event_ids, true);
  END IF;
  SELECT coalesce(given.id::text, 'NULL') INTO unknown
  FROM unnest(event_ids) AS given (id) WHERE (given.id = ANY (discarded)) IS NOT TRUE LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_discard: expected the ids of parked events, found %s, which is not parked.', unknown),
      HINT = format('Look for it in %s: only events in state parked can be discarded. Nothing has been changed.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  -- Released versions of admin/1_roles.sql grant nothing on outbox_discarded.
  IF has_table_privilege($name$outbox_home.outbox_discarded$name$, 'INSERT') THEN
    -- Cleanup has deleted these events since.
    EXECUTE format(
      'DELETE FROM %s AS old WHERE outbox_table = $1 AND NOT EXISTS (SELECT FROM %s WHERE id = old.id)',
      $name$outbox_home.outbox_discarded$name$, outbox)
    USING outbox;
    INSERT INTO outbox_home.outbox_discarded SELECT outbox, unnest(discarded) ON CONFLICT DO NOTHING;
  ELSE
    RAISE WARNING USING
      MESSAGE = format('outbox_discard: %I may not record discarded events, so a replay can send these.', current_user),
      HINT = 'Run outboxctl install, or the current admin/1_roles.sql.';
  END IF;
  RETURN cardinality(discarded);
END
$function$;

COMMENT ON FUNCTION outbox_discard(uuid[], regclass) IS
  'Gives up parked events, so that later events of their aggregates follow. A retained row is marked as published, and a replay sends it only by its ID; a transient event is gone. Returns their number. It changes nothing if one of them neither is parked nor waits for its topic.';
