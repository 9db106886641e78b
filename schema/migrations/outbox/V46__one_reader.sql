-- Lets the table alone decide what the CDC relay sends. Every event gets a row, which stays until Kafka has the event, and
-- outbox_held becomes a list of rows. It refuses while the connector of an earlier release runs, which would stop.
--
-- Run it in one transaction, in the schema of V1. Each attempt to lock an outbox pauses writers for at most 200 ms.

DO $block$
DECLARE
  running CONSTANT text := (
    SELECT pg_catalog.min(slot_name) FROM (SELECT DISTINCT slot_name FROM outbox_shards WHERE relay IN ('cdc', 'switching') OFFSET 0) AS used
    WHERE NOT pg_catalog.pg_try_advisory_xact_lock(pg_catalog.hashtextextended('org.outboxconnect.cdc.' || slot_name, 0)));
BEGIN
  IF running IS NOT NULL THEN
    RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
      MESSAGE = pg_catalog.concat('A connector of an earlier release reads slot "', running, '", and could not continue on V46. It keeps delivering on V45.'),
      HINT = 'Replace the plugin on the Connect workers, or stop the connector. Then repeat the upgrade. Events wait in between.';
  END IF;
END
$block$;

SET CONSTRAINTS ALL IMMEDIATE;
-- With a current value of the sequence, the trigger outbox_order would take the restored rows for new ones, and move them.
DISCARD SEQUENCES;
LOCK TABLE outbox_held_slots, outbox_held IN ACCESS EXCLUSIVE MODE;

DO $block$
DECLARE
  refused record;
BEGIN
  SELECT conname, conrelid::regclass INTO refused FROM pg_catalog.pg_constraint JOIN outbox_registry ON outbox_table = conrelid
  WHERE contype = 'f' AND confdeltype = 'c' AND relay <> 'polling' LIMIT 1;
  IF FOUND THEN
    RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
      MESSAGE = pg_catalog.concat('The foreign key ', refused.conname, ' would delete pending events of ', refused.conrelid, ', which is no longer allowed. Nothing was changed.'),
      HINT = 'Drop that foreign key, or give it ON DELETE SET NULL, and repeat the upgrade.';
  END IF;

  -- The events of a dropped outbox go into another one of their slot.
  UPDATE outbox_held AS held SET outbox_table = other.outbox, row_position = NULL
  FROM (SELECT slot_name, pg_catalog.min(outbox_table) FROM outbox_shards WHERE outbox_is_outbox(outbox_table) GROUP BY 1) AS other (slot, outbox)
  WHERE slot_name = other.slot AND NOT EXISTS (SELECT FROM pg_catalog.pg_class WHERE oid = held.outbox_table);
  SELECT slot_name INTO refused FROM outbox_held AS held
  WHERE NOT EXISTS (SELECT FROM outbox_shards WHERE (outbox_table, slot_name) = (held.outbox_table, held.slot_name)) LIMIT 1;
  IF FOUND THEN
    RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
      MESSAGE = pg_catalog.concat('Slot "', refused.slot_name, '" has held events, but is not the registered slot of their outbox, so it can no longer hold any. Nothing was changed.'),
      HINT = 'Let its present connector deliver them, or retry or discard them with the present outboxctl, and repeat the upgrade.';
  END IF;
END
$block$;

-- Gives each held event a pending row with its content. An event that broke a rule is stored while the table's checks are off.
DO $block$
DECLARE
  outbox regclass;
  checks text;
  keeps_checks boolean;
BEGIN
  UPDATE outbox_held
  SET aggregate_hash = coalesce(aggregate_hash, pg_catalog.hashtextextended(event_id::text, 0)), row_position = NULL,
      column_names = '{aggregate_type, aggregate_id, event_type, payload}', column_types = '{TEXT, TEXT, TEXT, JSON}',
      column_texts = ARRAY['outbox-message', event_id::text, 'MalformedMessage', pg_catalog.jsonb_object(column_names, column_texts)::text]
  WHERE 'payload' <> ALL (column_names);
  UPDATE outbox_held SET aggregate_hash = pg_catalog.hashtextextended(event_id::text, 0) WHERE aggregate_hash IS NULL;

  FOR outbox IN SELECT outbox_table FROM outbox_held UNION SELECT outbox_table FROM outbox_unsettled JOIN pg_catalog.pg_class ON oid = outbox_table LOOP
    -- Both lists have named a moved row by its first position.
    EXECUTE pg_catalog.format(
      $sql$WITH held AS (
         UPDATE outbox_held SET row_position = event.position FROM %1$s AS event
         WHERE outbox_table = $1 AND event.id = event_id AND event.first_position = row_position)
       UPDATE outbox_unsettled AS sent SET position = event.position FROM %1$s AS event
       WHERE outbox_table = $1 AND event.id = sent.id AND event.first_position = sent.position$sql$, outbox)
    USING outbox;
    -- An event that never had a row precedes all that have one.
    EXECUTE pg_catalog.format(
      $sql$UPDATE outbox_held AS held SET row_position = lowest - from_end
       FROM (SELECT slot_name, place, pg_catalog.row_number() OVER (ORDER BY place DESC) AS from_end
             FROM outbox_held WHERE outbox_table = $1 AND row_position IS NULL) AS early,
            least(0, (SELECT pg_catalog.min(position) FROM %s WHERE published_at IS NULL),
                  (SELECT pg_catalog.min(row_position) FROM outbox_held WHERE outbox_table = $1)) AS lowest
       WHERE (held.slot_name, held.place) = (early.slot_name, early.place)$sql$, outbox)
    USING outbox;

    checks := NULL;
    FOREACH keeps_checks IN ARRAY '{true, false}'::boolean[] LOOP
      BEGIN
        EXECUTE pg_catalog.format(
          $sql$SELECT outbox_reinsert($1, id, position, position) FROM outbox_held JOIN %s AS event ON (id, position) = (event_id, row_position)
           WHERE outbox_table = $1 AND published_at IS NOT NULL$sql$, outbox)
        USING outbox;
        EXECUTE pg_catalog.format(
          $sql$UPDATE %s AS event
           SET aggregate_type = copy ->> 'aggregate_type', aggregate_id = copy ->> 'aggregate_id', event_type = copy ->> 'event_type',
               payload = (copy ->> 'payload')::jsonb, headers = coalesce((copy ->> 'headers')::jsonb, event.headers)
           FROM outbox_held AS held, pg_catalog.jsonb_object(column_names, column_texts) AS copy
           WHERE outbox_table = $1 AND (event.id, event.position) = (event_id, row_position)
             AND EXISTS (SELECT FROM outbox_held_discards AS corrected WHERE corrected.event_id = held.event_id)$sql$, outbox)
        USING outbox;
        -- Only Debezium can read its text of a column of another type.
        EXECUTE pg_catalog.format(
          $sql$SELECT outbox_restore_events($1, pg_catalog.array_agg((
             SELECT pg_catalog.jsonb_object_agg(name, value) || pg_catalog.jsonb_build_object('id', event_id, 'position', row_position)
             FROM ROWS FROM (pg_catalog.unnest(column_names), pg_catalog.unnest(column_types), pg_catalog.unnest(column_texts)) AS stored (name, type, value)
             WHERE type <> 'OTHER' AND name <> 'first_position') ORDER BY place))
           FROM outbox_held WHERE outbox_table = $1 AND aggregate_hash IN (
             SELECT aggregate_hash FROM outbox_held
             WHERE outbox_table = $1 AND NOT EXISTS (SELECT FROM %s AS event WHERE (event.id, event.position) = (event_id, row_position))
             UNION
             -- The places of the events that the slot has supplied and passed have the order of the commits.
             SELECT aggregate_hash FROM (
               SELECT slot_name, aggregate_hash, lsn, row_position < pg_catalog.lag(row_position) OVER (PARTITION BY aggregate_hash ORDER BY place) AS is_late
               FROM outbox_held WHERE outbox_table = $1) AS held
             LEFT JOIN pg_catalog.pg_replication_slots AS s ON s.slot_name = held.slot_name
             GROUP BY 1 HAVING pg_catalog.bool_or(is_late) AND pg_catalog.bool_and(lsn IS NOT NULL AND (lsn >= confirmed_flush_lsn) IS NOT TRUE))
           GROUP BY aggregate_hash$sql$, outbox)
        USING outbox;
        EXIT;
      EXCEPTION WHEN check_violation THEN
        IF NOT keeps_checks THEN
          RAISE;
        END IF;
        SELECT pg_catalog.string_agg(pg_catalog.format('ADD CONSTRAINT %I %s%s', conname, pg_catalog.pg_get_constraintdef(oid), CASE WHEN convalidated THEN ' NOT VALID' END), ', ')
        INTO checks FROM pg_catalog.pg_constraint WHERE conrelid = outbox AND contype = 'c';
        EXECUTE (
          SELECT pg_catalog.format('ALTER TABLE %s ', outbox) || pg_catalog.string_agg('DROP CONSTRAINT ' || pg_catalog.quote_ident(conname), ', ')
          FROM pg_catalog.pg_constraint WHERE conrelid = outbox AND contype = 'c');
      END;
    END LOOP;
    IF checks IS NOT NULL THEN
      EXECUTE pg_catalog.format('ALTER TABLE %s %s', outbox, checks);
    END IF;
  END LOOP;

  -- The slot can still have a discarded event, which must not get a row again.
  FOR outbox IN SELECT outbox_table FROM outbox_registry WHERE outbox_is_outbox(outbox_table) AND outbox_is_owned(outbox_table) LOOP
    EXECUTE pg_catalog.format(
      $sql$INSERT INTO outbox_discarded SELECT DISTINCT $1, event_id FROM outbox_held_discards
       WHERE slot_name IN (SELECT slot_name FROM outbox_shards WHERE outbox_table = $1) AND NOT EXISTS (SELECT FROM %s WHERE id = event_id)
       ON CONFLICT DO NOTHING$sql$, outbox)
    USING outbox;
  END LOOP;
END
$block$;

DELETE FROM outbox_held AS later USING outbox_held AS earlier
WHERE (later.outbox_table, later.row_position, later.event_id) = (earlier.outbox_table, earlier.row_position, earlier.event_id)
  AND (later.slot_name, later.place) > (earlier.slot_name, earlier.place);
DELETE FROM outbox_bookmarks;

ALTER TABLE outbox_held
  DROP COLUMN place, DROP COLUMN lsn, DROP COLUMN column_names, DROP COLUMN column_types, DROP COLUMN column_texts, DROP COLUMN bytes,
  DROP COLUMN stored_lsn, DROP COLUMN is_first, ALTER COLUMN aggregate_hash SET NOT NULL, ALTER COLUMN row_position SET NOT NULL;
ALTER TABLE outbox_held ADD PRIMARY KEY (outbox_table, row_position, event_id);
CREATE INDEX outbox_held_aggregate ON outbox_held (aggregate_hash, slot_name, outbox_table, row_position);
CREATE INDEX outbox_held_unparked ON outbox_held (slot_name, outbox_table, row_position) WHERE state <> 'parked';
CREATE INDEX outbox_held_refused ON outbox_held (slot_name) WHERE is_refused AND state = 'parked';

COMMENT ON TABLE outbox_held IS
  'Private: the pending rows that OutboxCdcSource cannot send yet. Operators call outbox_release, outbox_correct or outbox_discard.';
COMMENT ON COLUMN outbox_held.event_id IS NULL;
COMMENT ON COLUMN outbox_held.aggregate_hash IS
  'Of the original aggregate type and ID. Events with the same hash leave in the order of their positions.';

ALTER TABLE outbox_held_slots DROP COLUMN relay_session, DROP COLUMN last_place, DROP COLUMN sorted_places, ADD COLUMN added bigint NOT NULL DEFAULT 0;
ALTER TABLE outbox_unsettled DROP COLUMN transaction_id;

CREATE TABLE outbox_runs (
  run         uuid        PRIMARY KEY,
  slot_name   text        NOT NULL,
  last_number bigint      NOT NULL,
  noted_at    timestamptz NOT NULL
);

COMMENT ON TABLE outbox_runs IS 'Private: how far each task of OutboxCdcSource has numbered its records.';

CREATE TABLE outbox_run_rows (
  run          uuid     NOT NULL,
  first_number bigint   NOT NULL,
  slot_name    text     NOT NULL,
  outbox_table regclass NOT NULL,
  are_held     boolean  NOT NULL,
  positions    bigint[] NOT NULL,
  ids          uuid[]   NOT NULL,
  PRIMARY KEY (run, first_number)
);

COMMENT ON TABLE outbox_run_rows IS 'Private: the rows that OutboxCdcSource has numbered under exactly-once, until they are settled.';

SELECT outbox_keep_pages('outbox_runs'::pg_catalog.regclass), outbox_keep_pages('outbox_run_rows'::pg_catalog.regclass);

-- Pauses the writers. Their triggers use outbox_slots and outbox_removed, so those tables have to be locked after the outboxes.
DO $block$
DECLARE
  deadline CONSTANT timestamptz := pg_catalog.clock_timestamp() + interval '1 minute';
  outboxes CONSTANT text := (
    SELECT pg_catalog.string_agg(outbox_table::text, ', ' ORDER BY outbox_table) FROM outbox_registry
    WHERE outbox_is_outbox(outbox_table) AND outbox_is_owned(outbox_table));
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
BEGIN
  LOOP
    BEGIN
      -- This mode waits for a vacuum without blocking writers.
      SET LOCAL lock_timeout = '3s';
      EXECUTE pg_catalog.concat('LOCK TABLE ', outboxes || ', ', 'outbox_slots IN SHARE UPDATE EXCLUSIVE MODE');
      SET LOCAL lock_timeout = '200ms';
      EXECUTE pg_catalog.concat('LOCK TABLE ', outboxes || ', ', 'outbox_slots, outbox_baselines, outbox_removed IN ACCESS EXCLUSIVE MODE');
      PERFORM pg_catalog.set_config('lock_timeout', callers_timeout, true);
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF pg_catalog.clock_timestamp() > deadline THEN
        RAISE lock_not_available USING
          MESSAGE = 'Cannot alter the outbox tables, because other transactions have kept one locked for a minute.',
          HINT = 'Run the migration again when no long transaction, such as pg_dump, uses an outbox.';
      END IF;
      PERFORM pg_catalog.pg_sleep(0.5);
    END;
  END LOOP;
END
$block$;

-- Notes the slots that can have an event without a row, so that the connector restores it. A row that somebody else has marked
-- before the slot passed it was still an event, and becomes pending again.
DO $block$
DECLARE
  used record;
  removals_by_slot jsonb := '{}';
