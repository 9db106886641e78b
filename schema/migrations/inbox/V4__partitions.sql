-- Pruning up to a fixed moment, which goes on where it was, and inboxes in partitions: one per day of the
-- ids, so that a day is removed by emptying a table and not by deleting rows.
--
-- Needs V1 to V3 and the rights of the table's owner. Everything is created in the first schema of the
-- search_path. What the functions do is written for operators in schema/README.md#the-inbox-by-day.

-- ---------------------------------------------------------------------------------------------------
-- Days of ids. PostgreSQL compares uuids byte by byte from the left. An id of version 7 begins with its
-- Unix milliseconds in 48 bits, so those of a day lie between the first possible one of that day and of
-- the next. An id of another version lies wherever its first bits put it, and always in the same place:
-- more isn't needed to recognise it.
-- ---------------------------------------------------------------------------------------------------

CREATE FUNCTION inbox_first_id(moment timestamptz) RETURNS uuid
LANGUAGE sql STABLE STRICT
AS $function$
  SELECT rpad(lpad(to_hex(floor(extract(epoch FROM moment) * 1000)::bigint), 12, '0'), 32, '0')::uuid
$function$;

CREATE FUNCTION inbox_id_time(id uuid) RETURNS timestamptz
LANGUAGE sql STABLE STRICT
AS $function$
  SELECT to_timestamp(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint / 1000.0)
$function$;

CREATE FUNCTION inbox_partitions(OUT partition regclass, OUT starts timestamptz, OUT ends timestamptz) RETURNS SETOF record
LANGUAGE sql STABLE
AS $function$
  SELECT inhrelid::regclass, inbox_id_time(bound[1]::uuid) AS lower_bound, inbox_id_time(bound[2]::uuid)
  FROM pg_inherits,
       LATERAL (SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE oid = inhrelid) AS bounds (text),
       LATERAL (SELECT regexp_match(bounds.text, '^FOR VALUES FROM \(''(.+)''\) TO \(''(.+)''\)$')) AS match (bound)
  WHERE inhparent = 'inbox'::regclass AND bounds.text IS NOT NULL -- as it is for a table that has just been dropped
  ORDER BY lower_bound
$function$;

-- ---------------------------------------------------------------------------------------------------
-- Pruning
-- ---------------------------------------------------------------------------------------------------

-- From "after" on, because whoever begins at the oldest row each time steps over all that it has deleted
-- until vacuum comes.
CREATE FUNCTION inbox_delete_rows(
  part regclass, until timestamptz, after timestamptz, batch integer, OUT deleted integer, OUT reached timestamptz
)
LANGUAGE plpgsql VOLATILE
SET enable_seqscan = off
SET enable_bitmapscan = off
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

-- Empties the oldest partition that holds nothing but old messages. Only that table is locked, and those
-- who want it wait for a moment: nobody but a consumer of messages as old as it.
CREATE FUNCTION inbox_empty_partition(until timestamptz) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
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

-- A message can be set aside at one offset and applied at another. Its dead letter outlives every
-- retention of the source topic, and a redrive would apply it again once the inbox has forgotten it.
CREATE FUNCTION inbox_unpark_applied(until timestamptz) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $function$
BEGIN
  IF EXISTS (SELECT FROM inbox_parked) THEN -- or all partitions of the inbox would be locked for nothing
    DELETE FROM inbox_parked AS parked WHERE until > (
      SELECT received_at FROM inbox WHERE inbox.consumer = parked.consumer AND inbox.message_id = parked.message_id);
  END IF;
END
$function$;

CREATE FUNCTION inbox_prune_until(
  until timestamptz, after timestamptz DEFAULT '-infinity', batch integer DEFAULT 10000,
  OUT deleted integer, OUT reached timestamptz
)
LANGUAGE plpgsql VOLATILE
AS $function$
DECLARE
  part regclass;
  is_default boolean;
