-- Lets the write functions of an outbox accept the given explicit topics before a relay has started. An explicit topic is a
-- topic that a writer names for an event, instead of the topic that the aggregate type selects. Each element of "topics" is
-- a topic name, in which .* stands for any characters. The outbox's owner or "outboxctl install" calls this function.
--
-- Normally, the accepted topics come from a relay's setting explicit.topics. When the relay starts, it stores that list in
-- the database under the relay's name. This function stores "topics" under the name 'no relay' instead. The write functions
-- use the list of 'no relay' only until a relay has stored its own list. So give the relay the same topics in
-- explicit.topics.
--
-- The function also allows binary payloads. An event with an explicit topic is stored with the same header that marks a
-- binary payload, so the write functions would otherwise refuse the event.
CREATE FUNCTION outbox_allow_topics(topics text[], outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF topics IS NULL OR EXISTS (SELECT FROM unnest(topics) AS listed WHERE (listed COLLATE "C" ~ '^([a-zA-Z0-9._-]|[.][*])+$') IS NOT TRUE) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_allow_topics: expected topic names or patterns.',
      HINT = 'Pass an array such as ''{orders, orders-.*}''.';
  END IF;
  PERFORM outbox_home.outbox_allow_binary(outbox);
  PERFORM outbox_home.outbox_note_topics(outbox, 'no relay'::text, topics);
END
$function$;

COMMENT ON FUNCTION outbox_allow_topics(text[], regclass) IS
  'Accepts these explicit topics, and binary payloads, until a relay has started and declared its own explicit.topics. Give the relay the same list.';
