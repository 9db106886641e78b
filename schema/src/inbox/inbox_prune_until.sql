-- Deletes a batch of the inbox rows that were received before "until". inbox_prune and the Java client call it. It returns
-- the number of rows as "deleted", and the time up to which it has deleted as "reached". The caller repeats the call, and
-- passes the previous "reached" as "after". Such a series of calls is a "run".
--
-- The first call of a run, in which "after" is -infinity, begins with inbox_unpark_applied. That function deletes the dead
-- letters of the messages that were applied before "until". A dead letter is a message that a consumer could not apply, and
-- has set aside with a row in inbox_parked. The step runs only once for a run, because it reads all of inbox_parked.
--
-- How the function deletes the inbox rows depends on the table:
-- - If the inbox has no partitions, the function deletes individual rows.
-- - If the inbox has daily partitions, the function truncates one whole partition if it can.
-- - If it cannot truncate any partition, it deletes individual rows from an old daily partition or from the default
--   partition. The default partition holds the messages whose IDs fit into no daily partition.
--
-- A message's partition is chosen by the timestamp in its UUIDv7 ID, not by the time at which the message was received. A
-- message that arrives late is therefore stored in an old partition, which cannot be truncated until that message has
-- expired too.
CREATE FUNCTION inbox_prune_until(
  until timestamptz, after timestamptz DEFAULT '-infinity', batch integer DEFAULT 10000,
  OUT deleted integer, OUT reached timestamptz
)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  part regclass;
  is_default boolean;
BEGIN
  IF (until <= now() AND after IS NOT NULL) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('inbox_prune_until: expected a past timestamp for until and a timestamp for after, found %s and %s.',
                       coalesce(until::text, 'NULL'), coalesce(after::text, 'NULL'));
  END IF;
  IF (batch >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('inbox_prune: expected a batch of at least 1 row, found %s.', coalesce(batch::text, 'NULL')),
      HINT = 'The batch is the maximum number of rows per call. Omit it to use the default.';
  END IF;

  IF after = '-infinity' THEN -- once for a run: it reads all that is set aside
    PERFORM inbox_unpark_applied(until);
  END IF;

  IF (SELECT relkind <> 'p' FROM pg_class WHERE oid = 'inbox'::regclass) THEN
    SELECT * INTO deleted, reached FROM inbox_delete_rows('inbox', until, after, batch);
    RETURN;
  END IF;

  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'active_sql_transaction',
      MESSAGE = 'inbox_prune: expected READ COMMITTED, because it checks the rows after taking the lock.',
      HINT = 'Prune a partitioned inbox in a READ COMMITTED transaction.';
  END IF;
  reached := after;
  deleted := inbox_empty_partition(until);
  IF deleted = 0 THEN
    -- Row by row where that is the only way: days that a late message keeps, and what fits into no day.
    FOR part, is_default IN
      SELECT partition, starts IS NULL FROM inbox_partitions() WHERE starts IS NULL OR ends <= until - interval '24 hours'
    LOOP
      SELECT * INTO deleted, reached
      FROM inbox_delete_rows(part, until, CASE WHEN is_default THEN after ELSE '-infinity' END, batch);
      reached := CASE WHEN is_default THEN reached ELSE after END;
      EXIT WHEN deleted > 0;
    END LOOP;
  END IF;
END
$function$;

COMMENT ON FUNCTION inbox_prune_until(timestamp with time zone, timestamp with time zone, integer) IS
  'Like inbox_prune, for messages that were applied before `until`. Pass the previous `reached` as `after`, to skip the dead rows that earlier calls left. Repeat until `deleted` is 0.';

-- Deletes the dead letters (rows of inbox_parked) of the messages that were applied before "until". inbox_prune_until calls
-- it before it prunes the IDs of those messages.
--
-- A message can have a dead letter although it has been applied. Suppose that Kafka has two records of the same message.
-- The consumer dead-letters one record, and applies the other. The dead letter remains, even after both records have
-- expired from their topic. As long as the inbox holds the message's ID, a redrive skips the dead letter as a duplicate.
-- Once the ID is pruned, a redrive would apply the message a second time. The dead letter therefore has to be deleted
-- before the ID. A dead letter stays if the row of its ID may be that of a record with another key or event type.
--
-- The DELETE locks all partitions of the inbox, so it is skipped if there are no dead letters.
CREATE FUNCTION inbox_unpark_applied(until timestamptz) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM inbox_parked) THEN -- or all partitions of the inbox would be locked for nothing
    DELETE FROM inbox_parked AS parked
    WHERE until > (
        SELECT received_at FROM inbox
        WHERE inbox.consumer = parked.consumer AND inbox.message_id = parked.message_id
          AND (inbox.key_hash IS NULL
            OR inbox.key_hash = parked.record_key_hash AND (inbox.type_hash = parked.record_type_hash) IS NOT FALSE))
      OR until > (SELECT received_at FROM inbox WHERE inbox.consumer = parked.consumer AND inbox.message_id = parked.own_id);
  END IF;
