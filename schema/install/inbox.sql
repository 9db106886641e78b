-- Installs the latest inbox in the first schema of the search_path, or changes nothing. To upgrade an existing
-- installation, or with Flyway or Liquibase, use migrations/inbox instead.
--
-- scripts/migration assembles this file from schema/src. Do not edit it.

DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
-- Drops the functions inbox_installed_version and inbox_installed_objects if an earlier installation has left them behind.
-- The uninstall script of release 0.6.0 and earlier does not know these functions, so it does not remove them. The block
-- drops the functions only if the body of inbox_installed_version contains the text "SELECT 8 -- of Outbox Connect". That
-- text shows that an inbox migration created the function, so a user's function of the same name is never dropped.
DO $block$
BEGIN
  IF EXISTS (
    SELECT FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace ON pg_namespace.oid = pronamespace
    WHERE nspname = pg_catalog.current_schema() AND proname = 'inbox_installed_version' AND prosrc ~ 'SELECT 8 -- of Outbox Connect')
  THEN
    DROP FUNCTION inbox_installed_version(), inbox_installed_objects();
  END IF;
END
$block$;

-- Holds one row for each message (event) that a consumer has applied. The consumer inserts the row in the transaction that
-- applies the message, so a conflict on the primary key shows that the message is a duplicate.
--
-- Records with different keys or event types can share an event ID, for example if Kafka Streams has derived them from one
-- event. The first of them gets the row of that ID, and key_hash and type_hash tell it from the others. Each of the others
-- gets a row under its "own ID", which is derived from the event ID, the key and the type.
CREATE TABLE inbox (
  consumer    text        NOT NULL,
  message_id  uuid        NOT NULL,
  received_at timestamptz NOT NULL DEFAULT now(),
  key_hash    bigint,
  type_hash   bigint,

  CONSTRAINT inbox_pkey PRIMARY KEY (consumer, message_id),
  CONSTRAINT inbox_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]')
-- Vacuum must not truncate the empty pages at the end of the table. Truncation takes an exclusive lock. A standby has to
-- take the same lock when it replays the WAL, and cancels the queries that block that lock.
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

-- Lets pruning, the job that deletes the inbox's expired rows, find those rows by their age. This is a B-tree index,
-- although a BRIN index would be cheaper. New rows reuse the pages that pruning has freed, so the rows are not stored in
-- order of time. A search with BRIN would then have to read the whole table.
CREATE INDEX inbox_received_at ON inbox (received_at);

COMMENT ON TABLE inbox IS
  'The messages that each consumer has applied. A second insert of the same key reveals a duplicate.';
COMMENT ON COLUMN inbox.consumer IS 'The name of the consumer, unique within this database.';
COMMENT ON COLUMN inbox.message_id IS 'The event ID, from the header eventId or id.';
COMMENT ON COLUMN inbox.received_at IS
  'When the transaction began. Keep rows for longer than Kafka can redeliver their records.';
COMMENT ON COLUMN inbox.key_hash IS 'A hash of the record key. NULL matches every key.';
COMMENT ON COLUMN inbox.type_hash IS 'A hash of the event type. NULL matches every type.';

-- Holds, for each consumer and Kafka partition, the offsets of the last batch of records that the Java class InboxConsumer
-- started to process. InboxConsumer updates the row twice per batch: it advances started_to when it starts the batch, and
-- finished_to when it finishes the batch. After a crash, the records between finished_to and started_to are therefore those
-- that were in flight.
--
-- Each start of a consumer begins a new "run". The column "run" identifies the run that started the batch.
CREATE TABLE inbox_progress (
  consumer    text        NOT NULL,
  topic       text        NOT NULL,
  partition   integer     NOT NULL,
  finished_to bigint      NOT NULL,
  started_to  bigint      NOT NULL,
  run         uuid        NOT NULL,
  started_at  timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT inbox_progress_pkey PRIMARY KEY (consumer, topic, partition),
  CONSTRAINT inbox_progress_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_progress_finished_is_started CHECK (finished_to <= started_to)
) WITH (
  fillfactor = 50, -- leaves room for HOT updates, because each row is updated twice per batch
  vacuum_truncate = off, toast.vacuum_truncate = off);

COMMENT ON TABLE inbox_progress IS
  'The last batch that InboxConsumer started in each partition. While finished_to is below started_to, the batch is in flight or the process crashed during it.';
COMMENT ON COLUMN inbox_progress.finished_to IS 'The first offset that is not known to be processed.';
COMMENT ON COLUMN inbox_progress.started_to IS 'The first offset that was not started.';
COMMENT ON COLUMN inbox_progress.run IS 'The consumer run that last wrote the row. No other run may finish the batch.';

