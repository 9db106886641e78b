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
