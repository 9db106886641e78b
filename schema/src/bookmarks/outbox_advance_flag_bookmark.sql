-- Moves the starting point of a shard's search for fallback rows past the rows that have been delivered.
-- outbox_advance_bookmarks and outbox_polling_register call this function.
--
-- A fallback row is an event that stays in the outbox table because the slot cannot deliver it. Each fallback row has a
-- "flag", which is a row of outbox_fallback that holds an LSN. The flag is deleted after the fallback row has been
-- delivered. The search for a shard's flags starts at a stored LSN, the shard's "bookmark".
--
-- The search would miss a flag below the bookmark, so the bookmark must not pass a flag that a writer has yet to commit. An
-- LSN is called "settled" if no writer can still commit a flag below it. The function recognizes a settled LSN by the locks
-- on outbox_fallback. A writer takes a RowExclusiveLock on that table before it reads the LSN for its flag, and keeps the
-- lock until its commit is visible.
--
-- The function takes these steps:
-- 1. It reads the LSN of the end of the WAL, and then checks whether another transaction holds a RowExclusiveLock on
--    outbox_fallback. If none does, every flag below that LSN is visible to the next statement, so the LSN is settled.
--    Otherwise, the function uses the settled LSN that an earlier call has stored.
-- 2. It finds the shard's first remaining flag.
-- 3. It checks whether the bookmark is already at the settled LSN of the earlier call, and whether any shard has a flag at
--    or after the bookmark. If the bookmark is at that LSN and there is no such flag, no flag has been added since the
--    earlier call. The function then returns without writing.
-- 4. It stores the settled LSN from step 1, and moves the bookmark to the first flag or to that LSN, whichever is lower.
--
-- The function does nothing if outbox_fallback is small enough to be read cheaply from the beginning. It also does nothing
-- unless the isolation level is READ COMMITTED, because step 2 needs a snapshot that is taken after step 1.
CREATE FUNCTION outbox_advance_flag_bookmark(outbox regclass, shards integer, shard integer) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
  scope CONSTANT text := concat_ws(' ', outbox::oid, shards, shard);
  basis CONSTANT text := outbox_home.outbox_flag_basis(outbox, shards, shard);
  start CONSTANT pg_lsn := '0/0'::pg_lsn + coalesce(outbox_home.outbox_bookmark('flags'::text, scope, basis, true), 0);
  wal_end CONSTANT numeric := outbox_home.outbox_wal_end() - '0/0';
  was_settled CONSTANT numeric := outbox_home.outbox_bookmark('settled flags'::text, scope, basis, true);
  settled numeric := was_settled;
  first_flag numeric;
BEGIN
  IF NOT outbox_home.outbox_needs_bookmarks(flags) OR current_setting('transaction_isolation') <> 'read committed' THEN
    RETURN;
  ELSIF NOT EXISTS (
    SELECT FROM pg_locks
    WHERE relation = flags AND mode = 'RowExclusiveLock' AND pid IS DISTINCT FROM pg_backend_pid()
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
  THEN
    settled := wal_end;
  END IF;

  SELECT lsn - '0/0' INTO first_flag FROM outbox_home.outbox_fallback
  WHERE outbox_table = outbox AND lsn >= start AND mod(shard_hash, shards) = shard ORDER BY lsn LIMIT 1;
  IF first_flag IS NULL AND start - '0/0' = was_settled THEN
    PERFORM FROM outbox_home.outbox_fallback WHERE outbox_table = outbox AND lsn >= start ORDER BY lsn LIMIT 1;
    IF NOT FOUND THEN
      RETURN; -- no shard has got a flag since the previous call
    END IF;
  END IF;
  IF settled IS NOT NULL THEN
    PERFORM outbox_home.outbox_set_bookmark('settled flags'::text, scope, basis, settled, true);
  END IF;
  PERFORM outbox_home.outbox_set_bookmark('flags'::text, scope, basis, least(first_flag, coalesce(settled, start - '0/0')), false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_flag_bookmark(regclass, integer, integer) IS
  'Private: moves the bookmark of a shard past its delivered fallback rows.';
