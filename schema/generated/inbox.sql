-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE inbox (
  consumer text NOT NULL,
  message_id uuid NOT NULL,
  received_at timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT inbox_consumer_not_blank CHECK (((consumer COLLATE "C") ~ '[^[:space:]]'::text)),
  CONSTRAINT inbox_pkey PRIMARY KEY (consumer, message_id)
);
CREATE INDEX inbox_received_at ON public.inbox USING btree (received_at);
ALTER TABLE inbox OWNER TO postgres;
COMMENT ON TABLE inbox IS 'The messages that each consumer has applied. A second insert of the same key reveals a duplicate.';
COMMENT ON COLUMN inbox.consumer IS 'The name of the consumer, unique within this database.';
COMMENT ON COLUMN inbox.message_id IS 'The event ID, from the header eventId or id.';
COMMENT ON COLUMN inbox.received_at IS 'When the transaction began. Keep rows for longer than Kafka can redeliver their records.';

CREATE TABLE inbox_attempt (
  consumer text NOT NULL,
  topic text NOT NULL,
  partition integer NOT NULL,
  record_offset bigint NOT NULL,
  attempts integer NOT NULL,
  error text,
  last_at timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT inbox_attempt_at_least_one CHECK ((attempts >= 1)),
  CONSTRAINT inbox_attempt_consumer_not_blank CHECK (((consumer COLLATE "C") ~ '[^[:space:]]'::text)),
  CONSTRAINT inbox_attempt_pkey PRIMARY KEY (consumer, topic, partition, record_offset)
);
ALTER TABLE inbox_attempt OWNER TO postgres;
COMMENT ON TABLE inbox_attempt IS 'Records that are retried individually because their batch failed. A row is deleted when its record is applied or dead-lettered.';
COMMENT ON COLUMN inbox_attempt.attempts IS 'Attempts that were started.';
COMMENT ON COLUMN inbox_attempt.error IS 'The exception type and SQLSTATE of the last attempt. NULL while it runs, or if the process crashed during it.';

CREATE TABLE inbox_parked (
  consumer text NOT NULL,
  topic text NOT NULL,
  partition integer NOT NULL,
  record_offset bigint NOT NULL,
  message_key text,
  message_id uuid,
  reason text NOT NULL,
  error text,
  attempts integer NOT NULL,
  parked_at timestamp with time zone NOT NULL DEFAULT now(),
  key_hash bigint DEFAULT hashtextextended(message_key, (0)::bigint),
  retry text,
  CONSTRAINT inbox_parked_attempts CHECK ((attempts >= 0)),
  CONSTRAINT inbox_parked_consumer_not_blank CHECK (((consumer COLLATE "C") ~ '[^[:space:]]'::text)),
  CONSTRAINT inbox_parked_pkey PRIMARY KEY (consumer, topic, partition, record_offset),
  CONSTRAINT inbox_parked_reason CHECK ((reason = ANY (ARRAY['failed'::text, 'process_ended'::text, 'unreadable'::text, 'waits'::text])))
);
CREATE INDEX inbox_parked_key ON public.inbox_parked USING btree (key_hash, consumer, topic, partition, record_offset) WHERE (key_hash IS NOT NULL);
CREATE INDEX inbox_parked_retry ON public.inbox_parked USING btree (consumer, retry) WHERE (retry IS NOT NULL);
ALTER TABLE inbox_parked OWNER TO postgres;
COMMENT ON TABLE inbox_parked IS 'Dead letters that have not been applied yet. A redrive applies the record and deletes its row. Deleting a row discards the record.';
COMMENT ON COLUMN inbox_parked.message_key IS 'The record key, if it is text. Later records of the key wait if the consumer is configured to keep their order.';
COMMENT ON COLUMN inbox_parked.message_id IS 'Its id, if it has a valid one.';
COMMENT ON COLUMN inbox_parked.reason IS 'failed (every attempt failed), process_ended (the process crashed during the last attempt), unreadable (no valid ID, or not text) or waits (an earlier record of its key is a dead letter).';
COMMENT ON COLUMN inbox_parked.error IS 'Why the last attempt failed, or what is unreadable. It contains no record data.';
COMMENT ON COLUMN inbox_parked.key_hash IS 'A hash of the key for the index, whose entries have a size limit.';
COMMENT ON COLUMN inbox_parked.retry IS 'Set it to requested, and the running consumer redrives the record once. It sets running before the attempt, and NULL afterwards.';
GRANT SELECT (consumer) ON inbox_parked TO pg_monitor;
GRANT SELECT (parked_at) ON inbox_parked TO pg_monitor;
GRANT SELECT (reason) ON inbox_parked TO pg_monitor;

