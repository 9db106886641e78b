-- Invalidates a shard's bookmark in outbox_fallback, so that the next search for fallback rows starts at the beginning. A
-- row of that table, called a flag, marks a fallback row and holds an LSN. The bookmark is the LSN at which the search for
-- flags starts. outbox_restore_shard and outbox_cdc_register call this function after they have written flags whose LSNs
-- can be below the bookmark.
--
-- The function stores a new random value, which changes the result of outbox_flag_basis. A bookmark is valid only as long
-- as that result stays the same. If the argument "shards" is 0, the call invalidates the bookmarks of all shards of the
-- outbox.
CREATE FUNCTION outbox_void_flag_bookmarks(outbox regclass, shards integer, shard integer) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_set_bookmark(
    'old flags'::text, concat_ws(' ', outbox::oid, shards, shard), gen_random_uuid()::text, NULL::numeric, true)
$function$;

COMMENT ON FUNCTION outbox_void_flag_bookmarks(regclass, integer, integer) IS
  'Private: makes the next search for fallback rows start at the beginning. With 0 shards, that goes for all.';
