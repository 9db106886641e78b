-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE outbox_marks (
  outbox_table regclass NOT NULL,
  system_identifier bigint NOT NULL,
  slot_name name NOT NULL,
  shards integer NOT NULL,
  publication_entry text NOT NULL,
  baseline bigint NOT NULL,
  noted_positions bigint[],
  noted_lsn pg_lsn,
  CONSTRAINT outbox_marks_pkey PRIMARY KEY (outbox_table)
);
ALTER TABLE outbox_marks OWNER TO outbox_owner;
COMMENT ON TABLE outbox_marks IS 'Private: the state of outbox_mark_published, one row per outbox.';
COMMENT ON COLUMN outbox_marks.system_identifier IS 'The server: in one that a dump was restored to, the rest means nothing.';
COMMENT ON COLUMN outbox_marks.slot_name IS 'The slot that the rest of the row speaks of.';
COMMENT ON COLUMN outbox_marks.shards IS 'How many slots share the rows, each with this number and its own in the name.';
COMMENT ON COLUMN outbox_marks.publication_entry IS 'The rows of the catalog by which the publication had the table, with their versions: when it is taken out and put in again, or the publication altered, they are others, and rows in between may not have been published.';
COMMENT ON COLUMN outbox_marks.baseline IS 'Last position handed out when the slot was there. Rows up to it may have been committed before the slot and are never marked.';
COMMENT ON COLUMN outbox_marks.noted_positions IS 'Rows that were visible, and not marked, before noted_lsn was read.';
COMMENT ON COLUMN outbox_marks.noted_lsn IS 'All commits of the noted rows lie before it. They are published once the slot has confirmed it.';
GRANT DELETE ON outbox_marks TO outbox_housekeeper;
GRANT INSERT ON outbox_marks TO outbox_housekeeper;
GRANT SELECT ON outbox_marks TO outbox_housekeeper;
GRANT UPDATE ON outbox_marks TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_baseline(outbox regclass, slot name, publication name, shards integer)
 RETURNS bigint
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  SELECT mark.baseline
  FROM outbox_marks AS mark
  JOIN pg_catalog.pg_control_system() AS server ON server.system_identifier = mark.system_identifier
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox
    AND mark.slot_name = slot AND mark.shards = outbox_baseline.shards
    AND mark.publication_entry = outbox_publication_entry(outbox, publication, outbox_baseline.shards)
