-- Returns 0, because both relays mark their rows themselves. Scheduled jobs of services call this function before they
-- delete old rows and create partitions, and would not get that far if it were missing.
CREATE FUNCTION outbox_mark_published(
  batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox',
  slot name DEFAULT NULL, publication name DEFAULT NULL, shards integer DEFAULT NULL) RETURNS integer
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 0
$function$;

COMMENT ON FUNCTION outbox_mark_published(integer, regclass, name, name, integer) IS
  'Returns 0. The relay marks a retained row when Kafka has acknowledged its event, so you need not call it.';
