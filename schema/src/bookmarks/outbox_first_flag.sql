-- Returns the LSN at which a search for a shard's fallback rows can start. A fallback row is an event that stays in the
-- outbox table because the slot cannot deliver it. Each fallback row has an entry in the table outbox_fallback. That entry
-- is called a flag, and holds an LSN. The search reads the flags in the order of their LSNs. outbox_next_flags,
-- outbox_count_fallback and outbox_prune_polled_flags call this function.
--
-- outbox_advance_flag_bookmark stores an LSN below which the shard had no flags when that LSN was stored. This LSN is
-- called the shard's bookmark, and it is normally the result. The bookmark cannot be used if, for example, it has expired,
-- or flags may since have been added below it. The result is then 0/0, so the search starts at the beginning.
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