BEGIN
  FOR used IN
    SELECT s.slot_name::text AS slot, served.outbox, s.restart_lsn, s.confirmed_flush_lsn, s.wal_status <> 'lost' AS is_readable
    FROM pg_catalog.pg_replication_slots AS s, outbox_served_by(s.slot_name::text) AS served WHERE s.database = pg_catalog.current_database()
  LOOP
    CONTINUE WHEN NOT used.is_readable OR outbox_cdc_may_advance(used.slot);
    INSERT INTO outbox_slots (slot_name) VALUES (used.slot) ON CONFLICT DO NOTHING;
    removals_by_slot := removals_by_slot || pg_catalog.jsonb_build_object(
      used.slot,
      (removals_by_slot ->> used.slot)::boolean IS TRUE OR EXISTS (SELECT FROM outbox_removed WHERE outbox_table = used.outbox AND lsn >= used.restart_lsn));
    EXECUTE pg_catalog.format(
      $sql$SELECT outbox_reinsert($1, id, event.position, event.position) FROM outbox_removed AS removed JOIN %s AS event USING (id)
       WHERE outbox_table = $1 AND lsn > $2 AND published_at IS NOT NULL AND id NOT IN (SELECT id FROM outbox_discarded)$sql$, used.outbox)
    USING used.outbox, used.confirmed_flush_lsn;
  END LOOP;
  PERFORM outbox_note_gap(slot_name, pg_catalog.concat('slot "', slot_name, '" was lost, and with it the waiting events whose rows a writer had deleted'))
  FROM outbox_baselines AS baseline
  WHERE EXISTS (SELECT FROM outbox_removed WHERE outbox_table = baseline.outbox_table AND lsn > baseline.confirmed_lsn)
    AND NOT EXISTS (SELECT FROM pg_catalog.pg_replication_slots AS s WHERE s.slot_name = baseline.slot_name AND wal_status <> 'lost');

  -- An UPDATE would reach a subscriber of all tables with columns that none of its versions has together.
  ALTER TABLE outbox_slots ADD COLUMN rowless_until pg_lsn, ADD COLUMN had_removals boolean;
  EXECUTE pg_catalog.format(
    'ALTER TABLE outbox_slots ALTER COLUMN rowless_until TYPE pg_lsn USING CASE WHEN %1$L::jsonb ? slot_name THEN %2$L::pg_lsn END,
       ALTER COLUMN had_removals TYPE boolean USING (%1$L::jsonb ->> slot_name)::boolean', removals_by_slot, outbox_wal_end());
END
$block$;

DROP FUNCTION outbox_note_removed() CASCADE;
DROP FUNCTION
  outbox_cdc_baselines(text, text, boolean), outbox_cdc_bypass(text, boolean), outbox_cdc_confirm(text, pg_lsn),
  outbox_cdc_discards_of(text, uuid[]), outbox_cdc_excluded(text, regclass, bigint, bigint, integer), outbox_cdc_failed_events(text),
  outbox_cdc_has_backlog(text), outbox_cdc_held_begin(text, uuid), outbox_cdc_held_outcomes(text, bigint[], text[], text[], text[]),
  outbox_cdc_held_page(text, bigint, integer, bigint), outbox_cdc_hold(text, uuid, jsonb), outbox_cdc_may_advance(text),
  outbox_cdc_may_bypass(text), outbox_cdc_parked_event(text, bigint), outbox_cdc_pending(text, regclass, bigint, bigint, bigint[], integer),
  outbox_cdc_precedes_drop(text, pg_lsn, timestamptz), outbox_cdc_retried(text, bigint, bigint),
  outbox_cdc_row_states(text, regclass, bigint[], uuid[]), outbox_cdc_settle(text, text, bigint[], uuid[], bigint[]),
  outbox_cdc_sort_held(text, uuid, regclass, bigint), outbox_cdc_states(text, regclass, bigint[], uuid[]),
  outbox_cdc_waiting(text, regclass, bigint, bigint, bigint[], integer), outbox_cdc_wal_end(), outbox_cdc_writers(text, regclass),
  outbox_check_doubt(text, regclass), outbox_create_removal_triggers(regclass), outbox_direct_writers(regclass),
  outbox_lists_removed(text, regclass), outbox_note_published_files(text), outbox_open_writers(regclass), outbox_order_basis(regclass),
  outbox_publication_entry(regclass, text), outbox_renew_baseline(text, text, regclass, text, boolean),
  outbox_settle_held(text, regclass, bigint[], uuid[]), outbox_start_baselines(regclass), outbox_table_condition(text, regclass);
DROP TABLE outbox_baselines, outbox_held_discards, outbox_removed;
ALTER TABLE outbox_slots
  DROP COLUMN dropped_lsn, DROP COLUMN dropped_at, DROP COLUMN knows_moves, DROP COLUMN published_files, DROP COLUMN file_lost_at;

-- Connectors must keep working before admin/1_roles.sql has been run again.
DO $block$
DECLARE
  relay regrole;
BEGIN
  FOR relay IN
    SELECT grantee FROM pg_catalog.pg_proc, pg_catalog.aclexplode(proacl)
    WHERE oid = 'outbox_cdc_check(text, text)'::pg_catalog.regprocedure AND grantee NOT IN (0, proowner)
  LOOP
    EXECUTE pg_catalog.concat('GRANT SELECT ON outbox_held, outbox_unsettled TO ', relay);
    EXECUTE pg_catalog.concat(
      'GRANT EXECUTE ON FUNCTION outbox_read_slot(text, text, pg_lsn, name, oid[]), outbox_read_integer(bytea, integer, integer), outbox_read_string(bytea) TO ', relay);
  END LOOP;
END
$block$;

-- scripts/migration writes the lines from here to the next such comment.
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
DO $block$
BEGIN
  IF outbox_home.outbox_installed_version() <> 45 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 45 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks a row of an outbox against the eight standard rules for events, such as the limit on the payload's size. It
-- returns true, or raises the error that the separate check constraint of the violated rule would raise. One function is
-- faster than eight constraints, because PostgreSQL prepares a constraint again for each statement, but keeps the plans of
-- a function.
--
-- An outbox starts with one check constraint for each rule. outbox_merge_constraints then merges these constraints: it adds
-- the constraint merged_event_rules, which calls this function and passes the row's tableoid as "outbox". The merge also
-- turns each of the eight constraints into a placeholder, CHECK (true), with the same name. The table's owner can still
-- switch a rule off, by dropping or replacing its placeholder.
--
-- The function takes these steps:
-- 1. It skips the checks if an update only "marks" the row as published. To mark a row, the relays
--    turn on the setting outbox.marking, and set published_at to a time after the start of their transaction. The function
--    requires both of these signs, and also that the role has the privilege to update published_at. The time alone would
--    prove nothing: a writer could insert a row with such a time, and a second slot would send it unchecked. An update that
--    resets published_at to NULL is checked as usual.
-- 2. It evaluates all eight rules. If the row violates a rule, the function looks for the rule's placeholder. A missing
--    placeholder normally means that the owner has switched the rule off, so the function ignores the violation. In two
--    cases, however, the rule applies even though its placeholder is not found. In the first case, the table has a
--    placeholder that has been renamed, and that may belong to this rule. In the second case, the transaction's snapshot is
--    from before the merge, and so shows no placeholders at all.
-- 3. It raises the error for the violated rule, unless "outbox" is 0. The row's tableoid is 0 when the worker of a logical
--    replication subscription writes the row. Such a row is accepted, because the publishing database has checked it.
CREATE OR REPLACE FUNCTION outbox_check_event(
  outbox oid, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb, published_at timestamptz)
RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  results boolean[];
  broken name;
  relation text[];
BEGIN
  -- A second slot sends every inserted row, so the time alone does not prove a mark. A row is checked again when it is unmarked.
  IF published_at > now() THEN
    IF current_setting('outbox.marking', true) = 'on' AND has_column_privilege(outbox, 'published_at', 'UPDATE') THEN
      RETURN true;
    END IF;
  END IF;

  results := ARRAY[
    aggregate_id COLLATE "C" ~ '[^[:space:]]',
    aggregate_type COLLATE "C" !~ $regex$[^a-zA-Z0-9._-]|^\.{0,2}$$regex$,
    length(aggregate_type) <= 242,
    event_type COLLATE "C" ~ '[^[:space:]]',
    NOT headers @? '$.keyvalue().key ? (@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")',
    jsonb_typeof(headers) = 'object',
    octet_length(aggregate_id) + octet_length(event_type) + octet_length(headers::text) <= 65536,
    octet_length(payload::text) <= CASE WHEN headers ? '__connect.outbox.payload' THEN 1200002 ELSE 900000 END];

  IF false = ANY (results) THEN
    -- A rule ends when the owner drops or replaces its constraint. Nothing proves that once one was renamed,
    -- or in a snapshot from before the merge.
    SELECT min(name) INTO broken
    FROM CAST('{outbox_aggregate_id_not_blank, outbox_aggregate_type_topic_characters,
      outbox_aggregate_type_topic_length, outbox_event_type_not_blank, outbox_headers_not_reserved, outbox_headers_object,
      outbox_key_and_headers_size, outbox_payload_size}' AS name[]) AS names, unnest(results, names) AS rule (is_met, name)
    WHERE NOT is_met AND (
      EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND contype = 'c' AND conkey IS NULL AND (conname = name OR conname <> ALL (names)))
      OR NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND conname = 'merged_event_rules'));
    -- A subscription's worker gives no table, and its publisher has checked the row.
    IF broken IS NOT NULL AND outbox <> 0 THEN
      relation := (pg_identify_object_as_address('pg_class'::regclass, outbox, 0)).object_names;
      RAISE check_violation USING SCHEMA = relation[1], TABLE = relation[2], CONSTRAINT = broken,
        MESSAGE = format('new row for relation "%s" violates check constraint "%s"', relation[2], broken);
    END IF;
  END IF;
  RETURN true;
END
$function$;

COMMENT ON FUNCTION outbox_check_event(oid, text, text, text, jsonb, jsonb, timestamp with time zone) IS
  'Private: checks each rule whose constraint on the table is CHECK (true).';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates all write functions of an outbox. "entry" is the outbox's row in outbox_registry. outbox_regenerate calls this
-- function. The steps are:
--
-- 1. Relax the table's constraints, so that they allow binary payloads, and add the columns that an older table lacks.
-- 2. Generate <table>_write and <table>_append. Each has a row form, which writes one event, and an array form, which
--    writes several. Also generate <table>_names.
-- 3. Create the triggers that publish a row again when its published_at is set to NULL, keep the order, and keep pending rows.
-- 4. Create the wrappers, such as <table>_write_bytes. They write a binary payload, a tombstone (a record with a null
--    value), or an event for a topic that the writer names.
-- 5. Create overloads of the row form that take the aggregate ID as a bigint or a uuid.
-- 6. Create an overload of the array form that takes the event IDs as text[] instead of uuid[].
--
-- The overload of step 6 must not make calls of the original array form ambiguous. Suppose that a call passes the IDs
-- without a type, and the other arrays as text[]. The original takes those other arrays as text[]. If the overload did too,
-- both functions would fit the call equally well. The overload therefore takes them as varchar[], so that the original fits
-- better and PostgreSQL chooses it.
CREATE OR REPLACE FUNCTION outbox_generate_functions(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
  id_type text;
  routed CONSTANT text :=
    $sql$coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, ''))$sql$;
BEGIN
  PERFORM outbox_home.outbox_relax_constraints(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_writers(entry);
  PERFORM outbox_home.outbox_generate_names(entry);
  PERFORM outbox_home.outbox_create_replay_trigger(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_order(entry);
  PERFORM outbox_home.outbox_create_keep_triggers(entry.outbox_table);
  FOREACH mode IN ARRAY '{_write, _append}'::text[] LOOP
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes'::text,
      $sql$payload bytea, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes'))$sql$::text,
      'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone'::text,
      $sql$headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}'$sql$::text,
      'Writes one event whose record value is null.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_to'::text,
      $sql$payload jsonb, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, $sql$ || routed,
      'Writes one event for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes_to'::text,
      $sql$payload bytea, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || $sql$ || routed || $sql$ || jsonb_strip_nulls(jsonb_build_object('content-type', content_type))$sql$,
      'Writes one event with exact bytes for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone_to'::text,
      $sql$topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$jsonb_build_object('topic', topic, 'value', NULL), $sql$ || routed,
      'Writes one event with a null value for a topic in the relay''s explicit.topics.'::text);
    FOREACH id_type IN ARRAY '{bigint, uuid}'::text[] LOOP
      PERFORM outbox_home.outbox_create_overload(
        entry.outbox_table, mode, 'text, text, text, jsonb, jsonb, uuid'::text,
        format($sql$aggregate_type text, aggregate_id %s, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$, id_type),
        format('text, %s, text, jsonb, jsonb, uuid', id_type),
        'aggregate_type, aggregate_id::text, event_type, payload, headers, id'::text,
        'The same with an aggregate ID that is converted to text.'::text);
    END LOOP;
    -- With varchar, a call that leaves only the IDs untyped still fits the form with uuid[] better.
    PERFORM outbox_home.outbox_create_overload(
      entry.outbox_table, mode, 'uuid[], text[], text[], text[], text[], text[]'::text,
      'ids text[], aggregate_types varchar[], aggregate_ids varchar[], event_types varchar[], payloads varchar[], headers varchar[]'::text,
      'text[], varchar[], varchar[], varchar[], varchar[], varchar[]'::text,
      'ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]'::text,
      'The array form with IDs as text.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_functions(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the write functions of an outbox again, and returns the number of outboxes that it has processed. The source of
-- the write functions depends on the registry and on the table's constraints. Functions that change the
-- relay or other settings of an outbox therefore call this function, and so do migrations. Users call it after changing a
-- constraint.
--
-- If "outbox" is NULL, the function processes all outboxes. It then skips, with a warning, each outbox whose owner's
-- privileges the caller lacks.
--
-- The function first deletes the registry entries of dropped tables, together with their rows in
-- other tables. These rows identify a table by its OID, which PostgreSQL could reuse for a new table.
CREATE OR REPLACE FUNCTION outbox_regenerate(outbox regclass DEFAULT NULL) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
  regenerated integer := 0;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox IS NOT NULL AND outbox_home.outbox_entry(outbox) IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox.', outbox),
      HINT = 'outbox_create registers an outbox. outbox_status lists the registered ones.';
  END IF;
  -- The OID of a dropped table could be reused.
  WITH dropped AS (
    DELETE FROM outbox_home.outbox_registry WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = outbox_table)
    RETURNING outbox_table),
  held AS (DELETE FROM outbox_home.outbox_held WHERE outbox_table IN (SELECT outbox_table FROM dropped)),
  unmoved AS (DELETE FROM outbox_home.outbox_unmoved WHERE outbox_table IN (SELECT outbox_table FROM dropped))
  DELETE FROM outbox_home.outbox_unsettled WHERE outbox_table IN (SELECT outbox_table FROM dropped);
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table = outbox OR outbox IS NULL AND outbox_home.outbox_is_outbox(outbox_table)
  LOOP
    IF outbox IS NULL AND NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = entry.outbox_table) THEN
      RAISE WARNING 'The functions of % were not regenerated, because it belongs to another role.', entry.outbox_table
        USING HINT = format('Run SELECT %s() as its owner.', $name$outbox_home.outbox_regenerate$name$);
    ELSE
      PERFORM outbox_home.outbox_generate_functions(entry);
      regenerated := regenerated + 1;
    END IF;
  END LOOP;
  RETURN regenerated;
END
$function$;

COMMENT ON FUNCTION outbox_regenerate(regclass) IS
  'Generates the write functions of an outbox, or of all outboxes, from the registry. Call it after changing the constraints of an outbox. Returns the number of outboxes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes the outbox use the previous relay's slot and publication, and adds the outbox and outbox_heartbeat to that
-- publication. The function does nothing if the outbox is sharded, is read by a polling relay, or already uses another
-- slot.
CREATE OR REPLACE FUNCTION outbox_take_slot(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(adoption.outbox_table);
  published regclass;
  added regclass[];
BEGIN
  IF entry.shards > 1 OR entry.relay IN ('polling', 'switching') OR entry.slot_name <> adoption.slot_name AND (
    entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = entry.slot_name AND database = current_database()))
  THEN
    RETURN;
  END IF;
  FOREACH published IN ARRAY ARRAY[adoption.outbox_table, $name$outbox_home.outbox_heartbeat$name$::regclass] LOOP
    IF NOT outbox_home.outbox_is_published(published, adoption.publication_name) THEN
      EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s', adoption.publication_name, published);
      added := added || published;
    END IF;
  END LOOP;
  PERFORM outbox_home.outbox_await_writers(added);
  PERFORM outbox_home.outbox_create(nspname::text, relname::text, adoption.slot_name, adoption.publication_name, 1)
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = adoption.outbox_table;
  UPDATE outbox_home.outbox_registry SET adopted_publication = adoption.publication_name WHERE outbox_table = adoption.outbox_table;
  PERFORM outbox_home.outbox_use_slots(adoption.outbox_table);
END
$function$;

COMMENT ON FUNCTION outbox_take_slot(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a text that changes whenever events may have been added to the table outbox_held. This text is called the
-- "basis". An added event can lie before a bookmark, so a bookmark is ignored once its basis has changed.
--
-- The basis consists of the table's file node, which changes when the table is truncated or rewritten, and the number of
-- events that were ever held. An event that only gets another state keeps its commit time, and so cannot
-- move before a bookmark.
CREATE OR REPLACE FUNCTION outbox_held_basis() RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', (SELECT sum(added) FROM outbox_home.outbox_held_slots))
$function$;

COMMENT ON FUNCTION outbox_held_basis() IS 'Private: the basis of the bookmarks in outbox_held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Writes a heartbeat for a slot. OutboxCdcSource calls this function at each heartbeat interval, also while it has no slot
-- and reads the outboxes from their tables. "acknowledged" is the time up to which Kafka has acknowledged every record.
--
-- The setting outbox.parks of the caller's transaction says whether the connector sends held events. The function records
-- that in outbox_held_slots.
--
-- It also deletes the heartbeats that the connector has passed, and those that lie in the future because the server's
-- clock was set back. After such a change, "acknowledged" can still be a time from the old clock, and is then ignored.
CREATE OR REPLACE FUNCTION outbox_beat(slot text DEFAULT 'outbox', acknowledged timestamptz DEFAULT NULL) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beats_at CONSTANT timestamptz := clock_timestamp();
  reached CONSTANT timestamptz := CASE WHEN acknowledged <= beats_at THEN acknowledged END;
  read_until CONSTANT timestamptz := outbox_home.outbox_read_until(slot);
BEGIN
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND database = current_database())
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot)) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_object',
      MESSAGE = format('outbox_beat: slot "%s" does not exist in database %I.', slot, current_database()),
      HINT = 'Pass the value of the connector''s slot.name.';
  END IF;
  UPDATE outbox_home.outbox_held_slots SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (current_setting('outbox.parks', true) IS NOT DISTINCT FROM 'true');
  DELETE FROM outbox_home.outbox_heartbeat
  WHERE slot_name = slot AND (beat_at < greatest(read_until, reached) OR beat_at > beats_at);
  INSERT INTO outbox_home.outbox_heartbeat (slot_name, beat_at, lsn, system_identifier, acknowledged)
  SELECT slot, beats_at, outbox_home.outbox_wal_end() - '0/0', system_identifier, reached FROM pg_control_system()
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_beat(text, timestamp with time zone) IS
  'Writes a heartbeat for a slot and prunes the older delivered ones. OutboxCdcSource calls it, and passes as `acknowledged` the time up to which Kafka has acknowledged every record. outbox_status uses that time.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks a slot and a publication for the connector OutboxCdcSource, and returns one row for each result. The column "kind"
-- says what the column "detail" contains:
-- - slot.name or publication.name: a problem that prevents streaming. The kind is the connector setting that is at fault.
-- - heartbeat: the name of the table outbox_heartbeat, if that table is in the publication.
-- - outbox: the name of an outbox that is in the publication.
-- - warning: a message for the connector's log about a problem of an outbox.
-- - gap: a message for the connector's log about a possible gap, which means that some events may never reach Kafka.
CREATE OR REPLACE FUNCTION outbox_cdc_check(slot text, publication text, OUT kind text, OUT detail text) RETURNS SETOF record
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$outbox_home.outbox_heartbeat$name$;
  code CONSTANT text := outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text);
  obstacle text;
