-- Moves a shard's bookmark, which is the LSN at which the search for the shard's flags starts. A flag is a row of
-- outbox_fallback that marks an outbox row as a fallback row. A flag below the bookmark would be missed, so the bookmark
-- moves only up to a settled LSN, below which no further flag can appear. A writer locks outbox_fallback before it reads
-- the LSN for its flag, and keeps the lock until its commit is visible. This function reads the end of the WAL, and then
-- checks for that lock. If nobody has the lock, every flag below that LSN is visible to the next statement, so the LSN is
-- settled.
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
