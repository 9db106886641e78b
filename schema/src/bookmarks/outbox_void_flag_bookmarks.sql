CREATE FUNCTION outbox_void_flag_bookmarks(outbox regclass, shards integer, shard integer) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_set_bookmark(
    'old flags'::text, concat_ws(' ', outbox::oid, shards, shard), gen_random_uuid()::text, NULL::numeric, true)
$function$;

COMMENT ON FUNCTION outbox_void_flag_bookmarks(regclass, integer, integer) IS
  'Private: makes the next search for fallback rows start at the beginning. With 0 shards, that goes for all.';
