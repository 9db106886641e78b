-- Moves a shard's bookmark past the flags of the fallback rows that have been delivered. A flag is a row of outbox_fallback
-- that marks an outbox row as a fallback row, and holds an LSN. The bookmark is the LSN at which the search for the shard's
-- flags starts. outbox_advance_bookmarks and outbox_polling_register call this function.
--
-- A flag below the bookmark would be missed. The bookmark therefore moves only up to a "settled" LSN, below which no
-- further flag can appear. A writer locks outbox_fallback before it reads the LSN for its flag, and keeps the lock until
-- its commit is visible. The function relies on that lock:
-- 1. It reads the end of the WAL, and then checks whether another transaction has the lock. If none has, every flag below
--    that LSN is visible to the next statement, so the LSN is settled. If one has, the function uses the settled LSN that
--    an earlier call has stored.
-- 2. It finds the shard's first remaining flag.
-- 3. It returns without writing if the bookmark is already at the stored settled LSN, and no shard has a flag at or after
--    it. No flag has then been added since the call that stored that LSN.
-- 4. It stores the settled LSN, and moves the bookmark to the first flag or to the settled LSN, whichever is lower.
--
-- The function does nothing if outbox_fallback is small. It also does nothing unless the isolation level is READ COMMITTED,
-- because step 2 needs a snapshot that is taken after step 1.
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
