-- Lets the write functions of an outbox accept the given explicit topics before a relay has started. An explicit topic is a
-- topic that a writer names for an event, instead of the topic that the aggregate type selects. Each element of "topics" is
-- a topic name, in which .* stands for any characters. The outbox's owner or "outboxctl install" calls this function.
--
-- Normally, a relay stores the list of accepted topics in the database when it starts, under its own name. The relay takes
-- that list from its setting explicit.topics. This function stores "topics" in the same way, under the name 'no relay'.
-- That list applies only until a relay has stored its own list, so explicit.topics should contain the same topics.
--
-- The function also allows binary payloads, because an event with an explicit topic is stored with the header that marks a
-- binary payload.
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