-- Counts the attempts to apply a Kafka record. When a batch fails, InboxConsumer retries its records one at a time, and
-- keeps a row here for each record that it is retrying. A record's first attempt may be counted only after it has failed.
-- Every further attempt is counted when it starts, so the count includes an attempt that crashes the process. The column
-- error is NULL while the last attempt is running, and stays NULL after such a crash.
CREATE TABLE inbox_attempt (
  consumer      text        NOT NULL,
  topic         text        NOT NULL,
  partition     integer     NOT NULL,
  record_offset bigint      NOT NULL,
  attempts      integer     NOT NULL,
  error         text,
  last_at       timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT inbox_attempt_pkey PRIMARY KEY (consumer, topic, partition, record_offset),
  CONSTRAINT inbox_attempt_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_attempt_at_least_one CHECK (attempts >= 1)
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

COMMENT ON TABLE inbox_attempt IS
  'Records that are retried individually because their batch failed. A row is deleted when its record is applied or dead-lettered.';
COMMENT ON COLUMN inbox_attempt.attempts IS 'Attempts that were started.';
COMMENT ON COLUMN inbox_attempt.error IS
  'The exception type and SQLSTATE of the last attempt. NULL while it runs, or if the process crashed during it.';

-- Holds one row for each dead letter, which is a Kafka record that a consumer could not apply. The record itself is in the
-- consumer's dead-letter topic. A redrive makes the consumer process the record again, and deletes the row if that
-- succeeds.
--
-- - message_key is the key of the Kafka record. If the consumer is configured to keep the order of each key, later records
--   with the same key become dead letters too, with the reason "waits".
-- - message_id is the record's event ID, or NULL if that ID is missing or is not a UUID. With the reason "reused_id", it is
--   derived from the event ID, the key and the event type.
-- - key_hash stands in for message_key in the index inbox_parked_key, because a long key would not fit in an index entry.
-- - retry requests a redrive. An operator sets the column to "requested". The consumer sets it to "running" before its
--   attempt, and to NULL afterwards.
-- - own_id, record_key_hash and record_type_hash let pruning tell whether a row of the inbox is of this record, or of another
--   one with its event ID.
CREATE TABLE inbox_parked (
  consumer      text        NOT NULL,
  topic         text        NOT NULL,
  partition     integer     NOT NULL,
  record_offset bigint      NOT NULL,
  message_key   text,
  message_id    uuid,
  reason        text        NOT NULL,
  error         text,
  attempts      integer     NOT NULL,
  parked_at     timestamptz NOT NULL DEFAULT now(),
  key_hash      bigint      GENERATED ALWAYS AS (hashtextextended(message_key, 0)) STORED,
  retry         text,
  own_id        uuid,
  record_key_hash  bigint,
  record_type_hash bigint,

  CONSTRAINT inbox_parked_pkey PRIMARY KEY (consumer, topic, partition, record_offset),
  CONSTRAINT inbox_parked_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_parked_reason CHECK (reason IN ('failed', 'process_ended', 'unreadable', 'waits', 'reused_id')),
  CONSTRAINT inbox_parked_attempts CHECK (attempts >= 0)
);

-- This index finds the first dead letter of a record key at once, however many later records of that key wait behind it.
-- The index is partial, so that only queries with a condition on key_hash can use it. If it were not partial, a planner
-- without statistics could choose it for a query that should use the primary key.
CREATE INDEX inbox_parked_key ON inbox_parked (key_hash, consumer, topic, partition, record_offset)
  WHERE key_hash IS NOT NULL;

CREATE INDEX inbox_parked_retry ON inbox_parked (consumer, retry) WHERE retry IS NOT NULL;

COMMENT ON TABLE inbox_parked IS
  'Dead letters that have not been applied yet. A redrive applies the record and deletes its row. Deleting a row discards the record.';
COMMENT ON COLUMN inbox_parked.message_key IS
  'The record key, if it is text. Later records of the key wait if the consumer is configured to keep their order.';
COMMENT ON COLUMN inbox_parked.message_id IS 'Its id, if it has a valid one.';
COMMENT ON COLUMN inbox_parked.reason IS
  'failed (every attempt failed), process_ended (the process crashed during the last attempt), unreadable (no valid ID, or not text), waits (an earlier record of its key is a dead letter) or reused_id (a record with another key or event type has the same event ID).';
COMMENT ON COLUMN inbox_parked.error IS
  'Why the last attempt failed, or what is unreadable. It contains no record data.';
COMMENT ON COLUMN inbox_parked.key_hash IS 'A hash of the key for the index, whose entries have a size limit.';
COMMENT ON COLUMN inbox_parked.retry IS
  'Set it to requested, and the running consumer redrives the record once. It sets running before the attempt, and NULL afterwards.';
COMMENT ON COLUMN inbox_parked.own_id IS 'The ID that the record gets in the inbox if another record has its message_id.';
COMMENT ON COLUMN inbox_parked.record_key_hash IS 'The key_hash that the record gets in the inbox.';
COMMENT ON COLUMN inbox_parked.record_type_hash IS 'The type_hash that the record gets in the inbox.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Inserts a row with hashes for each of the distinct message IDs, and returns the IDs that it has not inserted. It refuses an
-- ID if the inbox has a row under that ID, or under the record's own ID at the same index of own_ids. The caller then
-- compares the hashes of the existing row; see the table inbox. The own ID is NULL for a record that has none.
--
-- inbox_record explains the durable commit, the two inserts, their order, and the missing search_path. Sequential scans are
-- off, because a session could otherwise keep the plan that it has made while the table was small. The plans are
-- generic, because PostgreSQL would plan each call with a short array again.
CREATE FUNCTION inbox_claim(consumer text, message_ids uuid[], own_ids uuid[], key_hashes bigint[], type_hashes bigint[])
RETURNS uuid[]
LANGUAGE plpgsql VOLATILE
SET enable_seqscan = off
SET jit = off
SET plan_cache_mode = force_generic_plan
AS $function$
#variable_conflict use_column
DECLARE
  taken uuid[]; -- the own IDs that have a row
BEGIN
  IF pg_catalog.current_setting('synchronous_commit') = 'off' THEN
    PERFORM pg_catalog.set_config('synchronous_commit', 'on', true);
  END IF;
  IF pg_catalog.current_setting('transaction_isolation') = 'serializable' THEN
    -- A query would conflict with the inserts of all other consumers, so insert the own IDs, and roll that back.
    BEGIN
      WITH inserted AS (
        INSERT INTO inbox (consumer, message_id)
        SELECT inbox_claim.consumer, id FROM pg_catalog.unnest(own_ids) AS id WHERE id IS NOT NULL ORDER BY id
        ON CONFLICT (consumer, message_id) DO NOTHING RETURNING message_id)
      SELECT ARRAY(SELECT pg_catalog.unnest(own_ids) EXCEPT SELECT message_id FROM inserted) INTO taken;
      RAISE SQLSTATE 'OBUND';
    EXCEPTION WHEN SQLSTATE 'OBUND' THEN
      NULL;
    END;
  ELSIF pg_catalog.pg_partition_root('inbox'::regclass) IS NOT NULL THEN
    taken := ARRAY(SELECT message_id FROM inbox_hashes('inbox', inbox_claim.consumer, own_ids));
  ELSE
    -- One new record needs only one statement. A duplicate continues below.
    IF pg_catalog.cardinality(message_ids) = 1 THEN
      INSERT INTO inbox (consumer, message_id, key_hash, type_hash)
      SELECT inbox_claim.consumer, message_ids[1], key_hashes[1], type_hashes[1]
      WHERE NOT EXISTS (SELECT FROM inbox WHERE consumer = inbox_claim.consumer AND message_id = own_ids[1])
      ON CONFLICT (consumer, message_id) DO NOTHING;
      IF FOUND THEN
        RETURN '{}';
      END IF;
    END IF;
    taken := ARRAY(SELECT id FROM pg_catalog.unnest(own_ids) AS wanted (id) WHERE EXISTS (
      SELECT FROM inbox WHERE consumer = inbox_claim.consumer AND message_id = wanted.id OFFSET 0));
  END IF;

  -- This inserts nothing, but fails if the table lacks its key.
  INSERT INTO inbox (consumer, message_id) SELECT NULL, NULL WHERE false ON CONFLICT (consumer, message_id) DO NOTHING;
  -- A record whose own ID is taken inserts that ID. The insert fails, which writes the WAL that makes the commit wait.
  BEGIN
    INSERT INTO inbox (consumer, message_id, key_hash, type_hash)
    SELECT inbox_claim.consumer, CASE WHEN own = ANY (taken) THEN own ELSE id END, of_key, of_type
    FROM unnest(message_ids, own_ids, key_hashes, type_hashes) AS given (id, own, of_key, of_type) ORDER BY 2;
    RETURN '{}';
  EXCEPTION WHEN unique_violation THEN
    WITH inserted AS (
      INSERT INTO inbox (consumer, message_id, key_hash, type_hash)
      SELECT inbox_claim.consumer, CASE WHEN own = ANY (taken) THEN own ELSE id END, of_key, of_type
      FROM unnest(message_ids, own_ids, key_hashes, type_hashes) AS given (id, own, of_key, of_type) ORDER BY 2
      ON CONFLICT (consumer, message_id) DO NOTHING RETURNING message_id)
    SELECT ARRAY(SELECT pg_catalog.unnest(message_ids) EXCEPT SELECT message_id FROM inserted) INTO taken;
    RETURN taken;
  END;
END
$function$;

COMMENT ON FUNCTION inbox_claim(text, uuid[], uuid[], bigint[], bigint[]) IS
  'Private: Records messages with the hashes of their keys and types, and returns the IDs that it has not inserted.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Calls inbox_claim for the inbox of this function's schema, as inbox_record_local calls inbox_record.
CREATE FUNCTION inbox_claim_local(consumer text, message_ids uuid[], own_ids uuid[], key_hashes bigint[], type_hashes bigint[])
RETURNS uuid[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  RETURN inbox_claim(consumer, message_ids, own_ids, key_hashes, type_hashes);
END
$function$;

COMMENT ON FUNCTION inbox_claim_local(text, uuid[], uuid[], bigint[], bigint[]) IS
  'Private: Like inbox_claim, but always uses the inbox in the schema of this function.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Converts the inbox to a table with daily partitions, and creates the partitions for today and the next days_ahead days.
-- An operator calls it. The partition key is message_id, which works because a UUIDv7 begins with a timestamp. The existing
-- table becomes the default partition, so no row is moved. The new parent table gets the owner and the privileges of the
-- existing table.
CREATE FUNCTION inbox_create_partitioned(days_ahead integer DEFAULT 7) RETURNS regclass
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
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
      'The messages that each consumer has applied, partitioned by the day of their IDs. Run inbox_create_partitions daily.');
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

COMMENT ON FUNCTION inbox_create_partitioned(integer) IS
  'Partitions the inbox by the day of its UUIDv7 message IDs. The existing table becomes the partition inbox_default. Owner and privileges stay, and the call can be repeated.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates the missing daily partitions of the inbox, and returns their number. inbox_create_partitioned calls it, and a
-- scheduled job should call it daily.
--
-- The function first locks the inbox in SHARE UPDATE EXCLUSIVE mode, so that two concurrent calls do not try to create the
-- same partitions. That mode does not conflict with the locks of consumers, so they are not blocked while the function
-- holds the lock or waits for it.
--
-- It creates each partition as a separate table, and then attaches it. It does not use CREATE TABLE ... PARTITION OF, which
-- would lock out all consumers.
--
-- Roles that can read the inbox also get SELECT on the partition, because pg_dump reads each partition directly. This grant
-- is omitted if the inbox has row-level security, because a direct read of the partition would bypass the inbox's policies.
--
-- Attaching a partition locks and scans the default partition, inbox_default. If that lock is not granted within 100 ms,
-- the function logs a warning and leaves the day to a later call. If inbox_default already holds messages of the day, the
-- function logs a notice and creates no partition for that day.
CREATE FUNCTION inbox_create_partitions(
  days_ahead integer DEFAULT 7, first_day date DEFAULT (now() AT TIME ZONE 'UTC')::date
) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
SET timezone = 'UTC'
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  home CONSTANT regnamespace := (SELECT relnamespace FROM pg_class WHERE oid = 'inbox'::regclass);
  day timestamptz;
  part text;
  reader regrole;
  made integer := 0;
BEGIN
  IF (SELECT relkind <> 'p' FROM pg_class WHERE oid = 'inbox'::regclass) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = 'inbox has no partitions. Call inbox_create_partitioned() first.';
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
      EXECUTE format('CREATE TABLE %s (LIKE inbox INCLUDING CONSTRAINTS INCLUDING DEFAULTS) WITH (vacuum_truncate = off, toast.vacuum_truncate = off)', part);
      -- pg_dump reads each partition directly. That would bypass row-level security.
      FOR reader IN
        SELECT DISTINCT grantee FROM pg_class, aclexplode(relacl)
        WHERE oid = 'inbox'::regclass AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner) AND NOT relrowsecurity
      LOOP
        EXECUTE format('GRANT SELECT ON %s TO %s', part, reader);
      END LOOP;
      EXECUTE format('ALTER TABLE %s OWNER TO %s', part, (SELECT relowner::regrole FROM pg_class WHERE oid = 'inbox'::regclass));
      EXECUTE format('ALTER TABLE inbox ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)',
                     part, inbox_first_id(day), inbox_first_id(day + interval '1 day'));
      made := made + 1;
    EXCEPTION
      WHEN check_violation THEN
        RAISE NOTICE 'No partition for %: inbox_default already holds messages of that day, which stay there.', day::date;
      WHEN lock_not_available THEN
        RAISE WARNING 'No partition for % yet: inbox_default is in use.', day::date;
    END;
  END LOOP;
  RETURN made;