BEGIN
  IF (until <= now() AND after IS NOT NULL) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('inbox_prune_until: expected a moment of the past, and one to begin at, found %s and %s.',
                       coalesce(until::text, 'NULL'), coalesce(after::text, 'NULL'));
  END IF;
  IF (batch >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('inbox_prune: expected a batch of at least 1 row, found %s.', coalesce(batch::text, 'NULL')),
      HINT = 'The batch is the largest number of rows of one call; leave it out for the default.';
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
      MESSAGE = 'inbox_prune: expected READ COMMITTED, because rows are looked for after the lock is there.',
      HINT = 'An inbox in partitions is pruned at the usual isolation level.';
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

CREATE OR REPLACE FUNCTION inbox_prune(keep interval, batch integer DEFAULT 10000) RETURNS integer
LANGUAGE plpgsql VOLATILE
AS $function$
DECLARE
  cutoff CONSTANT timestamptz := now() - keep;
BEGIN
  -- Not keep itself: '1 month -29 days' is positive and ends in the future from a February on.
  IF (cutoff <= now()) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('inbox_prune: expected a time to keep handled messages, found %s.', coalesce(keep::text, 'NULL')),
      HINT = 'For example inbox_prune(''30 days''): longer than the broker can redeliver.';
  END IF;
  RETURN (inbox_prune_until(cutoff, '-infinity', batch)).deleted;
END
$function$;

-- ---------------------------------------------------------------------------------------------------
-- Partitions
-- ---------------------------------------------------------------------------------------------------

-- A new table that is attached, and not CREATE TABLE … PARTITION OF: that would lock out all consumers.
CREATE FUNCTION inbox_create_partitions(
  days_ahead integer DEFAULT 7, first_day date DEFAULT (now() AT TIME ZONE 'UTC')::date
) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
SET timezone = 'UTC'
AS $function$
DECLARE
  home CONSTANT regnamespace := (SELECT relnamespace FROM pg_class WHERE oid = 'inbox'::regclass);
  day timestamptz;
  part text;
  made integer := 0;
BEGIN
  IF (SELECT relkind <> 'p' FROM pg_class WHERE oid = 'inbox'::regclass) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = 'inbox has no partitions: expected one that inbox_create_partitioned() has made.';
  END IF;
  IF (days_ahead BETWEEN 0 AND 366 AND isfinite(first_day)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of the inbox: expected 0 to 366 days ahead of a day, found %s days ahead of %s.',
                       coalesce(days_ahead::text, 'NULL'), coalesce(first_day::text, 'NULL'));
  END IF;
  -- Two calls at once would make the same partitions. Consumers wait neither for this lock nor behind it.
  LOCK TABLE ONLY inbox IN SHARE UPDATE EXCLUSIVE MODE;

  FOR day IN
    SELECT candidate FROM generate_series(first_day::timestamptz, first_day::timestamptz + make_interval(days => days_ahead), interval '1 day') AS candidate
    WHERE NOT EXISTS (SELECT FROM inbox_partitions() WHERE starts < candidate + interval '1 day' AND ends > candidate)
  LOOP
    part := format('%s.%I', home, to_char(day, '"inbox_p"YYYYMMDD'));
    BEGIN
      EXECUTE format('CREATE TABLE %s (LIKE inbox INCLUDING CONSTRAINTS INCLUDING DEFAULTS)', part);
      EXECUTE format('ALTER TABLE %s OWNER TO %s', part, (SELECT relowner::regrole FROM pg_class WHERE oid = 'inbox'::regclass));
      EXECUTE format('ALTER TABLE inbox ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)',
                     part, inbox_first_id(day), inbox_first_id(day + interval '1 day'));
      made := made + 1;
    EXCEPTION
      WHEN check_violation THEN
        RAISE NOTICE 'No partition for %: inbox_default holds messages of that day, and keeps them.', day::date;
      WHEN lock_not_available THEN
        RAISE WARNING 'No partition for % yet: inbox_default is in use.', day::date;
    END;
  END LOOP;
  RETURN made;
END
$function$;

-- The table that is there becomes the default partition: no row is moved.
CREATE FUNCTION inbox_create_partitioned(days_ahead integer DEFAULT 7) RETURNS regclass
LANGUAGE plpgsql VOLATILE
AS $function$
DECLARE
  old CONSTANT regclass := 'inbox'::regclass;
  home CONSTANT regnamespace := (SELECT relnamespace FROM pg_class WHERE oid = old);
  grants text;
BEGIN
  IF (SELECT relkind <> 'p' FROM pg_class WHERE oid = old) THEN
    LOCK TABLE inbox IN ACCESS EXCLUSIVE MODE;
    ALTER INDEX inbox_pkey RENAME TO inbox_default_pkey;
    ALTER INDEX inbox_received_at RENAME TO inbox_default_received_at;
    ALTER TABLE inbox RENAME TO inbox_default;
    EXECUTE format('CREATE TABLE %s.inbox (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING COMMENTS, CONSTRAINT inbox_pkey PRIMARY KEY (consumer, message_id)) PARTITION BY RANGE (message_id)', home, old);
    EXECUTE format('CREATE INDEX inbox_received_at ON %s.inbox (received_at)', home);
    EXECUTE format('COMMENT ON TABLE %s.inbox IS %L', home,
      'Messages that a consumer has handled, by days of their ids. Insert with ON CONFLICT DO NOTHING first; no row inserted means a repeat. inbox_create_partitions has to run each day.');
    EXECUTE format('ALTER TABLE %s.inbox OWNER TO %s', home, (SELECT relowner::regrole FROM pg_class WHERE oid = old));
    FOR grants IN
      SELECT format('GRANT %s ON %s.inbox TO %s%s', privilege_type, home,
                    CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
      FROM pg_class, aclexplode(relacl) WHERE oid = old AND grantee <> relowner
    LOOP
      EXECUTE grants;
    END LOOP;
    EXECUTE format('ALTER TABLE %s.inbox ATTACH PARTITION %s DEFAULT', home, old);
  END IF;
  PERFORM inbox_create_partitions(days_ahead);
  RETURN 'inbox'::regclass;
END
$function$;

-- One attempt in one transaction. Never waits for long: all consumers wait behind a waiting lock.
CREATE FUNCTION inbox_drop_partition(candidate regclass) RETURNS text
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
AS $function$
DECLARE
  used boolean;
BEGIN
  EXECUTE format('SELECT EXISTS (SELECT FROM %s)', candidate) INTO used;
  IF used THEN
    RETURN 'it holds messages';
  END IF;
  -- Whoever has used the inbox for a second may go on for an hour.
  PERFORM FROM pg_locks LEFT JOIN pg_stat_activity AS activity USING (pid)
  WHERE locktype = 'relation' AND granted AND relation IN (SELECT 'inbox'::regclass UNION SELECT candidate UNION SELECT partition FROM inbox_partitions() WHERE starts IS NULL)
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND pid IS DISTINCT FROM pg_backend_pid()
    AND (xact_start < clock_timestamp() - interval '1 second') IS NOT FALSE;
  IF FOUND THEN
    RETURN 'a transaction that is older than a second uses the inbox';
  END IF;
  BEGIN
    LOCK TABLE ONLY inbox IN ACCESS EXCLUSIVE MODE;
    EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', candidate);
    EXECUTE format('SELECT EXISTS (SELECT FROM %s)', candidate) INTO used;
    IF NOT used THEN
      EXECUTE format('DROP TABLE %s', candidate);
    END IF;
    RETURN CASE WHEN used THEN 'it holds messages' END;
  EXCEPTION
    WHEN lock_not_available THEN
      RETURN 'other transactions use the inbox all the time';
  END;
END
$function$;

-- It commits after each step, which excludes SET clauses; hence the schema in its calls.
DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definition$

CREATE PROCEDURE inbox_drop_partitions(attempts integer DEFAULT 20)
LANGUAGE plpgsql
AS $procedure$
DECLARE
  empty CONSTANT regclass[] := ARRAY(SELECT partition FROM inbox_home.inbox_partitions() WHERE ends <= pg_catalog.now() - interval '24 hours');
  names CONSTANT text[] := empty;
  attempts_left integer := attempts;
  kept_because text;
BEGIN
  FOR nr IN 1 .. pg_catalog.cardinality(empty) LOOP
    LOOP
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
      kept_because := inbox_home.inbox_drop_partition(empty[nr]);
      COMMIT;
      EXIT WHEN kept_because IS NULL OR kept_because = 'it holds messages';
      attempts_left := attempts_left - 1;
      EXIT WHEN attempts_left < 1;
      PERFORM pg_catalog.pg_sleep(0.5); -- holds no lock
    END LOOP;
    IF kept_because IS NULL THEN
      RAISE NOTICE 'Dropped partition %.', names[nr];
    ELSIF kept_because <> 'it holds messages' THEN
      RAISE WARNING 'Kept empty partition %: %.', names[nr], kept_because;
    END IF;
  END LOOP;
END
$procedure$;

$definition$, 'inbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

COMMENT ON FUNCTION inbox_first_id(timestamptz) IS 'The smallest id that a message of version 7 can have which was made at that moment.';
COMMENT ON FUNCTION inbox_id_time(uuid) IS 'When an id of version 7 was made.';
COMMENT ON FUNCTION inbox_partitions() IS
  'The partitions of the inbox: from starts (inclusive) to ends (exclusive), times of ids; both are NULL for the default partition.';
COMMENT ON FUNCTION inbox_prune_until(timestamptz, timestamptz, integer) IS
  'Deletes up to batch messages that were handled before until, oldest first and none from before after; of an inbox in partitions a whole one. Returns their number and where the next call may go on. Repeat while it deletes any.';
COMMENT ON FUNCTION inbox_prune(interval, integer) IS
  'Deletes up to batch messages that were handled more than keep ago, oldest first, and returns their number; of an inbox in partitions a whole one. The clock is the database''s. Repeat while it returns more than 0.';
COMMENT ON FUNCTION inbox_create_partitions(integer, date) IS
  'Makes the partitions that are missing from first_day (today) to days_ahead days later, by days in UTC, and returns their number. Run it each day.';
COMMENT ON FUNCTION inbox_create_partitioned(integer) IS
  'Turns the inbox into one with a partition for each day of ids of version 7; what is in it stays where it is, in the default partition.';
COMMENT ON PROCEDURE inbox_drop_partitions(integer) IS
  'Drops the empty partitions of days that have ended. Run it each day, outside a transaction: CALL inbox_drop_partitions().';
COMMENT ON FUNCTION inbox_delete_rows(regclass, timestamptz, timestamptz, integer) IS 'Part of inbox_prune.';
COMMENT ON FUNCTION inbox_empty_partition(timestamptz) IS 'Part of inbox_prune.';
COMMENT ON FUNCTION inbox_unpark_applied(timestamptz) IS 'Part of inbox_prune.';
COMMENT ON FUNCTION inbox_drop_partition(regclass) IS 'Part of inbox_drop_partitions.';

-- What is called by inbox_prune runs with the rights of its caller and can do no more than they can.
DO $block$
DECLARE
  part text;
BEGIN
  FOREACH part IN ARRAY ARRAY[
    'inbox_first_id(timestamptz)', 'inbox_id_time(uuid)', 'inbox_partitions()',
    'inbox_delete_rows(regclass, timestamptz, timestamptz, integer)', 'inbox_empty_partition(timestamptz)',
    'inbox_unpark_applied(timestamptz)', 'inbox_prune_until(timestamptz, timestamptz, integer)', 'inbox_prune(interval, integer)',
    'inbox_create_partitions(integer, date)', 'inbox_create_partitioned(integer)', 'inbox_drop_partition(regclass)']
  LOOP
    EXECUTE pg_catalog.format(
      'ALTER FUNCTION %s SET search_path = pg_catalog, %I, pg_temp', part, pg_catalog.current_schema());
  END LOOP;
END
$block$;

REVOKE ALL ON ROUTINE
  inbox_prune(interval, integer),
  inbox_create_partitions(integer, date),
  inbox_create_partitioned(integer),
  inbox_drop_partition(regclass),
  inbox_drop_partitions(integer)
FROM PUBLIC;
