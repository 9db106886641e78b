-- Returns the explicit topics that the write functions of an outbox accept. An explicit topic is a topic that a writer
-- names for an event, instead of the topic that the aggregate type selects. Each element of the result is a topic name, or
-- a pattern in which .* stands for any characters. Users and the relays call this function.
--
-- The elements come from the lists in the table outbox_relay_topics. Each list is either a relay's setting explicit.topics,
-- or a list that the function outbox_allow_topics has recorded. The result has only the elements that the write functions
-- currently accept. outbox_topic_condition decides which those are.
CREATE FUNCTION outbox_explicit_topics(outbox regclass DEFAULT 'outbox') RETURNS text[]
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  accepted text[];
BEGIN
  EXECUTE format(
    'SELECT ARRAY(SELECT DISTINCT topic FROM %s, unnest(topics) AS topic WHERE outbox_table = $1 AND %s ORDER BY 1)',
    $name$outbox_home.outbox_relay_topics$name$, outbox_home.outbox_topic_condition(outbox))
  INTO accepted USING outbox;
  RETURN accepted;
END
$function$;

COMMENT ON FUNCTION outbox_explicit_topics(regclass) IS
  'Returns the explicit topics and patterns that the write functions of an outbox accept.';