END
$function$;

COMMENT ON FUNCTION inbox_create_partitions(integer, date) IS
  'Creates the missing daily (UTC) partitions from first_day to days_ahead days later, and returns their number. Each one locks and scans inbox_default; after waiting 100 ms for that lock, it logs a warning and leaves the day to a later call. Run it daily.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Drops the empty daily partitions of the inbox whose day ended at least 24 hours ago. A scheduled job should call it
-- daily. If other transactions are using the inbox, the procedure retries after half a second. It commits before it sleeps,
-- so it holds no lock meanwhile.
--
-- "attempts" limits the number of failed attempts, counted over all partitions together. Once that limit is reached, each
-- remaining partition is still tried once.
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

COMMENT ON PROCEDURE inbox_drop_partitions(integer) IS
  'Drops the empty partitions of past days. It locks the inbox briefly, with attempts half a second apart. It commits after each step, so CALL it outside a transaction block. Run it daily.';

-- Makes one attempt, in one transaction, to drop an empty partition for inbox_drop_partitions. It returns NULL if it has
-- dropped the partition, and otherwise the reason why it kept the partition.
--
-- Dropping needs an exclusive lock on the inbox. While the function waits for that lock, all consumers queue behind it. The
-- function keeps that delay short in two ways:
--
-- - It waits at most 100 ms for a lock.
-- - It does not request the lock at all if a transaction that is older than a second is using the inbox. That transaction
--   may run for much longer, so the request would probably only delay the consumers.
CREATE FUNCTION inbox_drop_partition(candidate regclass) RETURNS text
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
SET search_path = pg_catalog, inbox_home, pg_temp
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
      RETURN 'other transactions are using the inbox continuously';
  END;
