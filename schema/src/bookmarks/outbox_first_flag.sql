-- Returns the LSN at which a search for a shard's flags can start. A flag is a row of outbox_fallback that marks an outbox
-- row as a fallback row. Each flag has an LSN, and the flags are searched in the order of their LSNs. outbox_next_flags,
-- outbox_count_fallback and outbox_prune_polled_flags call this function.
--
-- The result is normally the shard's bookmark. The bookmark is a stored LSN below which the shard has no flags, and
-- outbox_advance_flag_bookmark maintains it. The result is 0/0 if outbox_bookmark returns no bookmark, for example because
-- the bookmark has expired or flags may have been added below it.
--
-- Call this function in the statement that reads the flags, so that the bookmark and the flags are read with the same
-- snapshot.
CREATE FUNCTION outbox_first_flag(outbox regclass, shards integer, shard integer) RETURNS pg_lsn
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN '0/0'::pg_lsn + coalesce(outbox_home.outbox_bookmark(
    'flags'::text, concat_ws(' ', outbox::oid, shards, shard), outbox_home.outbox_flag_basis(outbox, shards, shard), false), 0);
END
$function$;

COMMENT ON FUNCTION outbox_first_flag(regclass, integer, integer) IS
  'Private: an LSN below which a shard has no fallback row.';
