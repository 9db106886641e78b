-- Returns the text of an SQL condition that checks an explicit topic, which is a topic that a writer names for an event.
-- The condition is true if the outbox accepts the topic in a variable or column named "topic". The condition becomes part
-- of the generated write functions, and other functions use it to list or check the accepted topics.
--
-- Each relay lists the explicit topics that it publishes in its setting explicit.topics. That list is called the relay's
-- "declaration", and is stored in outbox_relay_topics. A topic is accepted only if it matches the declaration of every
-- current relay. A relay that has not stored a declaration yet is ignored. The registry decides which relays are current:
-- - A CDC relay is current if the registry says 'cdc' or 'switching', and the relay reads the slot of one of the outbox's
--   shards. 'switching' means that both kinds of relay have registered.
-- - The polling relays are current if the registry says 'polling' or 'switching'. They count as one relay, whose
--   declaration is the union of their lists.
--
-- A relay stores its declaration when it starts. So after a switch to another relay or to new shards, there is a period in
-- which no current relay has a declaration. In that period, the last declaration that was stored stays in force, so that
-- writes continue. If there is no declaration at all, the condition accepts no topic.
CREATE FUNCTION outbox_topic_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH declared AS (
    SELECT known.*,
           CASE known.relay_name WHEN 'polling relay' THEN (outbox_home.outbox_entry(outbox)).relay IN ('polling', 'switching')
           ELSE known.relay_name IN (
             SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND relay IN ('cdc', 'switching')) END AS is_current
    FROM outbox_home.outbox_relay_topics AS known WHERE known.outbox_table = outbox),
  -- Until a new relay or shard has started, the last declaration stays in force, so that writes continue.
  relays AS (
    SELECT DISTINCT relay_name FROM declared
    WHERE is_current OR NOT EXISTS (SELECT FROM declared WHERE is_current) AND declared_at = (SELECT max(declared_at) FROM declared))
  SELECT coalesce(string_agg(DISTINCT format('topic LIKE ANY (%L::text[])', ARRAY(
    SELECT DISTINCT replace(replace(listed, '_', chr(92) || '_'), '.*', '%') FROM declared, unnest(topics) AS listed
    WHERE declared.relay_name = relays.relay_name ORDER BY 1)), ' AND '), $sql$topic LIKE ANY ('{}'::text[])$sql$)
  FROM relays
$function$;

COMMENT ON FUNCTION outbox_topic_condition(regclass) IS
  'Private: an SQL condition on `topic` that holds if every current relay publishes it.';