END
$function$;

COMMENT ON FUNCTION inbox_drop_partition(regclass) IS 'Part of inbox_drop_partitions.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the lower bound of all UUIDv7 values with the given timestamp: the milliseconds since 1970 in the first 48 bits,
-- followed by zeros. inbox_create_partitions uses it for the bounds of the daily partitions.
CREATE FUNCTION inbox_first_id(moment timestamptz) RETURNS uuid
LANGUAGE sql STABLE STRICT
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
  SELECT rpad(lpad(to_hex(floor(extract(epoch FROM moment) * 1000)::bigint), 12, '0'), 32, '0')::uuid
$function$;

COMMENT ON FUNCTION inbox_first_id(timestamp with time zone) IS 'Returns the smallest UUIDv7 with this timestamp.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records one Kafka record in the inbox, and returns whether the consumer must apply it. It is for consumers without the Java
-- client, and derives the same hashes and the same own ID as that client's class InboxEntry; see the table inbox.
CREATE FUNCTION inbox_first_record(consumer text, event_id uuid, record_key text, event_type text, replay_for text)
RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  low_62_bits CONSTANT bigint := 4611686018427387903;
  key_text CONSTANT text := coalesce(encode(convert_to(record_key, 'UTF8'), 'hex'), 'none');
  of_key CONSTANT bigint := ('x' || right(md5(key_text), 16))::bit(64)::bigint & low_62_bits;
  of_type CONSTANT bigint := ('x' || right(md5(convert_to(event_type, 'UTF8')), 16))::bit(64)::bigint & low_62_bits;
  digest CONSTANT text := md5(
    convert_to('reused ' || event_id, 'UTF8') || decode('00', 'hex') || convert_to(concat_ws(' ', key_text, event_type), 'UTF8'));
  -- A name-based UUID of version 3, which begins with the timestamp of the event ID.
  own_id CONSTANT uuid := left(event_id::text, 13) || '3' || substr(digest, 14, 3)
    || to_hex(8 | (('x' || substr(digest, 17, 1))::bit(4)::integer & 3)) || substr(digest, 18);
