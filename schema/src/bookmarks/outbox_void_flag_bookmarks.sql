-- Makes the next search for a shard's fallback rows start at the beginning. If the argument "shards" is 0, the call applies
-- to all shards of the outbox.
--
-- A fallback row is an event that stays in the outbox table because the slot cannot deliver it. Each fallback row is marked
-- by a "flag", which is a row of outbox_fallback that holds an LSN. The search for flags normally starts at a stored LSN,
-- the shard's "bookmark", and would miss a flag with a lower LSN. outbox_restore_shard and outbox_cdc_register can write
-- flags below the bookmark, so they call this function afterwards.
--
-- The function does not change the bookmark itself. It only stores a new random value for the shard, from which
-- outbox_flag_basis derives a string, the "basis". Each bookmark is saved together with the basis of that time. The next
-- search finds that the current basis differs from the saved one, and therefore ignores the bookmark.
CREATE FUNCTION outbox_void_flag_bookmarks(outbox regclass, shards integer, shard integer) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_set_bookmark(
    'old flags'::text, concat_ws(' ', outbox::oid, shards, shard), gen_random_uuid()::text, NULL::numeric, true)
$function$;

COMMENT ON FUNCTION outbox_void_flag_bookmarks(regclass, integer, integer) IS
  'Private: makes the next search for fallback rows start at the beginning. With 0 shards, that goes for all.';