BEGIN
  -- Slots are not transactional, so one can become ready between the two calls. The second one is the newer.
  IF code NOT IN ('publication_incomplete', 'publication_unread') THEN
    obstacle := outbox_home.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text);
  END IF;
  IF obstacle IS NOT NULL THEN
    RETURN QUERY SELECT split_part(code, '_', 1) || '.name', obstacle;
  ELSE
    RETURN QUERY
    SELECT 'slot.name', problem FROM outbox_home.outbox_takeover_problem(slot, publication) AS problem WHERE problem IS NOT NULL
    UNION ALL
    SELECT 'heartbeat', heartbeat::text WHERE outbox_home.outbox_is_published(heartbeat, publication)
    UNION ALL
    SELECT 'outbox', home.nspname || '.' || class.relname
    FROM outbox_home.outbox_registry
    JOIN pg_class AS class ON class.oid = outbox_table
    JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE outbox_home.outbox_is_published(outbox_table, publication);
  END IF;

  RETURN QUERY
  SELECT finding.*
  FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS entry USING (outbox_table),
  LATERAL (VALUES
    ('publication.name', CASE WHEN shard.publication_name <> publication
      THEN format('%s is registered for slot "%s" with publication "%s", not "%s"', outbox_table, slot, shard.publication_name, publication) END),
    ('warning', CASE WHEN NOT outbox_home.outbox_is_owned(outbox_table)
      THEN format('The events of %s are not sent, because it does not belong to %I. Run admin/1_roles.sql for it.', outbox_table, current_user)
      ELSE outbox_home.outbox_relay_problem(outbox_table) END),
    ('gap', format('%s at %s: ', outbox_table, entry.possible_gap_at) || entry.possible_gap)) AS finding (kind, detail)
  WHERE shard.slot_name = slot AND finding.detail IS NOT NULL
    AND (shard.relay = 'cdc' OR outbox_home.outbox_is_published(outbox_table, shard.publication_name));
END
$function$;

COMMENT ON FUNCTION outbox_cdc_check(text, text) IS
  'Private: what OutboxCdcSource needs to know about its slot and publication. Changes nothing.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Registers OutboxCdcSource as the relay of a slot's outboxes. The connector calls this function at startup, and again at
-- its periodic checks. "carries_bytes" says whether the connector can publish binary payloads and tombstones. If it is
-- NULL, the value that an earlier call has recorded stays unchanged.
--
-- The function takes these steps:
--
-- 1. It assigns the given slot and publication to each outbox that was never given a slot, provided that the given slot can
--    deliver the outbox's rows.
-- 2. It records a possible gap if the server has been promoted, restored or upgraded since the previous call, because each
--    of those can undo commits. It then stores the connector's publication and the server's identity in outbox_slots.
-- 3. It records each outbox's kind of relay, and the payloads that the connector supports.
-- 4. It moves the bookmarks of repeated scans forward.
CREATE OR REPLACE FUNCTION outbox_cdc_register(slot text, publication text, carries_bytes boolean DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  cluster CONSTANT text := outbox_home.outbox_cluster();
  outbox regclass;
BEGIN
  -- An outbox that was never given a slot takes the one that reads it.
  FOR outbox IN
    UPDATE outbox_home.outbox_registry AS entry SET slot_name = slot, publication_name = publication
    WHERE relay = 'unknown' AND slot <> 'outbox' AND outbox_home.outbox_lacks_slot(entry)
      AND outbox_home.outbox_slot_check(outbox_table, slot, publication, NULL::text) IS NULL
    RETURNING outbox_table
  LOOP
    PERFORM outbox_home.outbox_regenerate(outbox);
  END LOOP;
  IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> cluster) THEN
    PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
  END IF;
  INSERT INTO outbox_home.outbox_slots AS known (slot_name, relay_publication, relay_cluster)
  SELECT slot, publication, cluster
  WHERE NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE (slot_name, relay_publication, relay_cluster) = (slot, publication, cluster))
  ON CONFLICT (slot_name) DO UPDATE SET relay_publication = publication, relay_cluster = cluster WHERE NOT known.is_dropped;
  FOR outbox IN
    SELECT outbox_table FROM outbox_home.outbox_shards
    WHERE slot_name = slot AND outbox_home.outbox_is_owned(outbox_table) AND outbox_home.outbox_is_published(outbox_table, publication)
    ORDER BY outbox_table
  LOOP
    IF (outbox_home.outbox_entry(outbox)).relay IN ('unknown', 'polling') THEN
      -- The other kind of relay may be registering at the same time.
      PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
      PERFORM outbox_home.outbox_set_relay(
        CASE WHEN (outbox_home.outbox_entry(outbox)).relay IN ('unknown', 'cdc') THEN 'cdc' ELSE 'switching' END::text, outbox);
    END IF;
    PERFORM outbox_home.outbox_note_payloads(outbox, slot, carries_bytes);
    PERFORM outbox_home.outbox_prune_unmoved(outbox);
  END LOOP;
  PERFORM outbox_home.outbox_advance_bookmarks(slot);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_register(text, text, boolean) IS
  'Private: registers OutboxCdcSource for the outboxes of its slot, and notices a promotion or restore of the server.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that the slots of an outbox are dropped for good, and returns the names of those that still exist. The caller
-- then drops them. Operators call this function, directly or through "outboxctl drop-slot".
--
-- A running connector releases such a slot, reads the outboxes from their tables, and creates no new slot until
-- admin/3_slot.sql has run. The function also forgets the server's identity. A planned move to another server, such as
-- pg_upgrade, undoes no commit, and is then not reported as a possible gap.
CREATE OR REPLACE FUNCTION outbox_give_up_slots(outbox regclass DEFAULT 'outbox') RETURNS SETOF text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  slot text;
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  FOR slot IN SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox ORDER BY shard LOOP
    IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> outbox_home.outbox_cluster()) THEN
      PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
    END IF;
    IF EXISTS (SELECT FROM outbox_home.outbox_slots JOIN pg_replication_slots AS s ON s.slot_name = slot AND wal_status <> 'lost'
               WHERE outbox_slots.slot_name = slot AND rowless_until IS NOT NULL) THEN
      RAISE object_not_in_prerequisite_state USING
        MESSAGE = format('Slot "%s" can have events from before the upgrade that have no row yet. Nothing was changed.', slot),
        HINT = 'Start the upgraded connector, which gives them rows.';
    END IF;
    INSERT INTO outbox_home.outbox_slots (slot_name, is_dropped) VALUES (slot, true)
    ON CONFLICT (slot_name) DO UPDATE SET is_dropped = true, relay_cluster = NULL, undecodable_at = NULL;
    RETURN QUERY SELECT slot FROM pg_replication_slots WHERE slot_name = slot AND database = current_database();
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_give_up_slots(regclass) IS
  'Makes the connector release the slots of an outbox, continue from the table, and create no slot until admin/3_slot.sql has run. Returns the slots that still exist; drop them with pg_drop_replication_slot, and call it once more. It needs the owner role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the reason why "outboxctl spill" must not drop a slot, or NULL if every event in the slot also has a row that
-- OutboxCdcSource will read. That command and "outboxctl doctor" call it.
CREATE OR REPLACE FUNCTION outbox_spill_obstacle(slot text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    WHEN count(*) FILTER (WHERE relay IN ('cdc', 'switching')) = 0
      THEN 'it is not the registered slot of an outbox that OutboxCdcSource reads, so nothing would create it again'
    ELSE coalesce(
      outbox_home.outbox_takeover_problem(slot, min(publication)),
      (SELECT 'it can have events from before the upgrade that have no row yet. Start the upgraded connector, which gives them rows'
       FROM outbox_home.outbox_slots WHERE slot_name = slot AND rowless_until IS NOT NULL)) END
  FROM outbox_home.outbox_served_by(slot)
$function$;

COMMENT ON FUNCTION outbox_spill_obstacle(text) IS 'Returns why outboxctl spill would refuse a slot, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Puts the slots of an outbox into use again, after they were dropped for good. admin/3_slot.sql calls it when the slots exist.
CREATE FUNCTION outbox_use_slots(outbox regclass) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET is_dropped = false
  WHERE is_dropped AND slot_name IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox)
    AND slot_name IN (SELECT slot_name::text FROM pg_replication_slots)
$function$;

COMMENT ON FUNCTION outbox_use_slots(regclass) IS 'Private: part of admin/3_slot.sql.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns those of the given aggregates that have held events for a slot. A held event waits in the table outbox_held,
-- because the CDC relay cannot send it yet. An aggregate is identified by the hash of its type and ID. The CDC relay calls
-- this function to find out which new events have to wait behind held events.
--
-- The query is written so that the planner has to use the index outbox_held_aggregate, on (aggregate_hash, slot_name,
-- outbox_table, row_position). Sorting is disabled, and only that index provides the order of the ORDER BY.
--
-- For the same purpose, the conditions on aggregate_hash and slot_name use BETWEEN and || '' instead of plain equalities.
-- With plain equalities, the planner would know that both columns are constant, so the rows would only have to be ordered
-- by position. The primary key provides that order too. The planner would then scan the primary key if the
-- table's statistics show one large aggregate, which means an aggregate with many held events.
CREATE OR REPLACE FUNCTION outbox_cdc_held_among(slot text, hashes bigint[]) RETURNS SETOF bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $function$
  -- Only outbox_held_aggregate has this order. With equalities, statistics of one large aggregate make it scan the primary key.
  SELECT hash FROM unnest(hashes) AS hash,
  LATERAL (
    SELECT FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
    ORDER BY aggregate_hash DESC, slot_name DESC, outbox_table DESC, row_position DESC LIMIT 1) AS found
$function$;

COMMENT ON FUNCTION outbox_cdc_held_among(text, bigint[]) IS
  'Private: those of the given aggregates that have held events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records what has happened to held events. The arrays have one element for each event, and its outcome is one of these:
--
-- - 'delivered': Kafka has acknowledged the event. It leaves the list, and its row is settled.
-- - 'refused': the event has caused the Kafka Connect task to fail. It is parked, and gets is_refused.
-- - Any other outcome, such as 'parked', is the event's new state.
--
-- A refused event blocks its whole topic if another parked event of that topic was refused within the last ten minutes. If it
-- was parked already, an automatic retry has failed, and holds_topic keeps its value.
CREATE FUNCTION outbox_cdc_held_results(slot text, outbox regclass, positions bigint[], ids uuid[], outcomes text[], topics text[], reasons text[])
RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_held_results.outbox) THEN
    RETURN;
  END IF;
  UPDATE outbox_home.outbox_held AS held
  SET state = CASE outcome WHEN 'refused' THEN 'parked' ELSE outcome END, topic = given.topic, reason = given.reason,
      attempts = attempts + (outcome IN ('parked', 'refused'))::integer, last_at = now(),
      is_refused = CASE outcome WHEN 'refused' THEN true WHEN 'parked' THEN false ELSE is_refused END,
      first_at = CASE WHEN attempts = 0 THEN now() ELSE first_at END,
      holds_topic = CASE WHEN outcome <> 'refused' THEN false
        WHEN held.state = 'parked' THEN held.holds_topic
        ELSE EXISTS (
          SELECT FROM outbox_home.outbox_held AS other
          WHERE other.slot_name = slot AND other.state = 'parked' AND other.is_refused AND other.topic = given.topic
            AND other.last_at > now() - interval '10 minutes') END
  FROM unnest(positions, ids, outcomes, topics, reasons) AS given (position, id, outcome, topic, reason)
  WHERE outcome <> 'delivered' AND held.event_id = given.id AND (held.outbox_table = outbox AND held.row_position = given.position) IS TRUE;
  PERFORM outbox_home.outbox_settle_listed(outbox, array_agg(position), array_agg(id))
  FROM unnest(positions, ids, outcomes) AS given (position, id, outcome) WHERE outcome = 'delivered';
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_results(text, regclass, bigint[], uuid[], text[], text[], text[]) IS
  'Private: settles the held events that Kafka has acknowledged, and records why others stay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a position up to which no row of an outbox waits for the relay of a slot, so that a new session need not examine
-- the rows of all held events again. outbox_advance_held_until stores that position.
--
-- A row that is loaded with a lower position is found only by the relay's next search of the whole table. The result
-- therefore lies before all rows unless it saves much work, and none of the oldest rows contradicts it.
CREATE OR REPLACE FUNCTION outbox_cdc_held_until(slot text, outbox regclass) RETURNS bigint
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  min_rows CONSTANT integer := 5000;
  stored CONSTANT bigint := (outbox_home.outbox_stored_held_until(slot, outbox)).stored;
  saves_work boolean;
BEGIN
  IF stored IS NOT NULL THEN
    EXECUTE format(
      $query$SELECT count(*) FILTER (WHERE NOT (%s AND %s)) = $3 FROM (
         SELECT position, id, aggregate_id, published_at FROM %s
         WHERE published_at IS NULL AND position BETWEEN $1 AND $2 ORDER BY position LIMIT $3) AS event$query$,
      outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox), outbox)
    INTO saves_work USING outbox_home.outbox_first_waiting(outbox), stored, min_rows;
  END IF;
  RETURN CASE WHEN saves_work THEN stored ELSE -9223372036854775808 END;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_until(text, regclass) IS 'Private: a position up to which no row waits for the relay of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the stored position to just before the first row that waits for a slot, and examines a limited number of rows for
-- that. "settled" is a position up to which no further row can appear, which a sequence that caches values does not ensure.
CREATE OR REPLACE FUNCTION outbox_advance_held_until(slot text, outbox regclass, settled bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
AS $function$
DECLARE
  max_rows CONSTANT integer := 250000;
  basis text;
  stored bigint;
  reached bigint;
BEGIN
  SELECT * INTO basis, stored FROM outbox_home.outbox_stored_held_until(slot, outbox);
  IF settled IS NULL OR outbox_home.outbox_sequence_fault(outbox) IS NOT NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$SELECT coalesce((
       SELECT position - 1 FROM (
         SELECT position, id, aggregate_id, published_at, row_number() OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS number
         FROM %s WHERE published_at IS NULL AND position > $1 AND position <= $2 ORDER BY position OFFSET 0) AS event
       WHERE number = $3 OR %s AND %s ORDER BY position LIMIT 1), $2)$query$,
    outbox, outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox))
  INTO reached USING coalesce(stored, -9223372036854775807), greatest(settled, stored), max_rows;
  PERFORM outbox_home.outbox_set_bookmark('held until'::text, slot || ' ' || outbox::oid, basis, reached::numeric, true);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_until(text, regclass, bigint) IS 'Private: part of outbox_advance_bookmarks.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the stored position, or NULL if rows may have begun to wait before it. The basis changes when the outbox or
-- outbox_held is truncated, the sequence is altered, or the shards change.
CREATE OR REPLACE FUNCTION outbox_stored_held_until(slot text, outbox regclass, OUT basis text, OUT stored bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  basis := concat_ws(' ', outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_basis(outbox),
                     pg_relation_filenode($name$outbox_home.outbox_held$name$));
  stored := outbox_home.outbox_bookmark('held until'::text, slot || ' ' || outbox::oid, basis, false);
  IF stored > outbox_home.outbox_last_position(outbox) THEN
    stored := NULL;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_stored_held_until(text, regclass) IS 'Private: part of outbox_cdc_held_until.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists rows of an outbox in outbox_held, unless they are listed. The arrays have one element for each row.
CREATE FUNCTION outbox_cdc_list_held(slot text, outbox regclass, positions bigint[], ids uuid[], hashes bigint[], topics text[], states text[], reasons text[])
RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  INSERT INTO outbox_home.outbox_held_slots AS known (slot_name, added) VALUES (slot, cardinality(ids))
  ON CONFLICT (slot_name) DO UPDATE SET added = known.added + excluded.added, is_served = true;
  INSERT INTO outbox_home.outbox_held (slot_name, outbox_table, committed_at, attempts, row_position, event_id, aggregate_hash, topic, state, reason)
  SELECT slot, outbox, now(), (state = 'parked')::integer, given.*
  FROM unnest(positions, ids, hashes, topics, states, reasons) AS given (position, id, hash, topic, state, reason)
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_list_held(text, regclass, bigint[], uuid[], bigint[], text[], text[], text[]) IS 'Private: lists rows as held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the next page of a slot's held events, in the order of their outboxes and positions. The page begins with the first
-- event after the given one that is not parked, and has only events of that event's outbox.
--
-- is_free is false if the event is parked, or if its aggregate has a held event before the page. is_refused shows that the event
-- has once failed a task.
CREATE FUNCTION outbox_cdc_next_held(slot text, after_outbox regclass, after_position bigint, max_rows integer)
RETURNS TABLE (outbox oid, row_position bigint, event_id uuid, aggregate_hash bigint, topic text, state text, is_free boolean, is_refused boolean)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $function$
  WITH start AS MATERIALIZED (
    SELECT outbox_table, row_position FROM outbox_home.outbox_held
    WHERE slot_name = slot AND (outbox_table, row_position) > (after_outbox, after_position) AND state <> 'parked'
    ORDER BY slot_name, outbox_table, row_position LIMIT 1),
  page AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_held
    WHERE outbox_table = (SELECT outbox_table FROM start) AND row_position >= (SELECT row_position FROM start) AND slot_name || '' = slot
    ORDER BY row_position FETCH FIRST (max_rows) ROWS WITH TIES),
  behind AS MATERIALIZED (
    SELECT hash FROM (SELECT DISTINCT aggregate_hash FROM page) AS aggregates (hash), start,
    LATERAL (
      SELECT outbox_table, row_position FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
      ORDER BY aggregate_hash, slot_name, outbox_table, row_position LIMIT 1) AS oldest -- as in outbox_cdc_held_among
    WHERE (oldest.outbox_table, oldest.row_position) < (start.outbox_table, start.row_position))
  SELECT outbox_table::oid, row_position, event_id, aggregate_hash, topic, state, state <> 'parked' AND aggregate_hash NOT IN (TABLE behind), is_refused
  FROM page ORDER BY row_position
