-- Moves the bookmark of an outbox past its published rows. The bookmark is the value of the column "position" at
-- which the search for unpublished rows starts. Both relays call this function when they renew their registration.
--
-- Rows can commit out of the order of their positions. Suppose that row 11 has been published while row 10 is still
-- uncommitted. If the bookmark moved past row 11, the search would miss row 10. The bookmark therefore moves only past
-- "settled" positions. A position is settled when no further row can appear at or below it.
--
-- A writer locks the outbox before it gets a position, and keeps the lock until its commit is visible. The function uses
-- these locks to find a settled position:
-- 1. It reads the last position that was handed out, and then lists the transactions that have a writer's lock.
-- 2. It returns if the database has a transaction that is prepared for two-phase commit. When a transaction is prepared,
--    its locks change their holder. A listed writer could thus seem to have ended, although it has not committed.
-- 3. If the list is empty, the last position is settled. Otherwise, the function stores the last position together with the
--    list. Later calls keep that stored position and list until all listed transactions have ended. The stored position is
--    then settled.
-- 4. If a position is settled, the function scans for the first unpublished row. It moves the bookmark to that row, or to
--    just after the settled position, whichever is lower.
--
-- The scan of step 4 normally starts at the bookmark, so it misses an earlier row that someone has marked as unpublished
-- again. To find such a row, the relay treats the bookmark as expired every 10 minutes (see outbox_bookmark). The scan then
-- starts at the beginning of the outbox.
--
-- The function does nothing unless the isolation level is READ COMMITTED. It returns the settled position, if it has one.
CREATE FUNCTION outbox_advance_waiting_bookmark(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  of_outbox CONSTANT text := outbox::oid;
  current_basis CONSTANT text := outbox_home.outbox_waiting_basis(outbox);
  last_position CONSTANT bigint := outbox_home.outbox_last_position(outbox);
  writers CONSTANT text[] := ARRAY(
    SELECT virtualtransaction FROM pg_locks
    WHERE relation = outbox AND mode = 'RowExclusiveLock' AND granted AND pid IS DISTINCT FROM pg_backend_pid()
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database()));
  noted outbox_home.outbox_bookmarks;
  settled bigint;
  resumed bigint;
  first_waiting bigint;
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed'
    OR EXISTS (SELECT FROM pg_prepared_xacts WHERE database = current_database()) -- its locks change their holder
  THEN
    RETURN NULL;
  END IF;

  SELECT * INTO noted FROM outbox_home.outbox_bookmarks
  WHERE subject = 'waiting writers' AND scope = of_outbox AND server_started = pg_postmaster_start_time()
    AND starts_with(basis, current_basis || ':') AND start <= last_position;
  IF writers = '{}' THEN
    settled := last_position;
  ELSIF writers && string_to_array(split_part(noted.basis, ':', 2), ' ') THEN
    RETURN NULL;
  ELSE
    settled := noted.start;
    PERFORM outbox_home.outbox_set_bookmark(
      'waiting writers'::text, of_outbox, current_basis || ':' || array_to_string(writers, ' '), last_position::numeric, true);
  END IF;
  IF settled IS NULL THEN
    RETURN NULL;
  END IF;

  -- Once the bookmark has expired for the relay, this scan also finds a row that someone has marked as unpublished.
  IF outbox_home.outbox_bookmark('waiting'::text, of_outbox, current_basis, true) IS NOT NULL THEN
    resumed := outbox_home.outbox_first_waiting(outbox);
  END IF;
  EXECUTE format('SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT 1', outbox)
  INTO first_waiting USING coalesce(resumed, -9223372036854775807);
  PERFORM outbox_home.outbox_set_bookmark('waiting'::text, of_outbox, current_basis, least(first_waiting, settled + 1)::numeric, false);
  RETURN settled;
END
$function$;

COMMENT ON FUNCTION outbox_advance_waiting_bookmark(regclass) IS
  'Private: moves the bookmark of an outbox past its published rows.';