BEGIN
  IF replay_for <> consumer THEN
    RETURN false;
  ELSIF inbox_claim(consumer, ARRAY[event_id], ARRAY[own_id], ARRAY[of_key], ARRAY[of_type]) = '{}' THEN
    RETURN true;
  END IF;
  IF EXISTS (
    SELECT FROM inbox_hashes('inbox', consumer, ARRAY[event_id])
    WHERE key_hash >= 0 AND key_hash <> of_key OR type_hash <> of_type)
  THEN
    RETURN inbox_first_time(consumer, own_id);
  END IF;
  RETURN false;
END
$function$;

COMMENT ON FUNCTION inbox_first_record(text, uuid, text, text, text) IS
  'Records that the consumer applies this Kafka record, given its key and its headers eventId, eventType and outboxReplayFor. Returns false for a duplicate, and for a replay for another consumer. Records that share an event ID are duplicates only if they have the same key and type. Call it in the transaction that applies the record.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records one message ID in the inbox, and returns true if the ID is new for this consumer, or false for a duplicate. A
-- consumer calls it in the transaction that applies the message. inbox_record returns the IDs that were already recorded,
-- so an empty result means that the ID is new.
CREATE FUNCTION inbox_first_time(consumer text, message_id uuid) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  RETURN (SELECT count(*) = 0 FROM inbox_record(consumer, ARRAY[message_id]));
END
$function$;

COMMENT ON FUNCTION inbox_first_time(text, uuid) IS
  'Records that the consumer applies this message. Returns true the first time, and false for a duplicate. Call it in the transaction that applies the message.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the hashes of a consumer's rows with these IDs. Each call is planned with the range of its IDs. A cached plan would