CREATE TABLE inbox_progress (
  consumer text NOT NULL,
  topic text NOT NULL,
  partition integer NOT NULL,
  finished_to bigint NOT NULL,
  started_to bigint NOT NULL,
  run uuid NOT NULL,
  started_at timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT inbox_progress_consumer_not_blank CHECK (((consumer COLLATE "C") ~ '[^[:space:]]'::text)),
  CONSTRAINT inbox_progress_finished_is_started CHECK ((finished_to <= started_to)),
  CONSTRAINT inbox_progress_pkey PRIMARY KEY (consumer, topic, partition)
) WITH (fillfactor=50);
ALTER TABLE inbox_progress OWNER TO postgres;
COMMENT ON TABLE inbox_progress IS 'The last batch that InboxConsumer started in each partition. While finished_to is below started_to, the batch is in flight or the process crashed during it.';
COMMENT ON COLUMN inbox_progress.finished_to IS 'The first offset that is not known to be processed.';
COMMENT ON COLUMN inbox_progress.started_to IS 'The first offset that was not started.';
COMMENT ON COLUMN inbox_progress.run IS 'The consumer run that last wrote the row. No other run may finish the batch.';

CREATE OR REPLACE FUNCTION public.inbox_create_partitioned(days_ahead integer DEFAULT 7)
 RETURNS regclass
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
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
ALTER ROUTINE inbox_create_partitioned(integer) OWNER TO postgres;
COMMENT ON ROUTINE inbox_create_partitioned(integer) IS 'Partitions the inbox by the day of its UUIDv7 message IDs. The existing table becomes the partition inbox_default. Owner and privileges stay, and the call can be repeated.';

CREATE OR REPLACE FUNCTION public.inbox_create_partitions(days_ahead integer DEFAULT 7, first_day date DEFAULT ((now() AT TIME ZONE 'UTC'::text))::date)
 RETURNS integer
 LANGUAGE plpgsql
 SET lock_timeout TO '100ms'
 SET "TimeZone" TO 'UTC'
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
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
      EXECUTE format('CREATE TABLE %s (LIKE inbox INCLUDING CONSTRAINTS INCLUDING DEFAULTS)', part);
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
ALTER ROUTINE inbox_create_partitions(integer,date) OWNER TO postgres;
COMMENT ON ROUTINE inbox_create_partitions(integer,date) IS 'Creates the missing daily (UTC) partitions from first_day to days_ahead days later, and returns their number. Each one locks and scans inbox_default; after waiting 100 ms for that lock, it logs a warning and leaves the day to a later call. Run it daily.';

CREATE OR REPLACE FUNCTION public.inbox_delete_rows(part regclass, until timestamp with time zone, after timestamp with time zone, batch integer, OUT deleted integer, OUT reached timestamp with time zone)
 RETURNS record
 LANGUAGE plpgsql
 SET enable_seqscan TO 'off'
 SET enable_bitmapscan TO 'off'
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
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
ALTER ROUTINE inbox_delete_rows(regclass,timestamp with time zone,timestamp with time zone,integer) OWNER TO postgres;
COMMENT ON ROUTINE inbox_delete_rows(regclass,timestamp with time zone,timestamp with time zone,integer) IS 'Part of inbox_prune.';
GRANT EXECUTE ON ROUTINE inbox_delete_rows(regclass,timestamp with time zone,timestamp with time zone,integer) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_drop_partition(candidate regclass)
 RETURNS text
 LANGUAGE plpgsql
 SET lock_timeout TO '100ms'
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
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
ALTER ROUTINE inbox_drop_partition(regclass) OWNER TO postgres;
COMMENT ON ROUTINE inbox_drop_partition(regclass) IS 'Part of inbox_drop_partitions.';