$function$;
ALTER ROUTINE outbox_baseline(regclass,name,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_baseline(regclass,name,name,integer) IS 'Part of outbox_mark_published and outbox_resend.';
GRANT EXECUTE ON ROUTINE outbox_baseline(regclass,name,name,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_cleanup(keep interval, batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
AS $function$
DECLARE
  cutoff CONSTANT timestamptz := now() - keep;
  is_adopted CONSTANT boolean := EXISTS (SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_forward');
  deleted integer;
BEGIN
  PERFORM public.outbox_check_arguments(
    'outbox_cleanup'::text, batch, CASE WHEN is_adopted THEN $name$public.outbox$name$::regclass ELSE outbox END);
  -- Not keep itself: '1 month -29 days' is positive, but can end in the future.
  IF (cutoff <= now()) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_cleanup: expected a retention period for published rows, found %s.', coalesce(keep::text, 'NULL')),
      HINT = 'For example outbox_cleanup(''7 days'').';
  ELSIF is_adopted THEN
    RETURN public.outbox_cleanup_adopted(outbox, cutoff, batch);
  END IF;

  PERFORM pg_advisory_xact_lock_shared(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  EXECUTE format(
    'DELETE FROM %1$s WHERE id = ANY (ARRAY(
       SELECT id FROM %1$s AS event
       WHERE published_at < $1 AND published_at <> created_at %2$s
       ORDER BY published_at LIMIT $2
       FOR UPDATE SKIP LOCKED))
     AND published_at < $1 AND published_at <> created_at', -- partitions may have an id twice
    outbox, CASE WHEN public.outbox_is_replaying(outbox) THEN format(
      'AND NOT %s($3, position)', $name$public.outbox_is_replaying$name$) END)
  USING cutoff, batch, outbox;
  GET DIAGNOSTICS deleted = ROW_COUNT;
  RETURN deleted;
END
$function$;
ALTER ROUTINE outbox_cleanup(interval,integer,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cleanup(interval,integer,regclass) IS 'Deletes up to `batch` rows that were published more than `keep` ago, oldest first, and returns their number. It never deletes an unpublished row. The argument `outbox` can also be an adopted table. Repeat while it returns `batch`.';
GRANT EXECUTE ON ROUTINE outbox_cleanup(interval,integer,regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_confirmed(slot name, shards integer)
 RETURNS pg_lsn
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT min(s.confirmed_flush_lsn)
  FROM generate_series(0, shards - 1) AS shard
  JOIN pg_replication_slots AS s ON s.slot_name = public.outbox_shard_name(slot::text, shards, shard)
  HAVING count(s.confirmed_flush_lsn) = shards AND NOT bool_or(public.outbox_note_slot_skip(s.slot_name::text))
$function$;
ALTER ROUTINE outbox_confirmed(name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_confirmed(name,integer) IS 'Part of outbox_mark_published and outbox_change_shards.';
GRANT EXECUTE ON ROUTINE outbox_confirmed(name,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_discard_stale_marks(outbox regclass)
 RETURNS boolean
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  seen_after CONSTANT bigint := (SELECT baseline FROM public.outbox_marks WHERE outbox_table = outbox);
  is_stale boolean := (public.outbox_entry(outbox)).relay = 'unknown'
    AND seen_after < (SELECT max(position) FROM public.outbox_fallback WHERE outbox_table = outbox);
BEGIN
  -- No slot has seen the rows that a table had before it was attached as a partition.
  IF is_stale IS NOT TRUE AND public.outbox_entry(outbox) IS DISTINCT FROM NULL AND public.outbox_is_owned(outbox)
     AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = outbox) THEN
    EXECUTE format(
      'SELECT EXISTS (
         SELECT FROM %s AS event JOIN pg_inherits AS attached ON inhrelid = event.tableoid
         WHERE published_at IS NULL AND position > $1 AND age(event.xmin) >= age(attached.xmin) AND age(attached.xmin) >= 0)', outbox)
    INTO is_stale USING seen_after;
  END IF;
  IF is_stale THEN
    DELETE FROM public.outbox_marks WHERE outbox_table = outbox;
  END IF;
  RETURN is_stale IS TRUE;
END
$function$;
ALTER ROUTINE outbox_discard_stale_marks(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_discard_stale_marks(regclass) IS 'Private: discards what outbox_mark_published knew if rows have since entered the table without passing the slot.';
GRANT EXECUTE ON ROUTINE outbox_discard_stale_marks(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_highest_position(outbox regclass)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  highest bigint;
BEGIN
  EXECUTE format('SELECT max(position) FROM %s WHERE published_at IS NULL', outbox) INTO highest;
  RETURN greatest(highest, public.outbox_last_position(outbox));
END
$function$;
ALTER ROUTINE outbox_highest_position(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_highest_position(regclass) IS 'Private: a position that no unpublished row exceeds.';
GRANT EXECUTE ON ROUTINE outbox_highest_position(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_last_position(outbox regclass)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
DECLARE
  last_position bigint;
BEGIN
  EXECUTE pg_catalog.format(
    'SELECT CASE WHEN is_called THEN last_value ELSE last_value - 1 END FROM %s',
    pg_catalog.pg_get_serial_sequence(outbox::text, 'position'))
  INTO STRICT last_position;
  RETURN last_position;
END
$function$;
ALTER ROUTINE outbox_last_position(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_last_position(regclass) IS 'Part of outbox_mark_published and outbox_resend.';
GRANT EXECUTE ON ROUTINE outbox_last_position(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_mark_published(batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox'::regclass, slot name DEFAULT NULL::name, publication name DEFAULT NULL::name, shards integer DEFAULT NULL::integer)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry CONSTANT public.outbox_registry := public.outbox_entry(outbox);
BEGIN
  IF entry.relay = 'polling' THEN
    RAISE WARNING 'outbox_mark_published: nothing is marked, because the polling relay of % marks its rows itself.', outbox;
    RETURN 0;
  ELSIF public.outbox_discard_stale_marks(outbox) OR public.outbox_marks_await_read(outbox) THEN
    RETURN 0;
  END IF;
  RETURN public.outbox_mark_rows(
    batch, outbox, coalesce(slot, entry.slot_name::name, 'outbox'), coalesce(publication, entry.publication_name::name, 'outbox'),
    coalesce(shards, entry.shards, 1));
END
$function$;
ALTER ROUTINE outbox_mark_published(integer,regclass,name,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_mark_published(integer,regclass,name,name,integer) IS 'Sets published_at of the retained rows that the previous call recorded, if the slot has confirmed them, and records up to `batch` more. Returns how many it marked, and logs a warning if it cannot mark. It does nothing for a polled outbox. Slot, publication and shards default to the registered ones.';
GRANT EXECUTE ON ROUTINE outbox_mark_published(integer,regclass,name,name,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_mark_rows(batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox'::regclass, slot name DEFAULT 'outbox'::name, publication name DEFAULT 'outbox'::name, shards integer DEFAULT 1)
 RETURNS integer
 LANGUAGE plpgsql
 SET enable_seqscan TO 'off'
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
DECLARE
  is_not_held CONSTANT text := pg_catalog.format(
    'AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE held.event_id = event.id AND held.outbox_table OPERATOR(pg_catalog.=) %L::regclass OFFSET 0)', outbox);
  obstacle text;
  state record;
  confirmed boolean;
  marked integer := 0;
  visible bigint[];
  not_held text;
BEGIN
  PERFORM outbox_check_arguments('outbox_mark_published', batch, outbox);
  IF pg_catalog.pg_current_xact_id_if_assigned() IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'active_sql_transaction',
      MESSAGE = 'outbox_mark_published: expected a transaction that has written nothing yet, found one that has.',
      HINT = 'Call it in a separate transaction. Otherwise the rows that this one has written would be recorded before they are committed.';
  END IF;
  obstacle := outbox_relay_obstacle(outbox, slot, publication, shards);
  IF obstacle IS NOT NULL THEN
    DELETE FROM outbox_marks AS mark
    WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox
      AND mark.slot_name = slot AND mark.shards = outbox_mark_rows.shards;
    RAISE WARNING 'outbox_mark_published: nothing is marked, because %.', obstacle;
    RETURN 0;
  END IF;

  IF outbox_baseline(outbox, slot, publication, shards) IS NULL THEN
    PERFORM outbox_start_marks(outbox, slot, publication, shards);
    RETURN 0;
  END IF;
  SELECT * INTO state FROM outbox_marks AS mark
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox FOR UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    RETURN 0; -- another call is at it
  END IF;

  -- An LSN that lies ahead is one of another history: the note says nothing here.
  IF state.noted_lsn <= pg_catalog.pg_current_wal_insert_lsn() THEN
    confirmed := outbox_confirmed(slot, shards) >= state.noted_lsn;
    IF confirmed IS NOT TRUE THEN
      RETURN 0;
    END IF;
    -- Only now: an event is held before the slot passes it.
    not_held := CASE WHEN pg_catalog.pg_relation_size('outbox_held') > 0 THEN is_not_held END;
    PERFORM pg_catalog.set_config('outbox.marking', 'on', true);
    EXECUTE pg_catalog.format(
      'UPDATE %1$s SET published_at = pg_catalog.clock_timestamp()
       WHERE published_at IS NULL AND position = ANY (ARRAY(
         SELECT position FROM %1$s AS event
         WHERE published_at IS NULL AND position = ANY ($1) %2$s
         ORDER BY position
         FOR NO KEY UPDATE SKIP LOCKED))', outbox, not_held)
    USING state.noted_positions;
    GET DIAGNOSTICS marked = ROW_COUNT;
    PERFORM pg_catalog.set_config('outbox.marking', '', true);
  END IF;

  EXECUTE pg_catalog.format(
    'SELECT pg_catalog.array_agg(position) FROM (
       SELECT position FROM %s AS event
       WHERE published_at IS NULL AND position > $1 %s
       ORDER BY position LIMIT $2) AS visible',
    outbox, CASE WHEN pg_catalog.pg_relation_size('outbox_held') > 0 THEN is_not_held END)
  INTO visible
  USING state.baseline, batch;
  -- A statement of its own: the LSN has to be read after the snapshot.
  UPDATE outbox_marks AS mark
  SET noted_positions = visible,
      noted_lsn = CASE WHEN visible IS NOT NULL THEN pg_catalog.pg_current_wal_insert_lsn() END
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox;
  RETURN marked;
END
$function$;
ALTER ROUTINE outbox_mark_rows(integer,regclass,name,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_mark_rows(integer,regclass,name,name,integer) IS 'Private: part of outbox_mark_published.';
GRANT EXECUTE ON ROUTINE outbox_mark_rows(integer,regclass,name,name,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_marks_await_read(outbox regclass)
 RETURNS boolean
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  -- On a standby, the caller's first write then fails as read-only, which schedulers recognize.
  SELECT NOT pg_is_in_recovery() AND EXISTS (
    SELECT FROM public.outbox_marks AS mark
    JOIN public.outbox_shards AS shard USING (outbox_table)
    JOIN public.outbox_reads AS reads ON reads.outbox_table = outbox AND reads.slot_name = shard.slot_name
    JOIN public.outbox_slots AS known ON known.slot_name = shard.slot_name AND known.relay_lsn = reads.relay_lsn
    WHERE mark.outbox_table = outbox AND mark.noted_lsn > reads.read_lsn AND mark.noted_lsn <= pg_current_wal_insert_lsn()
      AND public.outbox_slot_skip(shard.slot_name) IS NULL)
  AND public.outbox_relay_obstacle(outbox, NULL::name, NULL::name, NULL::integer) IS NULL
$function$;
ALTER ROUTINE outbox_marks_await_read(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_marks_await_read(regclass) IS 'Private: whether OutboxCdcSource has yet to read a row or probe that is newer than the rows waiting to be marked.';
GRANT EXECUTE ON ROUTINE outbox_marks_await_read(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_start_marks(outbox regclass, slot name, publication name, shards integer)
 RETURNS void
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  -- The publication can be dropped after the caller's check. No earlier baseline may then remain.
  WITH publishing AS (SELECT public.outbox_publication_entry(outbox, publication, shards) AS entry),
  outdated AS (DELETE FROM public.outbox_marks USING publishing WHERE outbox_table = outbox AND entry IS NULL)
  INSERT INTO public.outbox_marks (outbox_table, system_identifier, slot_name, shards, publication_entry, baseline)
  SELECT outbox, server.system_identifier, slot, shards, entry, public.outbox_highest_position(outbox)
  FROM pg_control_system() AS server, publishing WHERE entry IS NOT NULL
  ON CONFLICT (outbox_table) DO UPDATE SET
    system_identifier = excluded.system_identifier, slot_name = excluded.slot_name, shards = excluded.shards,
    publication_entry = excluded.publication_entry, baseline = excluded.baseline,
    noted_positions = NULL, noted_lsn = NULL
$function$;
ALTER ROUTINE outbox_start_marks(regclass,name,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_start_marks(regclass,name,name,integer) IS 'Part of outbox_mark_published and outbox_resend.';
GRANT EXECUTE ON ROUTINE outbox_start_marks(regclass,name,name,integer) TO outbox_housekeeper;