-- lock the old partitions, which pruning must truncate, or could be one that was made while the table was small.
CREATE FUNCTION inbox_hashes(inbox regclass, consumer text, message_ids uuid[])
RETURNS TABLE (message_id uuid, key_hash bigint, type_hash bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
SET plan_cache_mode = force_custom_plan
AS $function$
BEGIN
  RETURN QUERY EXECUTE format($query$
    SELECT found.* FROM unnest($2) AS wanted, LATERAL (
      SELECT message_id, key_hash, type_hash FROM %s
      WHERE consumer = $1 AND message_id = wanted AND message_id BETWEEN $3 AND $4 OFFSET 0) AS found $query$, inbox)
  USING consumer, message_ids,
    (SELECT id FROM unnest(message_ids) AS id ORDER BY id LIMIT 1),
    (SELECT id FROM unnest(message_ids) AS id ORDER BY id DESC NULLS LAST LIMIT 1);
END
$function$;

COMMENT ON FUNCTION inbox_hashes(regclass, text, uuid[]) IS 'Private: Returns the hashes of the inbox rows with these IDs.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the timestamp of a UUIDv7, whose first 48 bits are the milliseconds since 1970. inbox_partitions uses it to
-- convert the bounds of a partition to times.
CREATE FUNCTION inbox_id_time(id uuid) RETURNS timestamptz
LANGUAGE sql STABLE STRICT
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
  SELECT to_timestamp(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint / 1000.0)
$function$;

COMMENT ON FUNCTION inbox_id_time(uuid) IS 'Returns the timestamp of a UUIDv7.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the tables and routines that the inbox migrations have created, for the code that manages their privileges.
-- scripts/migration generates the list. The list is kept in a function instead of a table, because tests truncate tables,
-- and a dump can omit the rows of a table.
--
-- In the list, the signature is the argument types of a routine, or the columns of a table or view. The result columns
-- "relation" and "routine" refer to the installed object with that name and signature. Both are NULL if there is no such
-- object.
CREATE FUNCTION inbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('table', 'inbox', 'consumer, message_id, received_at, key_hash, type_hash'),
    ('table', 'inbox_attempt', 'consumer, topic, partition, record_offset, attempts, error, last_at'),
    ('function', 'inbox_claim', 'text, uuid[], uuid[], bigint[], bigint[]'),
    ('function', 'inbox_claim_local', 'text, uuid[], uuid[], bigint[], bigint[]'),
    ('function', 'inbox_create_partitioned', 'integer'),
    ('function', 'inbox_create_partitions', 'integer, date'),
    ('function', 'inbox_delete_rows', 'regclass, timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_drop_partition', 'regclass'),
    ('procedure', 'inbox_drop_partitions', 'integer'),
    ('function', 'inbox_empty_partition', 'timestamp with time zone'),
    ('function', 'inbox_first_id', 'timestamp with time zone'),
    ('function', 'inbox_first_record', 'text, uuid, text, text, text'),
    ('function', 'inbox_first_time', 'text, uuid'),
    ('function', 'inbox_hashes', 'regclass, text, uuid[]'),
    ('function', 'inbox_id_time', 'uuid'),
    ('function', 'inbox_installed_objects', ''),
    ('function', 'inbox_installed_version', ''),
    ('table', 'inbox_parked', 'consumer, topic, partition, record_offset, message_key, message_id, reason, error, attempts, parked_at, key_hash, retry, own_id, record_key_hash, record_type_hash'),
    ('function', 'inbox_partitions', ''),
    ('table', 'inbox_progress', 'consumer, topic, partition, finished_to, started_to, run, started_at'),
    ('function', 'inbox_prune', 'interval, integer'),
    ('function', 'inbox_prune_until', 'timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_record', 'text, uuid[]'),
    ('function', 'inbox_record_local', 'text, uuid[]'),
    ('function', 'inbox_unpark_applied', 'timestamp with time zone')
  ), home AS (SELECT to_regnamespace($name$inbox_home$name$) AS schema)
  SELECT kind, name::name, CASE WHEN kind IN ('function', 'procedure') THEN signature END,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')
       AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = oid) @> string_to_array(signature, ', ')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND kind IN ('function', 'procedure')
       AND replace(replace(oidvectortypes(proargtypes), schema || '.', ''), '"', '') = signature)
  FROM listed, home
$function$;

COMMENT ON FUNCTION inbox_installed_objects() IS
  'Lists the tables and routines of the inbox, with the argument types of each routine. relation and routine are NULL if the object is missing.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the number of the last inbox migration that was applied to this schema. scripts/migration sets the number in the
-- body. A role that lacks the privilege to call this function reads the number from the function's source text in pg_proc.
-- The SELECT line must therefore keep its form, including the comment at its end.
--
-- The second comment in the body makes it possible to install the inbox again after an incomplete uninstall:
-- 1. The uninstall command of release 0.6.0 and earlier does not know this function, and leaves it behind.
-- 2. A later installation runs migration V8, which creates this function. V8 therefore has to drop the leftover first.
-- 3. V8 recognizes the leftover by searching its source for the SELECT line with the number 8.
-- 4. If the leftover comes from a migration after V8, its SELECT line has a higher number. The second comment quotes the
--    line with the number 8, so that V8 recognizes such a leftover too.
CREATE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 12 -- of Outbox Connect
  -- V8 removes a leftover of this function only if it has the text "SELECT 8 -- of Outbox Connect".
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the partitions of the inbox, oldest first, for the functions that create, prune and drop partitions. The bounds of
-- a partition are UUIDv7 message IDs, and "starts" and "ends" are the timestamps in those IDs. pg_get_expr returns NULL for
-- a partition that a concurrent transaction has just dropped, so the WHERE clause omits such a partition.
CREATE FUNCTION inbox_partitions(OUT partition regclass, OUT starts timestamptz, OUT ends timestamptz) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
  SELECT inhrelid::regclass, inbox_id_time(bound[1]::uuid) AS lower_bound, inbox_id_time(bound[2]::uuid)
  FROM pg_inherits,
       LATERAL (SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE oid = inhrelid) AS bounds (text),
       LATERAL (SELECT regexp_match(bounds.text, '^FOR VALUES FROM \(''(.+)''\) TO \(''(.+)''\)$')) AS match (bound)
  WHERE inhparent = 'inbox'::regclass AND bounds.text IS NOT NULL -- as it is for a table that has just been dropped
  ORDER BY lower_bound
$function$;

COMMENT ON FUNCTION inbox_partitions() IS
  'Lists the partitions of the inbox by the timestamps of their IDs. `starts` is inclusive and `ends` exclusive; both are NULL for the default partition.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes a batch of the inbox rows that are older than "keep", and returns their number. Housekeeping jobs call it.
