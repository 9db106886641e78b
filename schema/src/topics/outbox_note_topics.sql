-- Records the list of topics in a relay's setting explicit.topics. These are the topics that a writer may name for an
-- event, instead of the topic that the aggregate type selects. outbox_note_payloads calls this function whenever a relay
-- registers, and outbox_allow_topics calls it too.
--
-- "listed" is the list of topics. "relay" is the name under which the list is recorded. That name is the slot name for a
-- CDC relay, 'polling relay' for every polling relay, and 'no relay' for a call from outbox_allow_topics.
--
-- A new list normally replaces the previous list with the same relay name. The name 'polling relay' is the exception.
-- During a rolling deployment, polling relays with different lists run side by side, so several lists can have that name.
-- Writers may use the topics of all these lists. Each polling relay keeps renewing its own list by registering again. A
-- polling relay's list expires if it has not been renewed for a minute.
--
-- There are two cases:
-- - The given list is already recorded, and there is no replaced or expired list to delete. The function then renews the
--   given list if that list belongs to a polling relay, is not empty and was last renewed more than 20 seconds ago. It
--   changes nothing else.
-- - The given list is new, or there is a replaced or expired list. The function deletes the replaced or expired lists, and
--   records the given list. The accepted topics are part of the source code of the write functions. So if the accepted
--   topics have changed, the function also regenerates the write functions.
CREATE FUNCTION outbox_note_topics(outbox regclass, relay text, listed text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  -- Polling relays with different lists run side by side during a rolling deployment. Each renews its own, and writers may use all.
  expired CONSTANT timestamptz := CASE relay WHEN 'polling relay' THEN now() - interval '1 minute' ELSE 'infinity' END;
  earlier text;
BEGIN
  IF (SELECT bool_or(topics = listed) AND bool_and(topics = listed OR declared_at > expired)
      FROM outbox_home.outbox_relay_topics WHERE outbox_table = outbox AND relay_name = relay) THEN
    UPDATE outbox_home.outbox_relay_topics SET declared_at = clock_timestamp()
    WHERE ctid IN (
      SELECT ctid FROM outbox_home.outbox_relay_topics
      WHERE outbox_table = outbox AND relay_name = relay AND topics = listed
        AND relay = 'polling relay' AND listed <> '{}' AND declared_at < now() - interval '20 seconds'
      FOR UPDATE SKIP LOCKED);
    RETURN;
  END IF;

  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  earlier := outbox_home.outbox_topic_condition(outbox);
  DELETE FROM outbox_home.outbox_relay_topics
  WHERE outbox_table = outbox AND relay_name = relay AND (topics = listed OR declared_at <= expired);
  INSERT INTO outbox_home.outbox_relay_topics VALUES (outbox, relay, listed);
  IF outbox_home.outbox_topic_condition(outbox) <> earlier THEN
    PERFORM outbox_home.outbox_regenerate(outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_note_topics(regclass, text, text[]) IS 'Private: records the explicit.topics of a relay.';
