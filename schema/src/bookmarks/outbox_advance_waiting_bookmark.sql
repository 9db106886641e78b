-- Moves the bookmark of a polled outbox, which is the position at which the search for unpublished rows starts. The
-- bookmark moves only up to a settled position, below which no further row can appear. A row can commit after another row
-- with a higher position. Its writer locks the outbox before it gets that position, and keeps the lock until its
-- commit is visible. One call therefore notes the last position and the transactions that have the lock. As soon as a later
-- call finds that none of these transactions has the lock, the noted position is settled. The function does nothing while a
-- prepared transaction exists, because preparing a transaction changes the holder of its locks. When the bookmark has
-- expired for the relay that maintains it (see outbox_bookmark), the scan starts from the beginning. It then also finds an
-- earlier row that someone has marked as unpublished again.
CREATE FUNCTION outbox_advance_waiting_bookmark(outbox regclass) RETURNS void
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
    RETURN;
  END IF;

  SELECT * INTO noted FROM outbox_home.outbox_bookmarks
  WHERE subject = 'waiting writers' AND scope = of_outbox AND server_started = pg_postmaster_start_time()
    AND starts_with(basis, current_basis || ':') AND start <= last_position;
  IF writers = '{}' THEN
    settled := last_position;
  ELSIF writers && string_to_array(split_part(noted.basis, ':', 2), ' ') THEN
    RETURN;
  ELSE
    settled := noted.start;
    PERFORM outbox_home.outbox_set_bookmark(
      'waiting writers'::text, of_outbox, current_basis || ':' || array_to_string(writers, ' '), last_position::numeric, true);
  END IF;
  IF settled IS NULL THEN
    RETURN;
  END IF;

  -- Once the bookmark has expired for the relay, this scan also finds a row that someone has marked as unpublished.
  IF outbox_home.outbox_bookmark('waiting'::text, of_outbox, current_basis, true) IS NOT NULL THEN
    resumed := outbox_home.outbox_first_waiting(outbox);
  END IF;
  EXECUTE format('SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT 1', outbox)
  INTO first_waiting USING coalesce(resumed, -9223372036854775807);
  PERFORM outbox_home.outbox_set_bookmark('waiting'::text, of_outbox, current_basis, least(first_waiting, settled + 1)::numeric, false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_waiting_bookmark(regclass) IS
  'Private: moves the bookmark of a polled outbox past its published rows.';