-- inbox_prune_until does the work. That function also deletes a dead letter (a row of inbox_parked) if the same message has
-- been applied, for example from a duplicate record.
--
-- inbox_prune checks that the cutoff, now() - keep, is in the past. It would not be enough to check that "keep" itself is
-- positive. PostgreSQL treats the interval '1 month -29 days' as positive, because it compares intervals as if a month had
-- 30 days. Suppose that it is March 15, and that February had 28 days. Subtracting the interval goes back to February 15,
-- and then 29 days forward. The cutoff is March 16, which is in the future.
CREATE FUNCTION inbox_prune(keep interval, batch integer DEFAULT 10000) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  cutoff CONSTANT timestamptz := now() - keep;
BEGIN
  -- Not keep itself: '1 month -29 days' is positive and ends in the future from a February on.
  IF (cutoff <= now()) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('inbox_prune: expected a retention period for applied messages, found %s.', coalesce(keep::text, 'NULL')),
      HINT = 'For example inbox_prune(''30 days''): longer than the broker can redeliver.';
  END IF;
  RETURN (inbox_prune_until(cutoff, '-infinity', batch)).deleted;
END
$function$;

COMMENT ON FUNCTION inbox_prune(interval, integer) IS
  'Deletes up to `batch` messages that were applied more than `keep` ago, oldest first, or truncates one daily partition. Returns their number. Repeat until it returns 0. It also deletes the inbox_parked rows of applied messages, and waits if a redrive has locked one. It does not check Kafka''s retention.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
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
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records message IDs in the inbox for one consumer, and returns those that were already recorded, which are the
-- duplicates. The Java client and the function inbox_first_time call it in the transaction that applies the messages.
--
-- 1. It turns synchronous_commit on for this transaction if the setting is off. The caller commits a Kafka offset after
--    this transaction. If a crash of PostgreSQL then undid the transaction, Kafka would not redeliver the messages, and
--    their effects would be lost.
-- 2. It checks that the table has the unique key (consumer, message_id), and that the caller has the privilege to read the
--    key's columns. The check is an insert of no rows with ON CONFLICT, which fails if either is missing. Step 4 needs
--    both, but runs only for a batch with duplicates. Without the check, the problem would stay hidden until then.
-- 3. It tries a plain insert of all IDs. If that succeeds, there are no duplicates.
-- 4. If the plain insert violates a unique key, it inserts the IDs again with ON CONFLICT, and returns those that were not
--    inserted. ON CONFLICT names only the key (consumer, message_id), so a conflict on any other index raises an error.
--
-- The plain insert comes first because duplicates are rare, and ON CONFLICT makes every row more expensive: it searches the
-- index once more, takes a lock and writes a second WAL record. Both inserts are ordered by ID, because two batches that
-- overlap could deadlock if they inserted in different orders. The migration V5__record.sql gives the same reasons.
--
-- The order by ID has a second benefit. Version 7 UUIDs sort by age, and duplicates are older than the other messages. The
-- plain insert therefore reaches the duplicates first, and has done little work when it fails.
--
-- The function has no search_path of its own, so the name "inbox" refers to the same table as in the caller's own
-- statements. That is safe because the function runs with the caller's privileges: a caller gains no further access by
-- choosing a search_path.
CREATE FUNCTION inbox_record(consumer text, message_ids uuid[]) RETURNS SETOF uuid
LANGUAGE plpgsql VOLATILE
AS $function$
#variable_conflict use_column
BEGIN
  -- The caller commits a Kafka offset after this transaction.
  IF pg_catalog.current_setting('synchronous_commit') = 'off' THEN
    PERFORM pg_catalog.set_config('synchronous_commit', 'on', true);
  END IF;
  BEGIN
    -- Inserts nothing, but needs the key and the privilege to read it.
    INSERT INTO inbox (consumer, message_id) SELECT NULL, NULL WHERE false ON CONFLICT (consumer, message_id) DO NOTHING;
    -- V5 explains why a plain insert comes first, and why both are ordered.
    INSERT INTO inbox (consumer, message_id)
    SELECT inbox_record.consumer, id FROM pg_catalog.unnest(message_ids) AS id ORDER BY id;
  EXCEPTION
    WHEN invalid_column_reference THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_column_reference',
        MESSAGE = 'Table inbox cannot detect duplicates, because it has no unique key on (consumer, message_id).',
        HINT = 'Give it PRIMARY KEY (consumer, message_id), and drop any other key on message_id.';
    WHEN unique_violation THEN
      -- A conflict on any other index is an error, not a duplicate.
      RETURN QUERY
        WITH inserted AS (
          INSERT INTO inbox (consumer, message_id)
          SELECT inbox_record.consumer, id FROM pg_catalog.unnest(message_ids) AS id ORDER BY id
          ON CONFLICT (consumer, message_id) DO NOTHING RETURNING message_id)
        SELECT pg_catalog.unnest(message_ids) EXCEPT SELECT message_id FROM inserted;
  END;
END
$function$;

COMMENT ON FUNCTION inbox_record(text, uuid[]) IS
  'Records that the consumer applies these messages, and returns the IDs that were already recorded: skip those. Call it in the transaction that applies the others.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records message IDs in the inbox of this function's schema, and returns those that were already recorded. The function
-- inbox_record does the work, and looks for the table inbox on the search_path. This function therefore calls inbox_record
-- with a fixed search_path that includes the inbox's schema.
--
-- Consumers call inbox_record_local if the inbox is not on their own search_path. The Java client does so when it is
-- configured with a schema.
CREATE FUNCTION inbox_record_local(consumer text, message_ids uuid[]) RETURNS SETOF uuid
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  RETURN QUERY SELECT inbox_record(consumer, message_ids);
END
$function$;