CREATE OR REPLACE PROCEDURE public.inbox_drop_partitions(IN attempts integer DEFAULT 20)
 LANGUAGE plpgsql
AS $procedure$
DECLARE
  empty CONSTANT regclass[] := ARRAY(SELECT partition FROM public.inbox_partitions() WHERE ends <= pg_catalog.now() - interval '24 hours');
  names CONSTANT text[] := empty;
  attempts_left integer := attempts;
  kept_because text;
BEGIN
  FOR nr IN 1 .. pg_catalog.cardinality(empty) LOOP
    LOOP
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
      kept_because := public.inbox_drop_partition(empty[nr]);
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
ALTER ROUTINE inbox_drop_partitions(integer) OWNER TO postgres;
COMMENT ON ROUTINE inbox_drop_partitions(integer) IS 'Drops the empty partitions of past days. It locks the inbox briefly, with attempts half a second apart. It commits after each step, so CALL it outside a transaction block. Run it daily.';

CREATE OR REPLACE FUNCTION public.inbox_empty_partition(until timestamp with time zone)
 RETURNS integer
 LANGUAGE plpgsql
 SET lock_timeout TO '100ms'
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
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
ALTER ROUTINE inbox_empty_partition(timestamp with time zone) OWNER TO postgres;
COMMENT ON ROUTINE inbox_empty_partition(timestamp with time zone) IS 'Part of inbox_prune.';
GRANT EXECUTE ON ROUTINE inbox_empty_partition(timestamp with time zone) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_first_id(moment timestamp with time zone)
 RETURNS uuid
 LANGUAGE sql
 STABLE STRICT
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  SELECT rpad(lpad(to_hex(floor(extract(epoch FROM moment) * 1000)::bigint), 12, '0'), 32, '0')::uuid
$function$;
ALTER ROUTINE inbox_first_id(timestamp with time zone) OWNER TO postgres;
COMMENT ON ROUTINE inbox_first_id(timestamp with time zone) IS 'Returns the smallest UUIDv7 with this timestamp.';
GRANT EXECUTE ON ROUTINE inbox_first_id(timestamp with time zone) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_first_time(consumer text, message_id uuid)
 RETURNS boolean
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
BEGIN
  RETURN (SELECT count(*) = 0 FROM inbox_record(consumer, ARRAY[message_id]));
END
$function$;
ALTER ROUTINE inbox_first_time(text,uuid) OWNER TO postgres;
COMMENT ON ROUTINE inbox_first_time(text,uuid) IS 'Records that the consumer applies this message. Returns true the first time, and false for a duplicate. Call it in the transaction that applies the message.';
GRANT EXECUTE ON ROUTINE inbox_first_time(text,uuid) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_id_time(id uuid)
 RETURNS timestamp with time zone
 LANGUAGE sql
 STABLE STRICT
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  SELECT to_timestamp(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint / 1000.0)
$function$;
ALTER ROUTINE inbox_id_time(uuid) OWNER TO postgres;
COMMENT ON ROUTINE inbox_id_time(uuid) IS 'Returns the timestamp of a UUIDv7.';
GRANT EXECUTE ON ROUTINE inbox_id_time(uuid) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_partitions(OUT partition regclass, OUT starts timestamp with time zone, OUT ends timestamp with time zone)
 RETURNS SETOF record
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  SELECT inhrelid::regclass, inbox_id_time(bound[1]::uuid) AS lower_bound, inbox_id_time(bound[2]::uuid)
  FROM pg_inherits,
       LATERAL (SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE oid = inhrelid) AS bounds (text),
       LATERAL (SELECT regexp_match(bounds.text, '^FOR VALUES FROM \(''(.+)''\) TO \(''(.+)''\)$')) AS match (bound)
  WHERE inhparent = 'inbox'::regclass AND bounds.text IS NOT NULL -- as it is for a table that has just been dropped
  ORDER BY lower_bound
