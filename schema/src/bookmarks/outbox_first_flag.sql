-- Returns the LSN at which a search for a shard's flags can start. A flag is a row of outbox_fallback that marks an outbox
-- row as a fallback row, and holds an LSN. The result is the bookmark that outbox_advance_flag_bookmark has stored, or 0/0
-- if there is no valid bookmark. outbox_next_flags, outbox_count_fallback and outbox_prune_polled_flags use it.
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