$function$;

COMMENT ON FUNCTION outbox_cdc_next_held(text, regclass, bigint, integer) IS 'Private: the next held events of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the events of a slot that are parked because Kafka, an SMT or a converter has failed the task at them. The CDC relay
-- retries some of them by itself. "attempts" counts the failures since an operator last retried the event, and is_first says
-- whether its aggregate has no earlier held event.
CREATE FUNCTION outbox_cdc_refused_events(slot text)
RETURNS TABLE (outbox oid, row_position bigint, event_id uuid, aggregate_hash bigint, reason text, attempts integer, is_first boolean)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $function$
  SELECT held.outbox_table::oid, held.row_position, held.event_id, held.aggregate_hash, coalesce(held.reason, ''), held.attempts, held.event_id = (
    SELECT oldest.event_id FROM outbox_home.outbox_held AS oldest
    WHERE oldest.aggregate_hash BETWEEN held.aggregate_hash AND held.aggregate_hash AND oldest.slot_name || '' = slot
    ORDER BY oldest.aggregate_hash, oldest.slot_name, oldest.outbox_table, oldest.row_position LIMIT 1) -- as in outbox_cdc_held_among
  FROM outbox_home.outbox_held AS held WHERE slot_name = slot AND is_refused AND state = 'parked'
$function$;

COMMENT ON FUNCTION outbox_cdc_refused_events(text) IS 'Private: the events of a slot that were parked after they had failed a task.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replaces columns of a parked event with the values in the JSON object "corrections". A parked event is one that the relay
-- cannot send, and that waits for an operator. Operators call this function, directly or through outboxctl. The event stays
-- parked until outbox_release is called.
--
-- The event keeps its position, so the later events of its original aggregate stay behind it.
CREATE OR REPLACE FUNCTION outbox_correct(event_id uuid, corrections jsonb, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_correct'::text, outbox);
  is_parked boolean;
BEGIN
  IF (jsonb_typeof(corrections) = 'object' AND corrections - '{aggregate_type, aggregate_id, event_type, payload, headers}'::text[] = '{}') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_correct: expected an object with some of aggregate_type, aggregate_id, event_type, payload and headers.',
      HINT = 'For example ''{"event_type": "OrderPlaced", "payload": {"total": 12}}''.';
  END IF;
  PERFORM FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox AND held.event_id = event_id AND held.state <> 'queued' FOR UPDATE;
  is_parked := FOUND;
  IF NOT is_parked AND parked IS NOT NULL THEN
    EXECUTE format('SELECT true FROM %s WHERE event_id = $1 AND state = ''parked'' FOR UPDATE', parked) INTO is_parked USING event_id;
  END IF;
  IF is_parked IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_correct: %s is not a parked event of %s.', event_id, outbox),
      HINT = 'outboxctl parked list shows the IDs.';
  END IF;
  EXECUTE format(
    $sql$UPDATE %s SET
      aggregate_type = coalesce($2 ->> 'aggregate_type', aggregate_type), aggregate_id = coalesce($2 ->> 'aggregate_id', aggregate_id),
      event_type = coalesce($2 ->> 'event_type', event_type), payload = coalesce($2 -> 'payload', payload), headers = coalesce($2 -> 'headers', headers)
    WHERE id = $1 AND published_at IS NULL$sql$, outbox)
  USING event_id, corrections;
END
$function$;

COMMENT ON FUNCTION outbox_correct(uuid, jsonb, regclass) IS
  'Replaces columns of a parked event with the members of a JSON object. The event stays parked until outbox_release. It needs the owner role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Corrects a batch of undelivered events, and releases them to be sent. outboxctl selects the events from the result of
-- outbox_pending_events, and calls this function once for each batch. All calls share one transaction, and is_last is true
-- in the last call.
--
-- The arrays have one element for each event. event_ids identifies the events, and lsns is ignored. The arrays whose names start with
-- new_ hold the corrected values. In particular, new_types has the aggregate types, and new_ids has the aggregate IDs. A
-- NULL element leaves that column of the event unchanged.
--
-- A held event keeps its position and its aggregate_hash, so it stays in order with the events of its original aggregate. After
-- the last batch, outbox_resume_repaired makes the relays pick up the corrected events.
CREATE OR REPLACE FUNCTION outbox_correct_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean,
  new_types text[], new_ids text[], new_event_types text[], new_payloads jsonb[], new_headers jsonb[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
BEGIN
  -- IS TRUE leaves only the index on the ID, whatever the statistics say.
  UPDATE outbox_home.outbox_held
  SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
  WHERE event_id = ANY (event_ids) AND (outbox_table = outbox) IS TRUE;

  EXECUTE format(
    'UPDATE %s AS event SET
       aggregate_type = coalesce(given.aggregate_type, event.aggregate_type), aggregate_id = coalesce(given.aggregate_id, event.aggregate_id),
       event_type = coalesce(given.event_type, event.event_type), payload = coalesce(given.payload, event.payload), headers = coalesce(given.headers, event.headers)
     FROM unnest($1, $2, $3, $4, $5, $6) AS given (id, aggregate_type, aggregate_id, event_type, payload, headers)
     WHERE event.id = given.id AND num_nulls(published_at) = 1', outbox)
  USING event_ids, new_types, new_ids, new_event_types, new_payloads, new_headers;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_correct_pending(regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]) IS
  'Private: corrects and releases a batch of outbox_pending_events. NULL keeps a column.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards a batch of pending events, whether or not they are held or parked. outboxctl passes all batches in one transaction,
-- and is_last is true for the last one. "lsns" is ignored. It stays, because outboxctl of other releases passes it.
--
-- The function deletes transient rows, and marks the others. It records the IDs in outbox_discarded, because "outboxctl replay"
-- omits those events unless the operator names them. A held transient event needs no such entry.
CREATE OR REPLACE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  deleted uuid[];
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);

  PERFORM outbox_home.outbox_settle_listed(outbox, array_agg(row_position), array_agg(event_id))
  FROM outbox_home.outbox_held WHERE event_id = ANY (event_ids) AND (outbox_table = outbox) IS TRUE;
  PERFORM set_config('outbox.marking', 'on', true);
  EXECUTE format(
    'WITH gone AS (DELETE FROM %s WHERE id = ANY ($1) AND num_nulls(published_at) = 1 AND transient RETURNING id) SELECT ARRAY(TABLE gone)', outbox)
  INTO deleted USING event_ids;
  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox) USING event_ids;
  PERFORM set_config('outbox.marking', '', true);
  EXECUTE format(
    'INSERT INTO %s SELECT $2, id FROM %s WHERE id = ANY ($1) AND published_at >= now() UNION SELECT $2, unnest($3) ON CONFLICT DO NOTHING',
    $name$outbox_home.outbox_discarded$name$, outbox)
  USING event_ids, outbox, deleted;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: discards a batch of pending events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the undelivered events of an outbox in order, without their payloads and headers. outboxctl calls this function to
-- show events, and to select the events to correct or discard. The list has two parts.
--
-- The first part is the events that the CDC relay holds. Their LSN is returned as 0.
--
-- The second part is the rows of the outbox table that the polling relay has yet to send. Their LSN is returned as -1. A
-- row whose published_at is NULL does not always belong in this part, because the CDC relay's backlog is left out.
-- The function therefore lists such a row only in these cases:
-- - The row is parked, which means that the polling relay has failed to send it and has stopped retrying.
-- - The table outbox_registry says that the outbox's relay is "polling".
-- - outbox_registry says that the relay is "unknown", and the polling relay's table of parked events has any row, which
--   suggests that the outbox is polled.
--
-- An operator can change the aggregate type of a parked row with outbox_correct. The stored reason for parking then refers
-- to the old type, so the second part shows "corrected" in place of that reason.
CREATE OR REPLACE FUNCTION outbox_pending_events(outbox regclass)
RETURNS TABLE (event_id uuid, lsn bigint, state text, reason text, aggregate_hash bigint, aggregate_type text, topic text)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  RETURN QUERY EXECUTE format(
    $sql$SELECT event_id, 0::bigint, CASE WHEN holds_topic THEN 'holds_topic' WHEN state LIKE 'topic%%' THEN 'awaits_topic' ELSE state END,
       CASE state WHEN 'parked' THEN reason ELSE state END, aggregate_hash,
       (SELECT aggregate_type::text FROM %s WHERE id = held.event_id AND (position = held.row_position) IS TRUE LIMIT 1), nullif(topic, '')
     FROM %s AS held WHERE outbox_table = $1 ORDER BY row_position$sql$, outbox, $name$outbox_home.outbox_held$name$)
  USING outbox;
  IF parked IS NOT NULL THEN
    -- Under CDC, an unpublished row may have been sent. After outbox_correct, the reason is that of another aggregate type.
    RETURN QUERY EXECUTE format(
      $sql$SELECT id, -1::bigint, coalesce(parked.state, 'queued'),
        CASE WHEN parked.aggregate_type <> event.aggregate_type THEN 'corrected' ELSE coalesce(parked.reason, 'queued') END,
        hashtextextended(concat_ws(' ', event.aggregate_type, event.aggregate_id), 0), event.aggregate_type::text, NULL::text
      FROM %1$s AS event LEFT JOIN %2$s AS parked ON parked.event_id = id AND parked.state = 'parked'
      WHERE published_at IS NULL AND (parked.state IS NOT NULL OR $1 = 'polling' OR $1 = 'unknown' AND EXISTS (TABLE %2$s)) ORDER BY position$sql$,
      outbox, parked)
    USING (outbox_home.outbox_entry(outbox)).relay;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_pending_events(regclass) IS
  'Private: the held events of an outbox and those that the polling relay has yet to send, in order and without content.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards events in outbox_held, or releases them for a retry, and returns their IDs. outbox_discard and outbox_release
-- call it. outbox_held is the table in which the CDC relay lists ("holds") the events that it cannot send yet. The
-- function applies to two kinds of held event:
--
-- - Parked events. The relay has given up on sending them, and leaves the decision to an operator.
-- - Events that wait because their topic does not exist, or because Kafka denies access to that topic.
--
-- The function takes these steps:
--
-- 1. It increments the counter outbox_held_slots.operator_changes. When the CDC relay sees the new number, it reads all its
--    held events again. This update comes first so that the tables are locked in the same order as in
--    outbox_cdc_list_held.
-- 2. It discards or releases ("resolves") the events. An event that waits for its topic is resolved only if event_ids
--    contains its ID. If "discard" is true, the function settles their rows. Otherwise it changes their state to
--    'queued', and event_ids can be NULL to release all parked events.
CREATE OR REPLACE FUNCTION outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean) RETURNS uuid[]
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
  positions bigint[];
BEGIN
  -- First, as in outbox_cdc_list_held. The relay reads all its held events again when it sees the new number.
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    SELECT coalesce(array_agg(event_id), '{}'), array_agg(row_position) INTO resolved, positions FROM (
      SELECT * FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids) FOR UPDATE) AS chosen;
    PERFORM outbox_home.outbox_settle_listed(outbox, positions, resolved);
  ELSE
    WITH released AS (
      UPDATE outbox_home.outbox_held SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
      WHERE outbox_table = outbox AND (state = 'parked' AND event_ids IS NULL OR state = ANY (stopped) AND event_id = ANY (event_ids))
      RETURNING event_id)
    SELECT ARRAY(SELECT event_id FROM released) INTO resolved;
  END IF;
  RETURN resolved;
END
$function$;

COMMENT ON FUNCTION outbox_resolve_held(regclass, uuid[], boolean) IS
  'Private: part of outbox_release and outbox_discard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes the relays pick up the events that an operator has corrected or discarded. outboxctl passes such events in batches