$function$;
ALTER ROUTINE inbox_partitions() OWNER TO postgres;
COMMENT ON ROUTINE inbox_partitions() IS 'Lists the partitions of the inbox by the timestamps of their IDs. `starts` is inclusive and `ends` exclusive; both are NULL for the default partition.';
GRANT EXECUTE ON ROUTINE inbox_partitions() TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_prune(keep interval, batch integer DEFAULT 10000)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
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
ALTER ROUTINE inbox_prune(interval,integer) OWNER TO postgres;
COMMENT ON ROUTINE inbox_prune(interval,integer) IS 'Deletes up to `batch` messages that were applied more than `keep` ago, oldest first, or truncates one daily partition. Returns their number. Repeat until it returns 0. It also deletes the inbox_parked rows of applied messages, and waits if a redrive has locked one. It does not check Kafka''s retention.';

CREATE OR REPLACE FUNCTION public.inbox_prune_until(until timestamp with time zone, after timestamp with time zone DEFAULT '-infinity'::timestamp with time zone, batch integer DEFAULT 10000, OUT deleted integer, OUT reached timestamp with time zone)
 RETURNS record
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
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
ALTER ROUTINE inbox_prune_until(timestamp with time zone,timestamp with time zone,integer) OWNER TO postgres;
COMMENT ON ROUTINE inbox_prune_until(timestamp with time zone,timestamp with time zone,integer) IS 'Like inbox_prune, for messages that were applied before `until`. Pass the previous `reached` as `after`, to skip the dead rows that earlier calls left. Repeat until `deleted` is 0.';
GRANT EXECUTE ON ROUTINE inbox_prune_until(timestamp with time zone,timestamp with time zone,integer) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_record(consumer text, message_ids uuid[])
 RETURNS SETOF uuid
 LANGUAGE plpgsql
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
ALTER ROUTINE inbox_record(text,uuid[]) OWNER TO postgres;
COMMENT ON ROUTINE inbox_record(text,uuid[]) IS 'Records that the consumer applies these messages, and returns the IDs that were already recorded: skip those. Call it in the transaction that applies the others.';
GRANT EXECUTE ON ROUTINE inbox_record(text,uuid[]) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_record_local(consumer text, message_ids uuid[])
 RETURNS SETOF uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
BEGIN
  RETURN QUERY SELECT inbox_record(consumer, message_ids);
END
$function$;
ALTER ROUTINE inbox_record_local(text,uuid[]) OWNER TO postgres;
COMMENT ON ROUTINE inbox_record_local(text,uuid[]) IS 'Like inbox_record, but always uses the inbox in the schema of this function.';
GRANT EXECUTE ON ROUTINE inbox_record_local(text,uuid[]) TO PUBLIC;

CREATE OR REPLACE FUNCTION public.inbox_unpark_applied(until timestamp with time zone)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
BEGIN
  IF EXISTS (SELECT FROM inbox_parked) THEN -- or all partitions of the inbox would be locked for nothing
    DELETE FROM inbox_parked AS parked WHERE until > (
      SELECT received_at FROM inbox WHERE inbox.consumer = parked.consumer AND inbox.message_id = parked.message_id);
  END IF;
END
$function$;
ALTER ROUTINE inbox_unpark_applied(timestamp with time zone) OWNER TO postgres;
COMMENT ON ROUTINE inbox_unpark_applied(timestamp with time zone) IS 'Part of inbox_prune.';
GRANT EXECUTE ON ROUTINE inbox_unpark_applied(timestamp with time zone) TO PUBLIC;
