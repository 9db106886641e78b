-- Fails if the outbox's relay cannot publish ("carry") one of the events with these IDs. outbox_replay_step and
-- outbox_note_unmarked call this function for the events that they replay. To replay an event means to publish it again.
--
-- The function checks only the events that have the header __connect.outbox.payload. Binary events and tombstones have that
-- header. So does every event that names its own topic instead of using the topic of its aggregate type. The function fails
-- for an event with that header in two cases:
-- - The relay does not support binary payloads and tombstones.
-- - The event names its own topic, and the relay's setting explicit.topics does not list that topic.
CREATE FUNCTION outbox_replay_check_payloads(outbox regclass, ids uuid[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  binary_event uuid;
  unlisted text;
BEGIN
  IF NOT outbox_home.outbox_accepts_binary(outbox_home.outbox_entry(outbox)) THEN
    EXECUTE format('SELECT id FROM %s WHERE id = ANY ($1) AND headers ? ''__connect.outbox.payload''', outbox) INTO binary_event USING ids;
  END IF;
  IF binary_event IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Cannot replay event %s: it is binary or a tombstone, and the relay of %s would stop at it.', binary_event, outbox),
      HINT = 'Give the connector value.converter=org.outboxconnect.connect.OutboxConverter, or leave such events out.';
  END IF;
  EXECUTE format(
    'SELECT topic FROM (SELECT payload ->> ''topic'' AS topic FROM %s WHERE id = ANY ($1) AND headers ? ''__connect.outbox.payload'') AS event
     WHERE topic IS NOT NULL AND NOT (%s)', outbox, outbox_home.outbox_topic_condition(outbox))
  INTO unlisted USING ids;
  IF unlisted IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Cannot replay events for topic "%s": the relay of %s does not list it.', left(unlisted, 250), outbox),
      HINT = 'Add it to the relay''s explicit.topics, or leave such events out.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_replay_check_payloads(regclass, uuid[]) IS
  'Private: fails if the relay cannot carry one of these events.';
