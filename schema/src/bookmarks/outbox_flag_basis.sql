-- Returns the basis of a shard's bookmark in outbox_fallback. A row of that table, called a flag, marks a fallback row and
-- holds an LSN. The bookmark is the LSN at which the search for flags starts. The basis is a value that changes whenever
-- flags may have been added before the bookmark, and such a change invalidates the bookmark. outbox_first_flag,
-- outbox_advance_flag_bookmark and outbox_waiting_basis call this function. It returns NULL on a standby, which cannot read
-- the unlogged table outbox_bookmarks.
--
-- A flag gets an old LSN only when an event is restored from a safety copy, or when outbox_cdc_register renumbers the flags
-- from another server. In the same transaction, both call outbox_void_flag_bookmarks, which stores a new random value for a
-- shard. The basis is the concatenation of these values.
--
-- The value of another shard is left out only if that shard belongs to the same division of the outbox, which means that it
-- has the same shard count. Two such shards have no aggregates in common, so the other shard's flags cannot belong to this
-- shard.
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