-- to outbox_correct_pending or outbox_discard_pending, and both call this function after the last batch, because it takes
-- locks that block the relays.
--
-- 1. For the CDC relay, the function increments the counter outbox_held_slots.operator_changes. When the relay sees the new
--    number, it rereads outbox_held, the table of the events that it could not send yet.
-- 2. The polling relay "parks" an event that it cannot send, by listing the event in the table <outbox>_parked. The
--    function deletes the entries of the corrected and discarded events, so that those events are not parked any more. This
--    cannot be done batch by batch. Until this transaction commits, the relay sees the events unchanged, so it may park an
--    event whose batch has already run. The function therefore locks <outbox>_parked, and then deletes the entries for all
--    batches.
--
-- Step 2 has to find the changed rows of all batches. Such a row is gone, or its xmin is the ID of the current
-- transaction. All batches must therefore share one transaction. They must not use savepoints either, because a row that is
-- changed after a savepoint gets the ID of a subtransaction as its xmin.
CREATE OR REPLACE FUNCTION outbox_resume_repaired(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1;

  IF parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE coalesce((SELECT bool_or(xmin = pg_current_xact_id()::xid) FROM %s WHERE id = parked.event_id), true)',
      parked, outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_resume_repaired(regclass) IS
  'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the tables, views and routines that the outbox migrations have created, and looks up each of them in the catalog.
-- Migrations, admin/1_roles.sql and outboxctl use the result to tell our objects from the user's objects in the same
-- schema.
--
-- scripts/migration generates the list in the body. The list is kept in a function instead of a table, because tests
-- truncate tables and a dump can omit their rows. Each entry has a signature, which is the argument types of a routine, or
-- the columns of a table or view. An object counts as ours only if it has both the name and the signature. The result
-- columns relation and routine identify that object, and are NULL if it is missing.
--
-- The result also includes the trigger functions outbox_forward_*, which outbox_adopt generates for adopted tables. An
-- upgraded installation has outbox_mark_published until outboxctl install drops it, and the result includes it until then.
CREATE OR REPLACE FUNCTION outbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('function', 'outbox_accepts_binary', 'outbox_registry'),
    ('procedure', 'outbox_adopt', 'regclass, text, text, jsonb, text[], text, text, boolean, regclass, integer, interval, interval, text, text, boolean, boolean, boolean'),
    ('procedure', 'outbox_adopt_must_be_called_outside_a_transaction_block', ''),
    ('function', 'outbox_adoption_attempt', 'outbox_adoptions, text[]'),
    ('function', 'outbox_adoption_bypass', 'regclass'),
    ('function', 'outbox_adoption_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_condition', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_fault', 'outbox_adoptions'),
    ('function', 'outbox_adoption_findings', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_flags', 'text'),
    ('function', 'outbox_adoption_forward', 'outbox_adoptions'),
    ('function', 'outbox_adoption_hand_back', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_marker', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_triggers', 'outbox_adoptions'),
    ('table', 'outbox_adoption_held', 'adoption_id, held_order, is_update, source_row'),
    ('function', 'outbox_adoption_id_problem', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_is_schedule', 'text'),
    ('function', 'outbox_adoption_mentions', 'text, text'),
    ('function', 'outbox_adoption_named', 'outbox_adoptions'),
    ('function', 'outbox_adoption_of', 'regclass'),
    ('function', 'outbox_adoption_order', 'regclass, text'),
    ('function', 'outbox_adoption_order_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_other_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_problem', 'regclass'),
    ('table', 'outbox_adoption_queue', 'event_id, aggregate_type, aggregate_id, event_type, payload, headers, adoption_id, queue_order'),
    ('table', 'outbox_adoption_rows', 'adoption_id, source_id, fingerprint, listed_at'),
    ('function', 'outbox_adoption_state_columns', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_step', 'outbox_adoptions, text, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_tables', 'regclass'),
    ('function', 'outbox_adoption_trial', 'outbox_adoptions, boolean, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_trial_rows', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_unique_keys', 'outbox_adoptions'),
    ('function', 'outbox_adoption_unmarked', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_waiting_index', 'outbox_adoptions'),
    ('function', 'outbox_adoption_warn_order', 'outbox_adoptions'),
    ('table', 'outbox_adoptions', 'source_table, outbox_table, id, columns, constants, header_columns, backlog, slot_name, publication_name, state, source_schema, source_name, waiting, waiting_columns, order_by, send_updates, send_early, tracking, presumed_sent, has_gap, is_salted, trigger_version'),
    ('function', 'outbox_advance_bookmarks', 'text'),
    ('function', 'outbox_advance_held_bookmark', 'regclass'),
    ('function', 'outbox_advance_held_until', 'text, regclass, bigint'),
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_convert', 'text, text, pg_lsn, timestamp with time zone, bigint'),
    ('function', 'outbox_cdc_convert_events', 'text, regclass, jsonb[], pg_lsn[], bigint'),
    ('function', 'outbox_cdc_converted', 'text, boolean'),
    ('function', 'outbox_cdc_flush', 'text'),
    ('function', 'outbox_cdc_forget', 'uuid, bigint'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_results', 'text, regclass, bigint[], uuid[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_until', 'text, regclass'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_list_held', 'text, regclass, bigint[], uuid[], bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_next_held', 'text, regclass, bigint, integer'),
    ('function', 'outbox_cdc_number', 'text, uuid, bigint, regclass, boolean, bigint[], uuid[]'),
    ('function', 'outbox_cdc_obstacle', 'text, text'),
    ('function', 'outbox_cdc_outboxes', 'text, text'),
    ('function', 'outbox_cdc_refused_events', 'text'),
    ('function', 'outbox_cdc_register', 'text, text, boolean'),
    ('function', 'outbox_cdc_resume', 'text, uuid, bigint'),
    ('function', 'outbox_cdc_sequences', 'oid[]'),
    ('function', 'outbox_cdc_settle_rows', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_slot_fault', 'text, text'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_tidy', 'text, integer'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_event', 'oid, text, text, text, jsonb, jsonb, timestamp with time zone'),
    ('function', 'outbox_check_names', 'text, text, text, integer'),
    ('function', 'outbox_check_one_table', 'outbox_adoptions'),
    ('function', 'outbox_cleanup', 'interval, integer, regclass'),
    ('function', 'outbox_cleanup_adopted', 'regclass, timestamp with time zone, integer'),
    ('function', 'outbox_clear_gap', 'regclass'),
    ('function', 'outbox_clear_quarantine', 'regclass'),
    ('function', 'outbox_cluster', ''),
    ('function', 'outbox_column_type', 'regclass, text'),
    ('function', 'outbox_complete_publication', 'regclass'),
    ('function', 'outbox_correct', 'uuid, jsonb, regclass'),
    ('function', 'outbox_correct_pending', 'regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]'),
    ('function', 'outbox_count_held', 'regclass, text[]'),
    ('function', 'outbox_count_pending', 'regclass'),
    ('function', 'outbox_count_unsent', 'outbox_adoptions'),
    ('function', 'outbox_create', 'text, text, text, text, integer'),
    ('function', 'outbox_create_aliases', 'outbox_adoptions'),
    ('function', 'outbox_create_keep_triggers', 'regclass'),
    ('function', 'outbox_create_overload', 'regclass, text, text, text, text, text, text'),
    ('function', 'outbox_create_partitioned', 'text, text, integer, text, text, integer'),
    ('function', 'outbox_create_partitions', 'regclass, integer, date'),
    ('function', 'outbox_create_polling', 'regclass'),
    ('function', 'outbox_create_replay_trigger', 'regclass'),
    ('function', 'outbox_create_table', 'regclass, text, text'),
    ('function', 'outbox_create_wrapper', 'regclass, text, text, text, text, text'),
    ('function', 'outbox_create_writer', 'outbox_registry, text, boolean, regtype, text, text, text'),
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
    ('function', 'outbox_dump_roles', ''),
    ('function', 'outbox_end_adoption', 'regclass, text'),
    ('function', 'outbox_entry', 'regclass'),
    ('function', 'outbox_event_id', 'uuid, text'),
    ('function', 'outbox_expired_partitions', 'regclass, interval, name[]'),
    ('function', 'outbox_explicit_topics', 'regclass'),
    ('function', 'outbox_fill', 'text, jsonb'),
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_first_held', 'regclass'),
    ('function', 'outbox_first_waiting', 'regclass'),
    ('function', 'outbox_function_name', 'regclass, text'),
    ('function', 'outbox_generate_functions', 'outbox_registry'),
    ('function', 'outbox_generate_names', 'outbox_registry'),
    ('function', 'outbox_generate_order', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_give_up_slots', 'regclass'),
    ('function', 'outbox_grants', 'regclass'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, outbox_table, event_id, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, row_position'),
    ('function', 'outbox_held_basis', ''),
    ('function', 'outbox_held_condition', 'regclass'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, is_served, operator_changes, added'),
    ('function', 'outbox_highest_position', 'regclass'),
    ('function', 'outbox_installed_objects', ''),
    ('function', 'outbox_installed_version', ''),
    ('function', 'outbox_is_forwarded', 'regclass'),
    ('function', 'outbox_is_outbox', 'regclass'),
    ('function', 'outbox_is_owned', 'regclass'),
    ('function', 'outbox_is_plain_name', 'text'),
    ('function', 'outbox_is_published', 'regclass, text'),
    ('function', 'outbox_is_replaying', 'regclass, bigint'),
    ('function', 'outbox_is_replaying_day', 'regclass, timestamp with time zone, timestamp with time zone'),
    ('function', 'outbox_keep', ''),
    ('function', 'outbox_keep_pages', 'regclass'),
    ('function', 'outbox_lacks_slot', 'outbox_registry'),
    ('function', 'outbox_last_position', 'regclass'),
    ('function', 'outbox_list_adopted', 'outbox_adoptions, text, text[]'),
    ('function', 'outbox_map_adoption', 'regclass, regclass, jsonb, jsonb, text[], text, text'),
    ('function', 'outbox_map_columns', 'regclass, jsonb, jsonb'),
    ('function', 'outbox_map_headers', 'regclass, text[]'),
    ('function', 'outbox_marker_obstacle', 'outbox_adoptions'),
    ('function', 'outbox_merge_constraints', ''),
    ('function', 'outbox_merge_headers', 'text, jsonb'),
    ('function', 'outbox_need_owned', 'regclass'),
    ('function', 'outbox_need_parked_table', 'text, regclass'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_spill_check', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_order_problem', 'regclass'),
    ('function', 'outbox_parked_table', 'regclass'),
    ('function', 'outbox_partition_kept_because', 'regclass, regclass'),
    ('function', 'outbox_partition_open_because', 'regclass, timestamp with time zone'),
    ('function', 'outbox_partitions', 'regclass'),
    ('function', 'outbox_pause_writers', 'regclass, interval, timestamp with time zone, text'),
    ('function', 'outbox_pending_events', 'regclass'),
    ('function', 'outbox_plan_adoption', 'outbox_adoptions, text, text, boolean'),
    ('function', 'outbox_plan_backlog', 'outbox_adoptions, boolean'),
    ('function', 'outbox_polled_until', 'regclass'),
    ('function', 'outbox_polling_register', 'regclass, boolean'),
    ('function', 'outbox_properties', 'text'),
    ('function', 'outbox_prune_unmoved', 'regclass'),
    ('table', 'outbox_quarantine_resolved', 'record, outcome, resolved_at'),
    ('table', 'outbox_quarantined', 'table_name, event_id, column_texts'),
    ('function', 'outbox_queue_backlog', 'outbox_adoptions'),
    ('function', 'outbox_queue_held', 'outbox_adoptions'),
    ('function', 'outbox_queue_rows', 'outbox_adoptions, text, text, text'),
    ('function', 'outbox_read_integer', 'bytea, integer, integer'),
    ('function', 'outbox_read_slot', 'text, text, pg_lsn, name, oid[]'),
    ('function', 'outbox_read_status', ''),
    ('function', 'outbox_read_string', 'bytea'),
    ('function', 'outbox_read_until', 'text'),
    ('function', 'outbox_refuse_adoption', 'regclass, text, text'),
    ('function', 'outbox_refuse_trigger', 'text, bigint, bigint'),
    ('function', 'outbox_regenerate', 'regclass'),
    ('table', 'outbox_registry', 'outbox_table, slot_name, publication_name, shards, relay, relay_since, possible_gap, possible_gap_at, adopted_publication, publish_errors, publish_error, publish_error_at, quarantined_events, binary_payloads, text_only_relays'),
    ('function', 'outbox_reinsert', 'regclass, uuid, bigint, bigint'),
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate, follow_ups'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_restore_events', 'regclass, jsonb[]'),
    ('function', 'outbox_resume_repaired', 'regclass'),
    ('function', 'outbox_retry_unsettled', 'regclass, integer'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('table', 'outbox_run_rows', 'run, first_number, slot_name, outbox_table, are_held, positions, ids'),
    ('table', 'outbox_runs', 'run, slot_name, last_number, noted_at'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_sequence_fault', 'regclass'),
    ('function', 'outbox_served_by', 'text'),
    ('function', 'outbox_served_filter', 'text, regclass'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_relay', 'text, regclass'),
    ('function', 'outbox_settle_listed', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_settle_rows', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('table', 'outbox_slots', 'slot_name, undecodable_at, relay_publication, relay_cluster, is_dropped, spill_checked_at, obstacle, rowless_until, had_removals'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, max_event_age, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, parked_events_estimated, pending_rows, table_bytes'),
    ('function', 'outbox_stored_held_until', 'text, regclass'),
    ('function', 'outbox_table_bytes', 'regclass'),
    ('function', 'outbox_take_slot', 'outbox_adoptions'),
    ('function', 'outbox_takeover_problem', 'text, text'),
    ('function', 'outbox_template_array_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_order_trigger', 'outbox_registry'),
    ('function', 'outbox_template_parts', 'regclass, boolean'),
    ('function', 'outbox_template_retained', 'jsonb'),
    ('function', 'outbox_template_row_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_transient', 'regclass, jsonb'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_topic_condition', 'regclass'),
    ('function', 'outbox_try_adoption', 'outbox_adoptions, integer, interval, interval'),
    ('function', 'outbox_try_settling', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('table', 'outbox_unmoved', 'outbox_table, failed_at, position, error_code'),
    ('table', 'outbox_unsettled', 'outbox_table, position, id, reason, acknowledged_at, retries'),
    ('function', 'outbox_use_slots', 'regclass'),
    ('function', 'outbox_uuidv7', ''),
    ('function', 'outbox_waiting_basis', 'regclass'),
    ('function', 'outbox_waiting_condition', 'regclass'),
    ('function', 'outbox_wal_end', '')
  ), home AS (SELECT to_regnamespace($name$outbox_home$name$) AS schema)
  SELECT kind, name::name, CASE WHEN kind IN ('function', 'procedure') THEN signature END,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')
       AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = oid) @> string_to_array(signature, ', ')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND kind IN ('function', 'procedure')
       AND replace(replace(oidvectortypes(proargtypes), schema || '.', ''), '"', '') = signature)
  FROM listed, home
  UNION ALL
  SELECT 'function', proname, '', NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname ~ '^outbox_forward_[0-9a-f]{8}$' AND prorettype = 'trigger'::regtype AND prosecdef
  UNION ALL
  SELECT 'function', proname, oidvectortypes(proargtypes), NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname = 'outbox_mark_published' AND proargnames = '{batch, outbox, slot, publication, shards}'
    AND prosrc ~ '^[[:space:]]*SELECT 0[[:space:]]*$'
$function$;

COMMENT ON FUNCTION outbox_installed_objects() IS
  'Lists the tables, views and routines that all outboxes of this schema share, with the argument types of each routine. relation and routine are NULL if the object is missing. Each outbox in outbox_registry also has its table, its write functions and its table of parked events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the schema's version, which is the number of its last outbox migration. scripts/migration writes that number into
-- the body. Our tools also read the number from the function's source text in pg_proc, because their role may lack the
-- privilege to call the function. The line with the number, including its comment, must therefore keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 46 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first reason why an outbox's positions may not have the order of commits, or
-- NULLs if there is none. A failure of the trigger is reported for ten minutes.
CREATE OR REPLACE FUNCTION outbox_order_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  effect CONSTANT text := format('Events of %s can arrive out of order', outbox);
  sequence CONSTANT text := pg_get_serial_sequence(outbox::text, 'position');
  unmoved outbox_home.outbox_unmoved;
BEGIN
  code := outbox_home.outbox_sequence_fault(outbox);
  SELECT * INTO unmoved FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox ORDER BY failed_at DESC LIMIT 1;
  IF code = 'sequence_cached' THEN
    message := format(
      'The relay sends no events of %s, because sequence %2$s does not hand out its values in order. Run ALTER SEQUENCE %2$s CACHE 1 INCREMENT 1.', outbox, sequence);
  ELSIF code = 'sequence_restarted' THEN
    message := format(
      '%s, because sequence %s was set back while rows were pending. This ends when those rows are delivered. If some are parked or held, run SELECT setval(%2$L, %s).',
      effect, sequence, outbox_home.outbox_highest_position(outbox));
  ELSIF EXISTS (
    SELECT FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part)
    WHERE NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = part AND tgname = 'outbox_order' AND tgenabled IN ('O', 'A')))
  THEN
    code := 'order_trigger_off';
    message := format(
      '%s, because its trigger outbox_order is disabled or missing. As the table''s owner, run SELECT %s(%3$L); ALTER TABLE %3$s ENABLE TRIGGER outbox_order. If a function of yours is named %4$I, rename it first.',
      effect, $name$outbox_home.outbox_regenerate$name$, outbox, (SELECT relname || '_order' FROM pg_class WHERE oid = outbox));
  ELSIF unmoved.failed_at > now() - interval '10 minutes' THEN
    code := 'order_move_failed';
    message := format(
      '%s, because the trigger outbox_order has failed with SQLSTATE %s. Check that the table''s triggers, rules and publications allow an UPDATE of the columns position and first_position. Triggers run as the outbox''s owner, without a search path. This report ends ten minutes after the last failure.',
      effect, unmoved.error_code);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_order_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the source of the trigger function <table>_order, which gives an outbox's positions the order of commits.
--
-- A row gets its position when it is inserted. If its transaction then waits for the aggregate's row, another transaction
-- can overtake it: that one commits first, although its event has the later position. The trigger is deferred, so it runs
-- when the transaction has all its row locks, and sees the events of every transaction that had one of them before. If one
-- of those is pending, belongs to one of our aggregates and has a later position, all our rows move to new positions.
--
-- The trigger fires for each row. A call decides for its row and all later ones, and notes their range in a setting, which
-- ends with the transaction or savepoint. An earlier row fires afterwards only if its statement has nested another insert.
-- These cases move without a check:
--
-- - Above READ COMMITTED, the snapshot hides the other transaction. The rows move whenever somebody else has drawn a position.
-- - Under SERIALIZABLE, an index scan would also make concurrent writers fail. Each call therefore moves only its own row,
--   unless a later row has fired before.
-- - A transaction that has stayed open for long would have to read too many rows.
--
-- A visible row belongs to us if its transaction is in progress. Comparing xmin alone would miss the rows of a savepoint.
CREATE OR REPLACE FUNCTION outbox_template_order_trigger(entry outbox_registry) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill($template$
#variable_conflict use_variable
DECLARE
  last_drawn bigint;
  own_last bigint;
  decided int8range;
  isolation text;
  must_move boolean;
  own_rows refcursor;
  own record;
  new_place record;
BEGIN
  last_drawn := pg_sequence_last_value({{sequence}});
  isolation := current_setting('transaction_isolation');
  IF (NEW.position < last_drawn) IS NOT TRUE THEN
    IF isolation = 'serializable' THEN
      PERFORM set_config({{decided}}, int8range(NEW.position, NEW.position, '[]')::text, true);
    END IF;
    RETURN NULL;
  END IF;
  decided := nullif(current_setting({{decided}}, true), '');
  IF NEW.position <@ decided OR NEW.published_at IS NOT NULL THEN
    RETURN NULL;
  END IF;

  BEGIN
    own_last := currval({{sequence}});
  EXCEPTION WHEN object_not_in_prerequisite_state THEN
    NULL;
  END;
  IF (own_last >= NEW.position) IS NOT TRUE THEN
    RETURN NULL; -- The session has supplied the position, as a restore does.
  ELSIF isolation = 'serializable' AND (NEW.position < lower(decided)) IS NOT TRUE THEN
    own_last := NEW.position;
  END IF;

  IF isolation = 'serializable' OR last_drawn - own_last > 10000 THEN
    must_move := true;
  ELSIF isolation = 'repeatable read' THEN
    must_move := own_last < last_drawn OR own_last - NEW.position >= (
      SELECT count(*) FROM {{table}} WHERE published_at IS NULL AND position BETWEEN NEW.position AND own_last AND {{is_own}});
  ELSIF own_last = NEW.position THEN
    PERFORM FROM {{table}}
    WHERE published_at IS NULL AND position > NEW.position AND position <= last_drawn
      AND (aggregate_id = NEW.aggregate_id AND aggregate_type = NEW.aggregate_type) IS TRUE LIMIT 1;
    IF NOT FOUND THEN
      RETURN NULL;
    END IF;
    must_move := true;
  ELSE
    PERFORM FROM (
      SELECT aggregate_type, aggregate_id, position, {{is_own}} AS is_own FROM {{table}}
      WHERE published_at IS NULL AND position BETWEEN NEW.position AND last_drawn OFFSET 0) AS recent
    GROUP BY aggregate_id, aggregate_type HAVING min(position) FILTER (WHERE is_own) < max(position) FILTER (WHERE NOT is_own) LIMIT 1;
    must_move := FOUND;
  END IF;

  IF must_move THEN
    IF own_last = NEW.position THEN
      OPEN own_rows FOR
        SELECT tableoid, ctid, created_at, {{event}} AS event FROM {{table}}
        WHERE tableoid = TG_RELID AND ctid = (SELECT currtid2(TG_RELID::regclass::text, NEW.ctid)) {{in_new_partition}};
    ELSE
      OPEN own_rows FOR
        SELECT tableoid, ctid, created_at, {{event}} AS event FROM {{table}}
        WHERE published_at IS NULL AND position BETWEEN NEW.position AND own_last AND {{is_own}}
        ORDER BY coalesce(first_position, position);
    END IF;
    FETCH own_rows INTO own;
    IF NOT FOUND THEN
      CLOSE own_rows;
      RETURN NULL; -- The row was deleted. If outbox_keep has put it back, the new row fires too.
    END IF;
    WHILE FOUND LOOP
      UPDATE {{table}} SET position = DEFAULT, first_position = coalesce(first_position, position)
      WHERE tableoid = own.tableoid AND ctid = own.ctid {{in_own_partition}} RETURNING ctid INTO new_place;
      -- A user's trigger can skip the update, or take it for a sign of delivery and remove or clear the event.
      PERFORM FROM {{table}} WHERE tableoid = own.tableoid AND ctid = new_place.ctid {{in_own_partition}} AND {{event}} = own.event;
      IF NOT FOUND THEN
        RAISE triggered_action_exception;
      END IF;
      FETCH own_rows INTO own;
    END LOOP;
    CLOSE own_rows;
    -- A deferred update trigger has to run now, because its error would later fail the commit.
    FOR own IN
      SELECT connamespace::regnamespace AS home, conname FROM pg_trigger JOIN pg_constraint ON pg_constraint.oid = tgconstraint
      WHERE tgrelid = TG_RELID AND tgdeferrable AND tgtype & 16 <> 0 AND contype = 't'
    LOOP
      EXECUTE format('SET CONSTRAINTS %s.%I IMMEDIATE', own.home, own.conname);
    END LOOP;
  END IF;
  PERFORM set_config({{decided}}, int8range(NEW.position, own_last, '[]')::text, true);
  RETURN NULL;
EXCEPTION WHEN insufficient_resources OR io_error THEN
  RAISE; -- The record of the failure could lack disk or memory too, and the writer can retry.
WHEN OTHERS OR assert_failure THEN
  PERFORM set_config({{decided}}, int8range(NULL, last_drawn, '[]')::text, true);
  BEGIN
    INSERT INTO {{unmoved}} VALUES (coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass), clock_timestamp(), NEW.position, SQLSTATE);
  EXCEPTION WHEN insufficient_resources OR io_error THEN
    RAISE;
  WHEN OTHERS THEN
    RAISE WARNING 'The events in %.% may not have the order of commits. [Hint: do not make a transaction read-only after it has appended an event]', TG_TABLE_SCHEMA, TG_TABLE_NAME;
  END;
  RETURN NULL;
END
$template$::text, jsonb_build_object(
    'table', entry.outbox_table::text,
    'sequence', quote_literal(pg_get_serial_sequence(entry.outbox_table::text, 'position')) || '::regclass',
    'decided', quote_literal('outbox.ordered_' || md5(entry.outbox_table::text)),
    'event', 'ROW(id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)'::text,
    'unmoved', $name$outbox_home.outbox_unmoved$name$::text,
    -- A savepoint's ID is later than its transaction's, and the difference of their ages gives it in 64 bits.
    'is_own', $sql$CASE
        WHEN age(xmin) >= (SELECT age(pg_current_xact_id()::xid)) THEN xmin = (SELECT pg_current_xact_id()::xid)
        ELSE pg_xact_status(((SELECT pg_current_xact_id()::text::bigint + age(pg_current_xact_id()::xid)) - age(xmin))::text::xid8) = 'in progress' END$sql$::text,
    'in_new_partition', CASE relkind WHEN 'p' THEN 'AND created_at = NEW.created_at' ELSE '' END,
    'in_own_partition', CASE relkind WHEN 'p' THEN 'AND created_at = own.created_at' ELSE '' END))
  FROM pg_class WHERE oid = entry.outbox_table
$function$;

COMMENT ON FUNCTION outbox_template_order_trigger(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates the missing daily partitions of an outbox, from first_day to days_ahead days later, and returns how many it has
-- created. A daily housekeeping job calls it, as does outbox_create_partitioned.
--
-- 1. It locks the outbox in SHARE UPDATE EXCLUSIVE mode, so that two concurrent calls do not create the same partitions.
--    Writers do not wait for that lock, and they do not queue behind a request for it.
-- 2. It finds the gaps, which are the days or parts of days that no partition covers. It uses the bounds of the existing
--    partitions instead of their names, because a user may have created partitions that are longer or shorter than a day.
-- 3. It creates a table named <outbox>_p<yyyymmdd> for each gap. If that name is taken, it appends a number. The table is
--    created without INCLUDING IDENTITY, because the column "position" gets its values from the identity sequence of the
--    parent table.
-- 4. It attaches the table as a partition. The table is empty, so attaching it scans nothing and needs no CHECK constraint.
--
-- CREATE TABLE ... PARTITION OF could replace steps 3 and 4, but it would lock out all writers.
CREATE OR REPLACE FUNCTION outbox_create_partitions(
  outbox regclass, days_ahead integer DEFAULT 7, first_day date DEFAULT (now() AT TIME ZONE 'UTC')::date
) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC'
SET datestyle = 'ISO'
AS $function$
DECLARE
  default_partition regclass;
  home regnamespace;
  outbox_name name;
  outbox_owner regrole;
  gap tstzrange;
  partition_name text;
  made integer := 0;
BEGIN
  SELECT partition INTO default_partition FROM outbox_home.outbox_partitions(outbox) WHERE starts IS NULL;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has a default partition: each new partition would lock and scan %s.', outbox, default_partition),
      HINT = 'Detach it, create the partitions, then move its rows.';
  END IF;
  IF (days_ahead BETWEEN 0 AND 366 AND isfinite(first_day)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of %s: expected 0 to 366 days ahead of a day, found %s days ahead of %s.',
                       outbox, coalesce(days_ahead::text, 'NULL'), coalesce(first_day::text, 'NULL'));
  END IF;
  SELECT relnamespace, relname, relowner INTO STRICT home, outbox_name, outbox_owner FROM pg_class WHERE oid = outbox;
  IF octet_length(outbox_name) > 50 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Partitioned outbox %s: expected a name of at most 50 bytes, found %s bytes.',
                       outbox, octet_length(outbox_name)),
      HINT = 'PostgreSQL truncates names to 63 bytes, and partitions are named <table>_p<yyyymmdd>.';
  END IF;

  -- Two calls at once would make the same partitions. Writers wait neither for this lock nor behind it.
  EXECUTE format('LOCK TABLE ONLY %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);

  -- What counts is the bounds, not the names: somebody may have made partitions of other lengths.
  FOR gap IN
    SELECT unnest(tstzmultirange(tstzrange(day, day + interval '1 day')) - taken)
    FROM generate_series(first_day::timestamptz, first_day::timestamptz + make_interval(days => days_ahead), interval '1 day') AS day,
         (SELECT coalesce(range_agg(tstzrange(starts, ends)), '{}') FROM outbox_home.outbox_partitions(outbox)) AS partitions (taken)
    ORDER BY 1
  LOOP
    SELECT format('%s.%I', home, candidate) INTO STRICT partition_name
    FROM generate_series(0, 99) AS nr,
         concat(outbox_name, to_char(lower(gap), '"_p"YYYYMMDD'), '_' || nullif(nr, 0)) AS candidate
    WHERE to_regclass(format('%s.%I', home, candidate)) IS NULL
    ORDER BY nr
    LIMIT 1;
    -- No INCLUDING IDENTITY: positions come from the parent.
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING STORAGE INCLUDING COMPRESSION)', partition_name, outbox);
    PERFORM outbox_home.outbox_allow_dump(partition_name::regclass);
    PERFORM outbox_home.outbox_keep_pages(partition_name::regclass);
    EXECUTE format('ALTER TABLE %s OWNER TO %s', partition_name, outbox_owner);
    EXECUTE format('ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)', outbox, partition_name, lower(gap), upper(gap));
    made := made + 1;
  END LOOP;
  PERFORM outbox_home.outbox_create_keep_triggers(outbox) WHERE made > 0 AND (outbox_home.outbox_entry(outbox)).outbox_table IS NOT NULL;
  RETURN made;
END
$function$;

COMMENT ON FUNCTION outbox_create_partitions(regclass, integer, date) IS
  'Creates the missing daily (UTC) partitions from first_day to days_ahead days later, and returns their number. It blocks neither readers nor writers, and fills only the gaps between partitions of your own. A name that is taken gets a number. Run it daily: an event is rejected if its day has no partition.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes all earlier commits durable, through a write whose own commit is flushed. The CDC relay calls it before it sends rows
-- that only the table has shown, because their writers may have committed asynchronously.
CREATE FUNCTION outbox_cdc_flush(slot text) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF outbox_home.outbox_wal_end() > pg_current_wal_flush_lsn() THEN
    INSERT INTO outbox_home.outbox_slots (slot_name) VALUES (slot) ON CONFLICT (slot_name) DO UPDATE SET slot_name = slot;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_flush(text) IS 'Private: flushes the WAL, unless it is flushed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the registered outboxes that concern the connector of a slot and a publication. It "serves" those whose rows it reads.
-- Any other one is in the publication although it belongs to another relay, so only the slot could supply its events.
--
-- An outbox without a relay is left out if outbox_cdc_register is about to give it to the slot, or if the publication has all
-- tables. Nothing is served while the publication is not the registered one, or while an adoption has yet to read the slot.
CREATE FUNCTION outbox_cdc_outboxes(slot text, publication text)
RETURNS TABLE (outbox oid, schema_name name, table_name name, is_served boolean, row_filter text, needs_conversion boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS own WHERE own.publication <> outbox_cdc_outboxes.publication)
     OR outbox_home.outbox_takeover_problem(slot, publication) IS NOT NULL THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT class.oid, nspname, relname, served.outbox IS NOT NULL, coalesce(served.row_filter, 'true'),
         EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND rowless_until IS NOT NULL)
  FROM outbox_home.outbox_registry AS entry
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  LEFT JOIN outbox_home.outbox_served_by(slot) AS served ON served.outbox = outbox_table
  WHERE served.outbox IS NOT NULL OR outbox_home.outbox_is_published(outbox_table, outbox_cdc_outboxes.publication) AND NOT (
    entry.relay = 'unknown' AND (
      EXISTS (SELECT FROM pg_publication WHERE pubname = outbox_cdc_outboxes.publication::name AND puballtables)
      OR outbox_home.outbox_lacks_slot(entry)))
  ORDER BY class.oid;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_outboxes(text, text) IS 'Private: the outboxes that OutboxCdcSource reads, and the others in its publication.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether an outbox was never given a slot. It then has no relay, and its slot name is still the default, although no
-- such slot exists or is known.
CREATE FUNCTION outbox_lacks_slot(entry outbox_registry) RETURNS boolean
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT entry.relay = 'unknown' AND entry.slot_name = 'outbox' AND entry.shards = 1 AND outbox_home.outbox_is_owned(entry.outbox_table)
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = 'outbox')
     AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = 'outbox' AND database = current_database())
$function$;

COMMENT ON FUNCTION outbox_lacks_slot(outbox_registry) IS 'Private: whether an outbox takes the first slot that reads it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the state of the sequence of each given outbox. last_drawn is NULL until it has handed out a position. "basis" changes
-- when the sequence is altered or restarted, and is_ordered says whether later rows get later positions.
--
-- The CDC relay calls it with each pass, so its plan is kept.
CREATE FUNCTION outbox_cdc_sequences(outboxes oid[]) RETURNS TABLE (outbox oid, last_drawn bigint, basis oid, is_ordered boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan
AS $function$
BEGIN
  RETURN QUERY
  SELECT given, pg_sequence_last_value(seqrelid), pg_relation_filenode(seqrelid), seqcache = 1 AND seqincrement > 0
  FROM unnest(outboxes) AS given, LATERAL (
    SELECT pg_sequence.* FROM pg_attribute
    JOIN pg_depend ON (refclassid, refobjid, refobjsubid, classid) = ('pg_class'::regclass, attrelid, attnum, 'pg_class'::regclass)
    JOIN pg_sequence ON seqrelid = objid
    WHERE attrelid = given AND attname = 'position' LIMIT 1) AS found;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sequences(oid[]) IS 'Private: the state of the sequences that give the rows of outboxes their positions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows whose events Kafka has acknowledged, except those that are held. "positions" and "ids" are parallel arrays.
-- The function does nothing unless the slot serves the outbox.
CREATE FUNCTION outbox_cdc_settle_rows(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_settle_rows.outbox) THEN
    PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle_rows(text, regclass, bigint[], uuid[]) IS
  'Private: deletes or marks the rows whose events Kafka has acknowledged.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Removes events from outbox_held and settles their rows, because Kafka has acknowledged them or an operator has discarded them.
--
-- Settling a row runs the triggers of its table with the privileges of the calling function's owner. The rows are therefore
-- settled only if the table is an outbox of that owner.
CREATE FUNCTION outbox_settle_listed(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  DELETE FROM outbox_home.outbox_held
  WHERE event_id = ANY (ids) AND (outbox_table = outbox AND (row_position, event_id) IN (SELECT * FROM unnest(positions, ids))) IS TRUE;
  SELECT outbox_home.outbox_settle_rows(outbox, positions, ids) WHERE cardinality(ids) > 0 AND outbox_home.outbox_is_owned(outbox);
$function$;

COMMENT ON FUNCTION outbox_settle_listed(regclass, bigint[], uuid[]) IS 'Private: settles the rows of held events that were delivered or discarded.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Tries again to settle the rows in outbox_unsettled that have had the fewest retries, and returns whether it has settled
-- any. An error for one row fails its whole batch, so each retry halves the batch until that row is alone.
CREATE OR REPLACE FUNCTION outbox_retry_unsettled(outbox regclass, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  fewest CONSTANT integer := (SELECT min(retries) FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox);
  positions bigint[];
  ids uuid[];
  has_settled boolean;
BEGIN
  SELECT array_agg(position), array_agg(id) INTO positions, ids
  FROM (
    SELECT * FROM outbox_home.outbox_unsettled
    WHERE outbox_table = outbox AND retries = fewest
    ORDER BY position LIMIT greatest(1, max_rows >> least(fewest, 30))) AS oldest;
  DELETE FROM outbox_home.outbox_unsettled
  WHERE outbox_table = outbox AND position = ANY (positions) AND ((position, id) IN (
    SELECT * FROM unnest(positions, ids)
    EXCEPT SELECT row_position, row_id FROM outbox_home.outbox_try_settling(outbox, positions, ids))) IS TRUE;
  has_settled := FOUND;
  UPDATE outbox_home.outbox_unsettled SET retries = retries + 1 WHERE outbox_table = outbox AND position = ANY (positions);
  RETURN has_settled;
END
$function$;

COMMENT ON FUNCTION outbox_retry_unsettled(regclass, integer) IS 'Private: part of outbox_cdc_tidy.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if the event of a row is held. The row must have the alias
-- "event". The condition lets the planner use only the index of the event IDs.
CREATE OR REPLACE FUNCTION outbox_held_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'EXISTS (SELECT FROM %s AS held WHERE held.event_id = event.id AND (held.outbox_table::oid = %s::oid AND held.row_position = event.position) IS TRUE OFFSET 0)',
    $name$outbox_home.outbox_held$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_held_condition(regclass) IS 'Private: an SQL condition for the rows whose events are held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Keeps an event's row until the CDC relay has delivered it. The triggers of outbox_create_keep_triggers call it.
--
-- A transaction may delete a row that it has written itself, as users of Debezium do. The row then comes back in its place, as
-- a transient one. Skipping the delete instead would make Hibernate fail. Any other removal of a pending row is refused.
--
-- Nothing is kept for an outbox that has neither the CDC relay nor a slot, as in a test database, or on a subscriber.
CREATE FUNCTION outbox_keep() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass);
  remedy CONSTANT text := 'Let the relay deliver it, or give it up with outboxctl parked discard ID (docs/operations/undeliverable-events.md).';
  has_row boolean;
  own_age integer;
  is_own boolean;
  columns text;
BEGIN
  IF NOT EXISTS (
    SELECT FROM outbox_home.outbox_registry AS entry
    WHERE outbox_table = outbox AND (relay IN ('cdc', 'switching') OR relay = 'unknown' AND EXISTS (
      SELECT FROM outbox_home.outbox_shards AS shard JOIN pg_get_replication_slots() AS s ON s.slot_name = shard.slot_name
      WHERE shard.outbox_table = entry.outbox_table AND datoid = (SELECT oid FROM pg_database WHERE datname = current_database()))))
     OR current_setting('session_replication_role') = 'replica' AND EXISTS (SELECT FROM pg_stat_subscription WHERE pid = pg_backend_pid())
  THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = format('The pending events of %s cannot be kept, because it does not belong to %I. Nothing was removed.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;

  IF TG_OP = 'TRUNCATE' THEN
    EXECUTE format('SELECT EXISTS (SELECT FROM ONLY %s WHERE published_at IS NULL)', TG_RELID::regclass) INTO has_row;
    IF has_row THEN
      RAISE object_in_use USING MESSAGE = format('Cannot truncate %s, because it has an event that Kafka may lack.', TG_RELID::regclass), HINT = remedy;
    ELSIF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') AND pg_relation_size(TG_RELID) > 0 THEN
      RAISE object_in_use USING
        MESSAGE = format('Cannot truncate %s, because the snapshot of this transaction can hide pending events.', TG_RELID::regclass),
        HINT = 'Use the isolation level READ COMMITTED.';
    END IF;
    RETURN NULL;
  END IF;

  IF TG_RELID <> outbox THEN -- An update that moves a row to another partition fires this trigger too.
    EXECUTE format('SELECT EXISTS (SELECT FROM %s WHERE id = $1 AND (position = $2) IS TRUE)', outbox) INTO has_row USING OLD.id, OLD.position;
    IF has_row THEN
      RETURN NULL;
    END IF;
  END IF;

  -- A savepoint's ID is later than its transaction's, and the difference of their ages gives it in 64 bits.
  own_age := age(pg_current_xact_id()::xid);
  is_own := OLD.xmin = pg_current_xact_id()::xid;
  IF age(OLD.xmin) < own_age THEN
    is_own := pg_xact_status((pg_current_xact_id()::text::bigint + own_age - age(OLD.xmin))::text::xid8) = 'in progress';
  END IF;
  IF NOT is_own THEN
    RAISE object_in_use USING MESSAGE = format('Cannot delete event %s from %s, because Kafka may lack it.', OLD.id, outbox), HINT = remedy;
  ELSIF current_setting('outbox.restoring', true) = 'on' OR pg_trigger_depth() > 1 AND OLD.transient AND OLD.first_position IS NOT NULL AND EXISTS (
    -- A deferred insert trigger would delete the row for ever at the commit.
    SELECT FROM pg_trigger WHERE tgrelid = TG_RELID AND tgdeferrable AND tgtype & 4 <> 0 AND NOT tgisinternal AND tgname <> 'outbox_order')
  THEN
    RAISE triggered_action_exception USING
      MESSAGE = format('A trigger deletes event %s from %s again, after its row was put back.', OLD.id, outbox),
      HINT = 'Remove the DELETE from that trigger. The relay deletes the row when Kafka has the event.';
  END IF;

  -- If outbox_order fired now, it would miss the statement's other deleted rows.
  IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_order' AND tgdeferrable) THEN
    EXECUTE format('SET CONSTRAINTS %s.outbox_order DEFERRED', (SELECT relnamespace::regnamespace FROM pg_class WHERE oid = outbox));
  END IF;
  OLD.transient := true;
  OLD.first_position := coalesce(OLD.first_position, OLD.position);
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
  PERFORM set_config('outbox.restoring', 'on', true);
  EXECUTE format('INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT %2$s FROM (SELECT ($1).*) AS deleted', outbox, columns) USING OLD;
  PERFORM set_config('outbox.restoring', '', true);
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_keep() IS 'Private: keeps the rows whose events the CDC relay has yet to deliver.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates the triggers that call outbox_keep, unless they exist, and makes them fire in every session. Partitions inherit only
-- the row trigger. The setting outbox.marking is on while our own code removes rows. The function locks the table as
-- outbox_create_replay_trigger does.
CREATE FUNCTION outbox_create_keep_triggers(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  is_foreign CONSTANT text := $sql$current_setting('outbox.marking', true) IS DISTINCT FROM 'on'$sql$;
  lacking record;
BEGIN
  FOR lacking IN
    SELECT wanted.*, tgenabled FROM (
      SELECT outbox, 'outbox_keep', 'AFTER DELETE', format('ROW WHEN (OLD.published_at IS NULL AND %s)', is_foreign)
      UNION
      SELECT part, 'outbox_keep_all', 'BEFORE TRUNCATE', format('STATEMENT WHEN (%s)', is_foreign)
      FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part) JOIN pg_class ON pg_class.oid = part
      WHERE relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    ) AS wanted (part, name, event, scope)
    LEFT JOIN pg_trigger ON tgrelid = part AND tgname = name WHERE tgenabled IS DISTINCT FROM 'A' ORDER BY name, part
  LOOP
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', lacking.part);
    SET LOCAL lock_timeout = '200ms';
    IF lacking.tgenabled IS NULL THEN
      EXECUTE format('CREATE TRIGGER %I %s ON %s FOR EACH %s EXECUTE FUNCTION %s()',
        lacking.name, lacking.event, lacking.part, lacking.scope, $name$outbox_home.outbox_keep$name$);
    END IF;
    EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER %I', lacking.part, lacking.name);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_keep_triggers(regclass) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes or marks the given rows, and returns those that stay pending, with the reason. It leaves out the rows of held
-- events, because those events have not reached Kafka.
--
-- Usually all rows are free, of one kind, and given in the order of their positions. So the function first tries one plain
-- statement for the first row's kind, which finds each ID by a binary search. For the remaining rows, it runs a DELETE or
-- UPDATE only if it has found a row of that kind. Such a statement would run the user's statement triggers even if it changed
-- no row. If a statement fails, the rows count as kept, and the reason has only the SQLSTATE, because a trigger's message
-- could quote a payload.
--
-- The connector makes deferred triggers immediate before its call. This function must not do that, because the caller's own
-- deferred triggers would then run with the owner's privileges.
CREATE OR REPLACE FUNCTION outbox_try_settling(outbox regclass, positions bigint[], ids uuid[])
RETURNS TABLE (row_position bigint, row_id uuid, reason text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  -- IS TRUE keeps the planner from choosing a join, whose plan could read all pending rows.
  has_key CONSTANT text := '((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE';
  -- The subquery spares the planner an estimate for each position.
  is_candidate CONSTANT text := 'published_at IS NULL AND position = ANY ((SELECT $1)::bigint[])'
    || CASE WHEN pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN ' AND NOT ' || outbox_home.outbox_held_condition(outbox) ELSE '' END;
  is_given CONSTANT text := is_candidate || ' AND ' || has_key;
  is_given_in_order CONSTANT text := is_candidate
    || ' AND (position = $1[width_bucket(position, $1)] AND id = $2[width_bucket(position, $1)]) IS TRUE';
  find CONSTANT text := format(
    'SELECT array_agg(position), array_agg(id), bool_or(transient), bool_or(transient IS NOT TRUE)
     FROM %s AS event WHERE %s', outbox, is_given);
  is_free CONSTANT text := format(
    'published_at IS NULL AND position = ANY (ARRAY(SELECT position FROM %s AS event WHERE %s FOR NO KEY UPDATE SKIP LOCKED)) AND %s',
    outbox, is_given, has_key);
  has_transient boolean;
  has_retained boolean;
  settled bigint;
BEGIN
  BEGIN
    EXECUTE format('SELECT transient IS TRUE FROM %s WHERE id = $1 AND published_at IS NULL', outbox) INTO has_transient USING ids[1];
    PERFORM set_config('outbox.marking', 'on', true);
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s AS event WHERE transient AND %s', outbox, is_given_in_order) USING positions, ids;
      GET DIAGNOSTICS settled = ROW_COUNT;
    ELSIF NOT has_transient THEN
      EXECUTE format(
        'WITH marked AS (UPDATE %s AS event SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s RETURNING published_at)
         SELECT count(published_at) FROM marked', outbox, is_given_in_order) INTO settled USING positions, ids;
    END IF;
    PERFORM set_config('outbox.marking', '', true);
    IF settled = cardinality(ids) THEN
      RETURN;
    END IF;
  EXCEPTION WHEN OTHERS THEN
    NULL; -- The following statements skip locked rows, and report any other error.
  END;
  BEGIN
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    IF positions IS NULL THEN
      RETURN;
    END IF;
    PERFORM set_config('outbox.marking', 'on', true);
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s WHERE transient AND %s', outbox, is_free) USING positions, ids;
    END IF;
    IF has_retained THEN
      EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s', outbox, is_free) USING positions, ids;
    END IF;
    PERFORM set_config('outbox.marking', '', true);
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    reason := 'a trigger, a rule or a row lock has kept them';
  EXCEPTION WHEN OTHERS THEN
    reason := format('deleting or marking them has failed with SQLSTATE %s', SQLSTATE);
  END;
  RETURN QUERY SELECT kept.*, reason FROM unnest(positions, ids) AS kept;
END
$function$;

COMMENT ON FUNCTION outbox_try_settling(regclass, bigint[], uuid[]) IS 'Private: part of outbox_settle_rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if a row waits for the CDC relay. Such a row is pending, its event is not held, and
-- Kafka is not known to have acknowledged it. The row must have the alias "event".
CREATE OR REPLACE FUNCTION outbox_waiting_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    '(event.published_at IS NULL AND NOT %s AND NOT EXISTS (
       SELECT FROM %s AS sent
       WHERE (sent.outbox_table, sent.position, sent.id) = (%s::oid::regclass, event.position, event.id) OFFSET 0))',
    outbox_home.outbox_held_condition(outbox), $name$outbox_home.outbox_unsettled$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_waiting_condition(regclass) IS 'Private: an SQL condition for the rows that the CDC relay still has to send.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards parked events, so that the relay does not publish them and continues with the later events of their aggregates.
-- A parked event is one that the relay cannot send, and that waits for an operator. The function returns the number of
-- discarded events. Operators call it, directly or through outboxctl parked discard.
--
-- Each event must be parked, or must be waiting for its topic to become available. If any event is in another state, the
-- function fails and changes nothing, because that event may be in flight to Kafka at this moment.
--
-- A discarded event that has a row in the outbox could still be sent by a replay, which is an operator's request to send
-- stored events again. The table outbox_discarded prevents this. A replay omits the events in that table, unless the
-- operator names them by ID.
--
-- The function takes these steps:
--
-- 1. It deletes the events' entries from <outbox>_parked, which the polling relay uses, and from outbox_held, which the CDC
--    relay uses.
-- 2. It marks the events' rows as published, and deletes the transient ones. For held events, outbox_resolve_held does that.
-- 3. It prunes outbox_discarded. An entry is no longer needed once the cleanup of old events has deleted its event from the
--    outbox.
-- 4. It records the IDs of the discarded events in outbox_discarded.
--
-- The caller may lack the privilege for steps 3 and 4, because previously released versions of admin/1_roles.sql grant
-- nothing on outbox_discarded. The function then skips both steps, and raises a warning. For the same reason, a polled
-- transient row can stay until the cleanup.
CREATE OR REPLACE FUNCTION outbox_discard(event_ids uuid[], outbox regclass DEFAULT 'outbox')
RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_discard'::text, outbox);
  discarded uuid[] := '{}';
  unknown text;
BEGIN
  IF event_ids IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_discard: expected the ids of parked events, found NULL.',
      HINT = format('Pass the ID of each event to discard. They are listed in %s, and by outboxctl parked list.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  IF parked IS NOT NULL THEN
    EXECUTE format(
      'WITH discarded AS (DELETE FROM %s WHERE event_id = ANY ($1) AND state = ''parked'' RETURNING event_id)
       SELECT ARRAY(TABLE discarded)', parked)
    INTO STRICT discarded USING event_ids;
    EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING discarded;
    IF has_column_privilege(outbox, 'transient', 'SELECT') THEN
      EXECUTE format('DELETE FROM %s WHERE id = ANY ($1) AND transient AND published_at >= now()', outbox) USING discarded;
    END IF;
  END IF;
  IF pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN
    discarded := discarded || outbox_home.outbox_resolve_held(outbox, event_ids, true);
  END IF;
  SELECT coalesce(given.id::text, 'NULL') INTO unknown
  FROM unnest(event_ids) AS given (id) WHERE (given.id = ANY (discarded)) IS NOT TRUE LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_discard: expected the ids of parked events, found %s, which is not parked.', unknown),
      HINT = format('Look for it in %s: only events in state parked can be discarded. Nothing has been changed.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  -- Released versions of admin/1_roles.sql grant nothing on outbox_discarded.
  IF has_table_privilege($name$outbox_home.outbox_discarded$name$, 'INSERT') THEN
    -- Cleanup has deleted these events since.
    EXECUTE format(
      'DELETE FROM %s AS old WHERE outbox_table = $1 AND NOT EXISTS (SELECT FROM %s WHERE id = old.id)',
      $name$outbox_home.outbox_discarded$name$, outbox)
    USING outbox;
    INSERT INTO outbox_home.outbox_discarded SELECT outbox, unnest(discarded) ON CONFLICT DO NOTHING;
  ELSE
    RAISE WARNING USING
      MESSAGE = format('outbox_discard: %I may not record discarded events, so a replay can send these.', current_user),
      HINT = 'Run outboxctl install, or the current admin/1_roles.sql.';
  END IF;
  RETURN cardinality(discarded);
END
$function$;

COMMENT ON FUNCTION outbox_discard(uuid[], regclass) IS
  'Gives up parked events, so that later events of their aggregates follow. A retained row is marked as published, and a replay sends it only by its ID; a transient event is gone. Returns their number. It changes nothing if one of them neither is parked nor waits for its topic.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates an outbox table with its write functions, adds it to outbox_registry, and returns the table. For an outbox that
-- is already registered, it changes the slot, the publication or the number of shards. Administrators call it, as do
-- functions such as outbox_create_partitioned. It does not create the slot or the publication.
--
-- 1. It takes an advisory lock. Without the lock, two concurrent calls would both find no table, and both would try to
--    create it.
-- 2. It replaces omitted arguments with the registered values. For a new outbox, the slot and the publication are both
--    named "outbox" by default, and there is one shard.
-- 3. It checks the names, and creates the table unless the table exists.
-- 4. It inserts or updates the registry's row.
-- 5. It generates the write functions. For a new outbox, it also warns about unexpected privileges.
--
-- After a change of the slot, the publication or the number of shards, the pending rows come from the table, so no event
-- stays behind in the former slot. Held events belong to their slot, however, so the function refuses while there are any.
-- The relay stays registered, so that outbox_keep applies until the new slot exists.
CREATE OR REPLACE FUNCTION outbox_create(
  schema_name text, table_name text, slot_name text DEFAULT NULL, publication_name text DEFAULT NULL,
  shards integer DEFAULT NULL
) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  registered outbox_home.outbox_registry;
  outbox regclass;
BEGIN
  -- Two concurrent calls would both find no table.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  registered := outbox_home.outbox_entry((
    SELECT class.oid::regclass FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE home.nspname = schema_name AND class.relname = table_name));
  slot_name := coalesce(slot_name, registered.slot_name, 'outbox');
  publication_name := coalesce(publication_name, registered.publication_name, 'outbox');
  shards := coalesce(shards, registered.shards, 1);
  PERFORM outbox_home.outbox_check_names(table_name, slot_name, publication_name, shards);
  outbox := outbox_home.outbox_create_table($name$outbox_home.outbox$name$::regclass, schema_name, table_name);

  IF registered IS NULL THEN
    INSERT INTO outbox_home.outbox_registry (outbox_table, slot_name, publication_name, shards)
    VALUES (outbox, slot_name, publication_name, shards);
  ELSIF (slot_name, publication_name, shards) <> (registered.slot_name, registered.publication_name, registered.shards) THEN
    IF (slot_name, shards) <> (registered.slot_name, registered.shards) AND EXISTS (
      SELECT FROM outbox_home.outbox_held AS held JOIN outbox_home.outbox_shards AS shard USING (outbox_table, slot_name)
      WHERE outbox_table = outbox)
    THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('%s has held events, which the connector of another slot would not send. Nothing was changed.', outbox),
        HINT = 'Let the connector deliver them, and retry or discard parked ones (docs/operations/undeliverable-events.md).';
    END IF;
    UPDATE outbox_home.outbox_registry AS entry
    SET slot_name = slot_name, publication_name = publication_name, shards = shards, relay_since = now()
    WHERE entry.outbox_table = outbox;
  END IF;
  PERFORM outbox_home.outbox_regenerate(outbox);
  IF registered IS NULL THEN
    PERFORM outbox_home.outbox_report_grants(outbox);
  END IF;
  RETURN outbox;
END
$function$;

COMMENT ON FUNCTION outbox_create(text, text, text, text, integer) IS
  'Creates and registers an outbox with its write functions, or changes the slot, publication or shard count of an existing one. Names are unquoted, and the table name has at most 56 bytes. Omitted arguments keep their registered values; for a new outbox they are `outbox`, `outbox` and 1. Owner and privileges stay. It refuses to change the slot or the shards while events are held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records which kind of relay publishes an outbox's events, and regenerates the write functions. A relay calls this
-- function when it registers, and an operator calls it to finish a switch between CDC and polling.
--
-- "relay" is one of these values:
-- - cdc: the connector OutboxCdcSource reads the outbox.
-- - polling: a polling relay reads the outbox.
-- - switching: relays of both kinds have registered. Whichever of them runs delivers the events. Only an operator ends
--   this state, by calling this function with another value.
-- - unknown: no relay has registered.
--
-- The function refuses to hand the outbox to the polling relay while outbox_held has events of that outbox, because only
-- OutboxCdcSource sends those events.
--
-- The function also forgets the heartbeats of each slot that OutboxCdcSource has left, because they would make the slot look
-- stalled.
CREATE OR REPLACE FUNCTION outbox_set_relay(relay text, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  previous text;
  abandoned text[];
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_relay'::text, 1, outbox);
  IF relay IN ('cdc', 'polling', 'switching', 'unknown') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_set_relay: expected cdc, polling, switching or unknown, found %L.', relay),
      HINT = 'cdc is OutboxCdcSource.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := (outbox_home.outbox_entry(outbox)).relay;
  IF previous <> 'polling' AND relay = 'polling' AND EXISTS (SELECT FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has held events, which the polling relay would never send. Its relay was not changed.', outbox),
      HINT = 'Let OutboxCdcSource deliver them, and retry or discard parked ones.';
  END IF;
  UPDATE outbox_home.outbox_registry AS entry
  SET relay = relay,
      relay_since = CASE WHEN entry.relay = relay THEN entry.relay_since ELSE now() END,
      binary_payloads = entry.binary_payloads AND relay <> 'unknown'
  WHERE entry.outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);
  abandoned := ARRAY(
    SELECT shard.slot_name FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_slots AS known USING (slot_name)
    GROUP BY shard.slot_name
    HAVING bool_or(shard.outbox_table = outbox) AND bool_and(shard.relay IN ('polling', 'unknown')));
  UPDATE outbox_home.outbox_slots SET relay_publication = NULL, relay_cluster = NULL WHERE slot_name = ANY (abandoned);
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = ANY (abandoned);
END
$function$;

COMMENT ON FUNCTION outbox_set_relay(text, regclass) IS
  'Declares the relay of an outbox and regenerates its write functions. With `polling`, every row stays and is marked as published. The connectors of this project register themselves, but only this call ends `switching`.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that a run has handed out the numbers up to "last". If rows are given, they have the last of those numbers.
CREATE FUNCTION outbox_cdc_number(slot text, run_id uuid, last bigint, outbox regclass, held boolean, row_positions bigint[], row_ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  INSERT INTO outbox_home.outbox_runs VALUES (run_id, slot, last, now()) ON CONFLICT (run) DO UPDATE SET last_number = last, noted_at = now();
  IF cardinality(row_ids) > 0 THEN
    INSERT INTO outbox_home.outbox_run_rows VALUES (run_id, last - cardinality(row_ids) + 1, slot, outbox, held, row_positions, row_ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_number(text, uuid, bigint, regclass, boolean, bigint[], uuid[]) IS
  'Private: records the numbers of a run before Kafka gets them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Forgets the rows of a run up to a number. The relay calls it when it has settled them.
CREATE FUNCTION outbox_cdc_forget(run_id uuid, last bigint) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  DELETE FROM outbox_home.outbox_run_rows WHERE run = run_id AND first_number <= last
$function$;

COMMENT ON FUNCTION outbox_cdc_forget(uuid, bigint) IS 'Private: deletes the numbered rows that are settled.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows of a run up to the last number that Kafka has committed, and forgets its other numbered rows.
-- It returns whether the database knows that number. The relay calls it before it reads any row.
--
-- Another run is kept for a day after its last number, because Connect may still store one of its offsets. The caller may
-- also be a task that was frozen, and whose successor still needs its record.
--
-- After a TRUNCATE of all tables, outboxctl enters a run that is named after the slot. It stands for the next run that resumes.
CREATE FUNCTION outbox_cdc_resume(slot text, run_id uuid, last bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  sent record;
BEGIN
  FOR sent IN
    SELECT outbox_table, are_held, positions[:taken] AS positions, ids[:taken] AS ids
    FROM outbox_home.outbox_run_rows, least(last - first_number + 1, cardinality(ids)) AS taken
    WHERE run = run_id AND first_number <= last AND outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
  LOOP
    IF sent.are_held THEN
      PERFORM outbox_home.outbox_settle_listed(sent.outbox_table, sent.positions, sent.ids);
    ELSE
      PERFORM outbox_home.outbox_settle_rows(sent.outbox_table, sent.positions, sent.ids);
    END IF;
  END LOOP;
  WITH expired AS (DELETE FROM outbox_home.outbox_runs WHERE slot_name = slot AND run <> run_id AND noted_at < now() - interval '1 day' RETURNING run)
  DELETE FROM outbox_home.outbox_run_rows WHERE slot_name = slot AND (run = run_id OR run IN (TABLE expired));
  WITH placeholder AS (DELETE FROM outbox_home.outbox_runs WHERE run = md5(slot)::uuid RETURNING run)
  INSERT INTO outbox_home.outbox_runs SELECT run_id, slot, last, now() FROM placeholder ON CONFLICT DO NOTHING;
  RETURN EXISTS (SELECT FROM outbox_home.outbox_runs WHERE run = run_id AND last_number >= last);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_resume(text, uuid, bigint) IS 'Private: settles the rows that a stored offset covers.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox, or NULLs if there is none. The view outbox_status
-- shows the result, and the relays log the message. The function checks, in this order:
--
-- 1. The outbox's adopted tables, which are application tables whose new rows a trigger forwards to the outbox.
-- 2. The state in the registry. It is a problem if a switch between relays is unfinished, or if a polled outbox still has
--    a slot.
-- 3. The slot and the publication of each shard. This takes two calls. First, outbox_slot_check returns a problem's code.
--    Then outbox_shard_obstacle checks the slot again, and returns the explanation. Slots are not transactional, so a slot
--    can change between the two calls. If the second call finds no problem, its newer result counts, and the code from the
--    first call is ignored.
-- 4. Whether the CDC relay's publications include the heartbeat table, and whether that relay reports an obstacle.
-- 5. Whether the CDC relay has been unable to settle a delivered row for more than a minute.
-- 6. Whether rows have waited for ten minutes although no relay has registered.
--
-- A problem of step 3 is reported only if the outbox is in use, which means that it has unpublished rows, has a CDC relay
-- or is listed in a publication. The reason is that the migrations always create the table "outbox", even in a database
-- that uses only other outboxes. Such an unused outbox needs no slot and no publication.
CREATE OR REPLACE FUNCTION outbox_find_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
  is_used boolean;
  stalled record;
  unsettled outbox_home.outbox_unsettled;
BEGIN
  SELECT * INTO code, message FROM outbox_home.outbox_adoption_problem(outbox);
  IF code IS NOT NULL THEN
    RETURN;
  ELSIF entry.relay = 'switching' THEN
    code := 'relay_switching';
    message := format('%s is switching between relays. Stop one of them, and end the switch with outbox_set_relay (docs/operations/switching-relays.md).', outbox);
    RETURN;
  ELSIF entry.relay = 'polling' THEN
    SELECT 'polled_with_slot',
           format('%s is polled, but slot "%s" still retains WAL for it. Run outboxctl drop-slot (docs/operations/switching-relays.md).', outbox, slot_name)
    INTO code, message
    FROM outbox_home.outbox_shards AS shard
    WHERE outbox_table = outbox AND outbox_home.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
    RETURN;
  END IF;

  SELECT * INTO unsettled FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox ORDER BY position LIMIT 1;
  SELECT slot_name, known.obstacle INTO stalled FROM outbox_home.outbox_slots AS known JOIN outbox_home.outbox_shards USING (slot_name)
  WHERE outbox_table = outbox AND known.obstacle IS NOT NULL ORDER BY slot_name LIMIT 1;
  -- Slots are not transactional, so the two calls can disagree. The second one is the newer.
  SELECT checked, outbox_home.outbox_shard_obstacle(outbox, slot_name, publication_name, row_filter) INTO code, obstacle
  FROM outbox_home.outbox_shards, outbox_home.outbox_slot_check(outbox, slot_name, publication_name, row_filter) AS checked
  WHERE outbox_table = outbox AND checked IS NOT NULL ORDER BY shard LIMIT 1;
  IF obstacle IS NOT NULL THEN
    -- The migrations always create table outbox, also where only other outboxes are used.
    is_used := entry.relay = 'cdc' OR EXISTS (
      SELECT FROM pg_publication_rel JOIN pg_publication AS p ON p.oid = prpubid WHERE prrelid = outbox AND NOT puballtables);
    IF NOT is_used THEN
      EXECUTE format('SELECT (SELECT min(position) FROM %s WHERE published_at IS NULL) IS NOT NULL', outbox) INTO is_used;
    END IF;
    IF is_used THEN
      message := format('Events of %s do not arrive through a slot, because %s. They stay in the table, from which a running connector sends them. See docs/operations/slot-recovery.md.', outbox, obstacle);
      message := message || coalesce((
        SELECT format(' It first waits for the standby of slot "%s", which is not connected.', behind)
        FROM outbox_home.outbox_shards AS shard, outbox_home.outbox_cdc_standby_behind(shard.slot_name, 'FFFFFFFF/FFFFFFFF'::pg_lsn) AS behind
        WHERE outbox_table = outbox AND behind IS NOT NULL
          AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = behind AND active) LIMIT 1), '');
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot use its slot, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSIF stalled.obstacle IS NOT NULL THEN
    code := 'slot_stalled';
    message := format(
      'Events of %s do not arrive through slot "%s", because %s. A running connector sends them from the table, and returns to the slot by itself. See docs/operations/slot-recovery.md.',
      outbox, stalled.slot_name, stalled.obstacle);
  ELSIF unsettled.acknowledged_at < now() - interval '1 minute' THEN
    code := 'rows_unsettled';
    message := format(
      'Rows of %s stay pending although Kafka has their events, because %s. The connector does not send them again, and keeps trying to delete or mark them. Check the table''s triggers, rules and locks. Triggers run as the outbox''s owner, without a search path.',
      outbox, unsettled.reason);
  ELSIF entry.relay = 'unknown' AND (outbox_home.outbox_polled_until(outbox)).oldest < now() - interval '10 minutes' THEN
    code := 'relay_unknown';
    message := format(
      'Rows of %s are pending, but no relay has registered. Start OutboxCdcSource. If Debezium''s PostgresConnector reads the slot, it deletes no rows, so replace it with outboxctl install.',
      outbox);
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_find_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Brings the outboxes of a slot into agreement with what an earlier reader has left in it. It settles the rows of the changes
-- up to that reader's offset, and gives a row to each later event that an earlier release has kept only in the WAL.
--
-- The offset names a change by its LSN, its commit time, and its number among the rows with that LSN. It covers nothing unless
-- the slot has that change. The function runs with the connector's own privileges, because only that role may read the slot.
CREATE FUNCTION outbox_cdc_convert(slot text, publication text, offset_lsn pg_lsn, offset_time timestamptz, offset_row bigint) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH changes AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_read_slot(slot, publication, pg_current_wal_flush_lsn(), current_user, ARRAY(
      SELECT class.oid FROM pg_publication_tables JOIN pg_namespace AS home ON nspname = schemaname
      JOIN pg_class AS class ON (relnamespace, relname) = (home.oid, tablename) WHERE pubname = publication::name)) WITH ORDINALITY
    WHERE table_oid IS NOT NULL),
  delivered (last) AS (
    SELECT coalesce(min(ordinality) + greatest(offset_row, 1) - 1, 0) FROM changes
    WHERE change_lsn = offset_lsn AND abs(extract(epoch FROM committed_at - offset_time)) < 0.001)
  SELECT outbox_home.outbox_cdc_convert_events(
    slot, table_oid::regclass, array_agg(column_texts ORDER BY ordinality), array_agg(change_lsn ORDER BY ordinality), count(*) FILTER (WHERE ordinality <= last))
  FROM changes, delivered WHERE column_texts ?& '{id, position, aggregate_id}'
  GROUP BY table_oid, column_texts ->> 'aggregate_type', column_texts ->> 'aggregate_id';
  SELECT outbox_home.outbox_cdc_converted(slot, true);
$function$;

COMMENT ON FUNCTION outbox_cdc_convert(text, text, pg_lsn, timestamptz, bigint) IS 'Private: takes over a slot from an earlier reader.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Handles the changes of one aggregate, of which Kafka has the first "delivered". A transient row that is gone was normally
-- settled, so it counts as an event only if the upgrade has seen that somebody else removed rows.
CREATE FUNCTION outbox_cdc_convert_events(slot text, outbox regclass, events jsonb[], lsns pg_lsn[], delivered bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  known CONSTANT outbox_home.outbox_slots := (SELECT outbox_slots FROM outbox_home.outbox_slots WHERE slot_name = slot);
  positions bigint[];
  ids uuid[];
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_convert_events.outbox) THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$SELECT array_agg(position), array_agg(id) FROM unnest($1) AS event, LATERAL (
       SELECT position, id FROM %s WHERE id = (event ->> 'id')::uuid AND ((event ->> 'position')::bigint IN (position, first_position)) IS TRUE LIMIT 1) AS found$query$,
    outbox)
  INTO positions, ids USING events[:delivered];
  PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids) WHERE ids IS NOT NULL;
  EXECUTE format(
    $query$SELECT array_agg(event ORDER BY number) FROM unnest($1, $2) WITH ORDINALITY AS change (event, lsn, number)
     WHERE number > $3 AND lsn <= $4 AND NOT EXISTS (SELECT FROM %s WHERE outbox_table = $6 AND id = (event ->> 'id')::uuid)
       AND ($5 OR event ->> 'transient' IS DISTINCT FROM 't' OR EXISTS (SELECT FROM %s WHERE id = (event ->> 'id')::uuid))$query$,
    $name$outbox_home.outbox_discarded$name$, outbox)
  INTO events USING events, lsns, delivered, known.rowless_until, known.had_removals, outbox;
  PERFORM outbox_home.outbox_restore_events(outbox, events) WHERE events IS NOT NULL;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_convert_events(text, regclass, jsonb[], pg_lsn[], bigint) IS 'Private: part of outbox_cdc_convert.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that a slot needs no conversion any more, and a possible gap if it was lost before it could be read.
CREATE FUNCTION outbox_cdc_converted(slot text, was_read boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  DELETE FROM outbox_home.outbox_bookmarks; -- A restored row can precede them.
  UPDATE outbox_home.outbox_slots SET rowless_until = NULL, had_removals = NULL WHERE slot_name = slot AND rowless_until IS NOT NULL;
  IF FOUND AND NOT was_read THEN
    PERFORM outbox_home.outbox_note_gap(slot, format(
      'slot "%s" was lost during the upgrade, which loses the waiting events whose rows a writer had deleted before', slot));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_converted(text, boolean) IS 'Private: part of outbox_cdc_convert.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if one of our new routines would make calls of a user's routine with the same name ambiguous. PostgreSQL lets you
-- create two routines that differ only in optional arguments, but then rejects a call that matches both.
--
-- scripts/migration copies this block into the installation scripts and into each migration that adds objects. It fills in
-- new_names with the names of those objects, and replaces the placeholder "part" with "outbox" or "inbox".
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_cdc_convert, outbox_cdc_convert_events, outbox_cdc_converted, outbox_cdc_flush, outbox_cdc_forget, outbox_cdc_held_results, outbox_cdc_list_held, outbox_cdc_next_held, outbox_cdc_number, outbox_cdc_outboxes, outbox_cdc_refused_events, outbox_cdc_resume, outbox_cdc_sequences, outbox_cdc_settle_rows, outbox_create_keep_triggers, outbox_keep, outbox_lacks_slot, outbox_run_rows, outbox_runs, outbox_settle_listed, outbox_use_slots}';
  ambiguous text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT string_agg(other.oid::regprocedure::text, ', ' ORDER BY other.proname) INTO ambiguous
  FROM outbox_home.outbox_installed_objects() AS object
  JOIN pg_proc AS ours ON ours.oid = object.routine
  JOIN pg_proc AS other ON (other.pronamespace, other.proname) = (ours.pronamespace, ours.proname) AND other.oid <> ours.oid,
  greatest(ours.pronargs - ours.pronargdefaults, other.pronargs - other.pronargdefaults) AS required
  WHERE object.name = ANY (new_names) AND required <= least(ours.pronargs, other.pronargs)
    AND ours.proargtypes[0 : required - 1] = other.proargtypes[0 : required - 1];
  IF ambiguous IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Calls of your %s would become ambiguous, because the outbox has a routine with the same name.', ambiguous),
      HINT = 'Rename yours, or choose another schema for a new installation, such as outbox_connect.';
  END IF;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Sets the owner and the initial privileges of new outbox objects. This block is a template, which scripts/migration copies
-- into the installation script and into each migration that adds objects. In each copy, new_names is filled with the names
-- of the new objects, and routines_by_role with the new routines that each kind of role needs. The block has three steps:
--
-- 1. It gives each new object to the owner of the installation's functions. It also revokes the privileges of PUBLIC. Only
--    outbox_check_event stays open to PUBLIC, because a CHECK constraint calls that function whenever any role inserts or changes an outbox row.
-- 2. It lets the roles that make backups read the new tables, because pg_dump fails if it cannot read a table.
-- 3. It grants the new routines to the roles of existing relays, monitors and scheduled jobs. Normally, the script
--    admin/1_roles.sql grants these privileges, but the programs must keep working until an administrator reruns that
--    script. To find the roles, the block uses typical_routine, which names one routine for each kind of role. For example,
--    a role that may already call outbox_cleanup is taken to be a housekeeper, and gets the new routines for housekeepers.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_cdc_convert, outbox_cdc_convert_events, outbox_cdc_converted, outbox_cdc_flush, outbox_cdc_forget, outbox_cdc_held_results, outbox_cdc_list_held, outbox_cdc_next_held, outbox_cdc_number, outbox_cdc_outboxes, outbox_cdc_refused_events, outbox_cdc_resume, outbox_cdc_sequences, outbox_cdc_settle_rows, outbox_create_keep_triggers, outbox_keep, outbox_lacks_slot, outbox_run_rows, outbox_runs, outbox_settle_listed, outbox_use_slots}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_convert", "outbox_cdc_convert_events", "outbox_cdc_converted", "outbox_cdc_flush", "outbox_cdc_forget", "outbox_cdc_held_results", "outbox_cdc_list_held", "outbox_cdc_next_held", "outbox_cdc_number", "outbox_cdc_outboxes", "outbox_cdc_refused_events", "outbox_cdc_resume", "outbox_cdc_sequences", "outbox_cdc_settle_rows"]}';
  -- Whoever may call one of these does the work of that role.
  typical_routine CONSTANT jsonb := '{
    "relay": "outbox_cdc_check", "poller": "outbox_polling_register",
    "housekeeper": "outbox_cleanup", "monitor": "outbox_read_status"}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT proowner INTO STRICT owner FROM pg_proc WHERE oid = $name$outbox_home.outbox_installed_version()$name$::regprocedure;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM outbox_home.outbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = 'outbox_check_event' THEN -- whoever changes a row calls it
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSE
      EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object.identity);
    END IF;
    EXECUTE format('ALTER %s OWNER TO %s', object.identity, owner);
  END LOOP;

  -- Backups must keep working.
  PERFORM outbox_home.outbox_allow_dump(relation) FROM outbox_home.outbox_installed_objects() WHERE name = ANY (new_names) AND kind = 'table';

  -- Relays, monitors and scheduled jobs must keep working before admin/1_roles.sql has been run again.
  FOR object IN
    SELECT DISTINCT added.routine, privilege.grantee::regrole
    FROM jsonb_each(routines_by_role) AS wanted (role, names)
    JOIN outbox_home.outbox_installed_objects() AS added ON wanted.names ? added.name
    JOIN outbox_home.outbox_installed_objects() AS typical ON typical.name = typical_routine ->> wanted.role
    JOIN pg_proc ON pg_proc.oid = typical.routine, aclexplode(proacl) AS privilege
    WHERE privilege.grantee NOT IN (0, proowner) ORDER BY 1, 2
  LOOP
    EXECUTE format('GRANT EXECUTE ON ROUTINE %s TO %s', object.routine, object.grantee);
  END LOOP;

  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  PERFORM outbox_alter_each('outbox_regenerate(regclass)'::pg_catalog.regprocedure);
EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
  RAISE WARNING 'The write functions were not regenerated: %', SQLERRM USING HINT = 'Correct that, then run SELECT outbox_regenerate().';
END
$block$;
$source$, 'outbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.
