-- Records the explicit topics that a relay has declared in its setting explicit.topics. These are the topics that a writer
-- may name for an event, instead of the topic that the aggregate type selects. outbox_note_payloads calls this function
-- whenever a relay registers, and outbox_allow_topics calls it too.
--
-- "listed" is the list of topics. "relay" is the slot name of a CDC relay, 'polling relay' for every polling relay, or 'no
-- relay' for outbox_allow_topics.
--
-- A new list normally replaces the previous list with the same relay name. Polling relays are the exception, because during
-- a rolling deployment, polling relays with different lists run side by side. Each of these relays keeps renewing its own
-- list by registering again, and writers may use the topics of all these lists. A polling relay's list expires if it has
-- not been renewed for a minute.
--
-- 1. If the list is already recorded and no other list has to be deleted, the function at most renews the list's time. It
--    does so only for a polling relay's list that is not empty and is older than 20 seconds.
-- 2. In all other cases, the function deletes the replaced or expired lists, and records the given list. If that changes
--    the accepted topics, it regenerates the write functions, because the accepted topics are part of their source.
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