COMMENT ON FUNCTION inbox_record_local(text, uuid[]) IS
  'Like inbox_record, but always uses the inbox in the schema of this function.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if one of our new routines would make calls of a user's routine with the same name ambiguous. PostgreSQL lets you
-- create two routines that differ only in optional arguments, but then rejects a call that matches both.
--
-- scripts/migration copies this block into the installation scripts and into each migration that adds objects. It fills in
-- new_names with the names of those objects, and replaces the placeholder "part" with "outbox" or "inbox".
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := ARRAY(SELECT name FROM inbox_installed_objects());
  ambiguous text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT string_agg(other.oid::regprocedure::text, ', ' ORDER BY other.proname) INTO ambiguous
  FROM inbox_home.inbox_installed_objects() AS object
  JOIN pg_proc AS ours ON ours.oid = object.routine
  JOIN pg_proc AS other ON (other.pronamespace, other.proname) = (ours.pronamespace, ours.proname) AND other.oid <> ours.oid,
  greatest(ours.pronargs - ours.pronargdefaults, other.pronargs - other.pronargdefaults) AS required
  WHERE object.name = ANY (new_names) AND required <= least(ours.pronargs, other.pronargs)
    AND ours.proargtypes[0 : required - 1] = other.proargtypes[0 : required - 1];
  IF ambiguous IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Calls of your %s would become ambiguous, because the inbox has a routine with the same name.', ambiguous),
      HINT = 'Rename yours, or choose another schema for a new installation, such as outbox_connect.';
  END IF;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Sets the owner and the privileges of new inbox objects. scripts/migration copies this block into the installation script
-- and into each migration that adds objects, and fills in new_names with the names of those objects.
--
-- 1. The block gives each new object the same owner as the table "inbox", and sets the object's privileges:
--    - PUBLIC may execute the routines in the array for_everyone. Every routine of the inbox runs with its caller's
--      privileges, so this grant gives no role access to data that the role could not access anyway.
--    - The objects in the array keeps_default_privileges keep the privileges with which they were created.
--    - On all other objects, PUBLIC loses its privileges.
-- 2. The block grants SELECT on each new table to the roles that have been granted SELECT on the table inbox_parked. Those
--    roles may be making backups, and pg_dump fails if it cannot read a table.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := ARRAY(SELECT name FROM inbox_installed_objects());
  for_everyone CONSTANT name[] := '{
    inbox_record, inbox_record_local, inbox_claim, inbox_claim_local, inbox_hashes, inbox_first_time, inbox_first_record,
    inbox_installed_version, inbox_installed_objects}';
  keeps_default_privileges CONSTANT name[] := '{
    inbox, inbox_progress, inbox_attempt, inbox_parked, inbox_first_id, inbox_id_time, inbox_partitions,
    inbox_prune_until, inbox_delete_rows, inbox_empty_partition, inbox_unpark_applied}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT relowner INTO STRICT owner FROM pg_class WHERE oid = $name$inbox_home.inbox$name$::regclass;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM inbox_home.inbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = ANY (for_everyone) THEN
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSIF object.name <> ALL (keeps_default_privileges) THEN
      EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object.identity);
    END IF;
    EXECUTE format('ALTER %s OWNER TO %s', object.identity, owner);
  END LOOP;

  -- Backups must keep working.
  FOR object IN
    SELECT DISTINCT added.relation, grantee::regrole FROM inbox_home.inbox_installed_objects() AS added, pg_class, aclexplode(relacl)
    WHERE added.name = ANY (new_names) AND added.kind = 'table'
      AND oid = $name$inbox_home.inbox_parked$name$::regclass AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
      AND 'inbox_parked' <> ALL (new_names)
  LOOP
    EXECUTE format('GRANT SELECT ON %s TO %s', object.relation, object.grantee);
  END LOOP;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails the installation unless the database's encoding is UTF8. The consumer queries the database with the key of every
-- Kafka record. With another encoding, that query would fail if the encoding could not represent the key.
DO $block$
BEGIN
  IF pg_catalog.getdatabaseencoding() <> 'UTF8' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = pg_catalog.format('Tables of the consumer: expected a database in UTF8, found %s.', pg_catalog.getdatabaseencoding()),
      HINT = 'Inbox alone needs only V1 and V2 of migrations/inbox, and V5 for lists. Run those files by hand.';
  END IF;
END
$block$;

-- Lets members of pg_monitor read the consumer, reason and time of each dead letter, but not its record key or event ID.
-- The block below also grants USAGE on the schema, without which the grant on the table would have no effect.
GRANT SELECT (consumer, reason, parked_at) ON inbox_parked TO pg_monitor;
DO $block$
BEGIN
  IF NOT pg_catalog.has_schema_privilege('pg_monitor', pg_catalog.current_schema(), 'USAGE') THEN
    EXECUTE pg_catalog.format('GRANT USAGE ON SCHEMA %I TO pg_monitor', pg_catalog.current_schema());
  END IF;
END
$block$;
$source$, 'inbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
