-- Returns a value that shows whether the stored starting point of a shard's search for fallback rows is still valid. This
-- value is called the "basis". outbox_first_flag, outbox_advance_flag_bookmark and outbox_waiting_basis call this function.
-- It returns NULL on a standby, which cannot read the unlogged table outbox_bookmarks.
--
-- A fallback row is an event that stays in the outbox table because the slot cannot deliver it. Each fallback row is marked
-- by a "flag", which is a row of outbox_fallback that holds an LSN. The search for a shard's flags starts at a stored LSN,
-- the shard's "bookmark". The search would miss a flag that is later added below the bookmark. The bookmark is therefore
-- stored together with the basis, and is ignored once the basis has changed.
--
-- The basis changes as follows:
-- 1. A transaction writes a flag with an old LSN. That happens when recovery restores an undelivered event to the outbox
--    table, either from a slot or from the event's copy in outbox_copies. It also happens when outbox_cdc_register
--    renumbers the flags that come from another server.
-- 2. The same transaction calls outbox_void_flag_bookmarks, which stores a new random value for the affected shard.
-- 3. This function concatenates the random values of the outbox's shards, so its result changes.
--
-- The function leaves out the values of the other shards in the same "division", that is, with the same number of shards.
-- Suppose that the given shard is shard 0 of 2. Shard 1 of 2 has no aggregates in common with it, so a flag that was added
-- for shard 1 cannot concern the given shard. The value of shard 1 is therefore left out. If the outbox once had 3 shards,
-- those shards can have aggregates in common with the given shard, so their values are included.
CREATE FUNCTION outbox_flag_basis(outbox regclass, shards integer, shard integer) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
BEGIN
  IF pg_is_in_recovery() THEN
    RETURN NULL;
  END IF;
  RETURN (
    SELECT coalesce(string_agg(basis, ' ' ORDER BY scope), '') FROM outbox_home.outbox_bookmarks
    WHERE subject = 'old flags' AND starts_with(scope, outbox::oid || ' ')
      -- Only another shard of the same division cannot have added flags for this one.
      AND (scope = concat_ws(' ', outbox::oid, shards, shard) OR split_part(scope, ' ', 2) <> shards::text));
END
$function$;

COMMENT ON FUNCTION outbox_flag_basis(regclass, integer, integer) IS 'Private: the basis of the bookmarks in outbox_fallback.';