END
$function$;

COMMENT ON FUNCTION inbox_unpark_applied(timestamp with time zone) IS 'Part of inbox_prune.';

-- Deletes up to "batch" of the rows that were received before "until" from the table or partition "part", oldest first. It
-- returns their number, and as "reached" the received_at of the newest deleted row. inbox_prune_until passes that time as
-- "after" for the next batch, except in a daily partition, for which it always passes -infinity. The scan starts at
-- "after", because a scan from the beginning would have to step over all deleted rows that VACUUM has not removed yet.
CREATE FUNCTION inbox_delete_rows(
  part regclass, until timestamptz, after timestamptz, batch integer, OUT deleted integer, OUT reached timestamptz
)
LANGUAGE plpgsql VOLATILE
SET enable_seqscan = off
SET enable_bitmapscan = off
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  EXECUTE format($delete$
    WITH gone AS (
      DELETE FROM ONLY %1$s AS inbox WHERE inbox.ctid = ANY (ARRAY(
        SELECT old.ctid FROM ONLY %1$s AS old
        WHERE old.received_at >= $1 AND old.received_at < $2
        ORDER BY old.received_at LIMIT $3
        FOR UPDATE SKIP LOCKED))
      RETURNING inbox.received_at)
    SELECT count(*), coalesce(max(received_at), $1) FROM gone $delete$, part)
  INTO deleted, reached USING after, until, batch;
END
$function$;

COMMENT ON FUNCTION inbox_delete_rows(regclass, timestamp with time zone, timestamp with time zone, integer) IS
  'Part of inbox_prune.';

-- Truncates the oldest non-empty daily partition whose messages were all received before "until". inbox_prune_until calls
-- this function. It returns the number of those messages, or 0 if it has truncated nothing.
--
-- The function takes an exclusive lock on the partition, but not on the rest of the inbox. The lock therefore delays only a
-- consumer that is processing a message whose ID belongs to that old partition, and the delay is brief.
CREATE FUNCTION inbox_empty_partition(until timestamptz) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  part regclass;
  held integer;
  young boolean;
BEGIN
  FOR part IN SELECT partition FROM inbox_partitions() WHERE ends <= until LOOP
    EXECUTE format('SELECT count(*) FILTER (WHERE old), bool_or(NOT old) FROM (
      (SELECT true AS old FROM %1$s WHERE received_at < $1 LIMIT 1) UNION ALL
      (SELECT false FROM %1$s WHERE received_at >= $1 LIMIT 1)) AS found', part)
    INTO held, young USING until;
    CONTINUE WHEN held = 0 OR young;
    BEGIN
      EXECUTE format('SELECT count(*) FROM %s', part) INTO held;
      EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', part);
      EXECUTE format('SELECT EXISTS (SELECT FROM %s WHERE received_at >= $1)', part) INTO young USING until;
      IF NOT young THEN
        EXECUTE format('TRUNCATE %s', part);
        RETURN held;
      END IF;
    EXCEPTION
      WHEN lock_not_available OR undefined_table THEN
        RAISE NOTICE 'Partition % is in use; a later run empties it.', part;
    END;
  END LOOP;
  RETURN 0;
END
$function$;

COMMENT ON FUNCTION inbox_empty_partition(timestamp with time zone) IS 'Part of inbox_prune.';
