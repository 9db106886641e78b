-- Records the explicit topics that a relay has declared in its setting explicit.topics. These are the topics that a writer
-- may name for an event, instead of the topic that the aggregate type selects. During a rolling deployment, polling relays
-- with different lists
-- run side by side. Each relay keeps renewing its own list, and writers may use the topics of all these lists. A list that
-- has not been renewed for a minute is deleted.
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
