-- Gives the positions of each outbox the order of commits. It adds the column first_position and the trigger outbox_order.
-- Under CDC, the trigger moves no row until a connector of 0.10.0 has registered for each slot of the outbox.
--
-- Run it in one transaction, in the schema of V1. It rewrites no outbox. Each attempt to lock the outboxes pauses writers
-- for at most 200 ms. It refuses, and names the remedy, if the new column would break one of your own objects.

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  outboxes regclass[];
  outbox regclass;
  obstacle record;
  is_altered boolean;
  own_triggers text;
  steps_before integer;
  steps integer;
  failure text;
BEGIN
  IF outbox_installed_version() <> 39 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 39 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
  SET LOCAL search_path = pg_catalog, pg_temp;
  EXECUTE format('SELECT ARRAY(SELECT outbox_table FROM %1$s.outbox_registry WHERE %1$s.outbox_is_outbox(outbox_table) ORDER BY 1)', home)
  INTO outboxes;

  EXECUTE format($sql$
    SELECT format('%%s belongs to another role', outbox) AS problem, 'Run admin/1_roles.sql for it, or migrate as its owner.' AS remedy
    FROM unnest($1) AS outbox WHERE NOT %1$s.outbox_is_owned(outbox)
    UNION ALL
    SELECT format('%%s already has a column named "first_position"', outbox), 'Rename your column.'
    FROM unnest($1) AS outbox JOIN pg_attribute ON attrelid = outbox AND attname = 'first_position'
    UNION ALL
    SELECT format('publication "%%s" would send the new column "first_position" of %%s to a subscriber that may lack it', pubname, outbox),
           'Finish or drop that subscription. Or migrate the subscriber first; one without our other tables only needs the column "first_position bigint". Then run the upgrade with the setting outbox.subscribers_ready = on.'
    FROM unnest($1) AS outbox JOIN pg_publication_tables ON format('%%I.%%I', schemaname, tablename) = outbox::text
    WHERE pubname NOT IN (SELECT publication_name FROM %1$s.outbox_shards WHERE outbox_table = outbox AND relay <> 'polling')
      AND NOT EXISTS (
        SELECT FROM pg_publication_rel AS listed JOIN pg_publication AS p ON p.oid = prpubid
        WHERE p.pubname = pg_publication_tables.pubname AND prrelid = outbox AND to_jsonb(listed) ->> 'prattrs' IS NOT NULL)
      AND EXISTS (
        SELECT FROM pg_replication_slots AS s
        WHERE database = current_database() AND plugin = 'pgoutput' AND s.slot_name NOT IN (SELECT slot_name FROM %1$s.outbox_shards))
      AND NOT coalesce(nullif(current_setting('outbox.subscribers_ready', true), '')::boolean, false)
    LIMIT 1$sql$, home)
  INTO obstacle USING outboxes;
  IF obstacle.problem IS NOT NULL THEN
    RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
      MESSAGE = format('Cannot upgrade the outbox, because %s. Nothing was changed.', obstacle.problem), HINT = obstacle.remedy;
  END IF;

  -- The first lock lets writers pass while it waits for autovacuum to yield. They queue behind the last one.
  FOR attempts_left IN REVERSE 85 .. 0 LOOP
    BEGIN
      SET LOCAL lock_timeout = '3s';
      EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', array_to_string(outboxes::text[] || (home || '.outbox_slots'), ', '));
      SET LOCAL lock_timeout = '200ms';
      EXECUTE format('LOCK TABLE %s', array_to_string(ARRAY[home || '.outbox_slots', home || '.outbox_baselines'] || outboxes::text[], ', '));
      EXIT;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF attempts_left = 0 THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = 'Cannot alter the outbox tables, because other transactions have kept one locked for a minute.',
          HINT = 'Run the migration again when no long transaction, such as pg_dump, uses an outbox.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;

  -- A user's trigger can depend on the table's columns, so an insert and a delete are rehearsed before and after the
  -- change, and rolled back.
  FOREACH outbox IN ARRAY outboxes LOOP
    own_triggers := (
      SELECT string_agg(source, ' ') FROM (
        SELECT prosrc FROM pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
        WHERE tgrelid IN (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AND NOT tgisinternal
          AND tgenabled IN ('O', 'A') AND tgname NOT IN ('outbox_notify', 'outbox_replay')
        UNION ALL
        SELECT '' FROM pg_rewrite WHERE ev_class = outbox) AS own (source));
    FOREACH is_altered IN ARRAY ARRAY[false, true] LOOP
      IF is_altered THEN
        EXECUTE format('ALTER TABLE %s ADD COLUMN first_position bigint', outbox);
      END IF;
      CONTINUE WHEN own_triggers IS NULL;
      EXECUTE 'DISCARD PLANS'; -- a cached plan of a trigger would still have the former columns
      steps_before := steps;
      steps := 0;
      BEGIN
        SET CONSTRAINTS ALL IMMEDIATE;
        EXECUTE format(
          $sql$INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, position) OVERRIDING SYSTEM VALUE
          VALUES (gen_random_uuid(), 'order', 'rehearsal', 'Rehearsal', '{}', 0)$sql$, outbox);
        steps := 1;
        EXECUTE format('DELETE FROM %s WHERE position = 0 AND published_at IS NULL', outbox);
        steps := 2;
        RAISE 'Rolls the rehearsal back.';
      EXCEPTION WHEN OTHERS THEN
        failure := SQLERRM;
      END;
    END LOOP;
    -- If the table refuses the rehearsed row for another reason, only the triggers' source can tell.
    IF own_triggers IS NOT NULL AND (steps < steps_before OR steps = 0 AND own_triggers ~* '\m(new|old)\)?\s*\.\s*\*') THEN
      RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
        MESSAGE = format('Cannot upgrade the outbox, because a trigger or rule of %s would not work with the new column "first_position": %s. Nothing was changed.',
                         outbox, CASE WHEN steps < steps_before THEN failure ELSE 'it uses NEW.* or OLD.*' END),
        HINT = 'List the columns in the trigger instead of using NEW.* or OLD.*. Replace a rule with a trigger.';
    END IF;
    EXECUTE format('COMMENT ON COLUMN %s.position IS %L', outbox,
      'The order of the pending events, with gaps. A row moves to a new position at its commit if another transaction has overtaken it.');
    EXECUTE format('COMMENT ON COLUMN %s.first_position IS %L', outbox, 'The position with which a moved row was inserted. NULL if the row has not moved.');
  END LOOP;
  PERFORM set_config('lock_timeout', callers_timeout, true);
  PERFORM set_config('search_path', callers_path, true);
END
$block$;

ALTER TABLE outbox_slots ADD COLUMN knows_moves boolean;
UPDATE outbox_slots SET knows_moves = false;

ALTER TABLE outbox_baselines
  ADD COLUMN taken_at timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
  ADD COLUMN taken_by xid8 NOT NULL DEFAULT pg_catalog.pg_current_xact_id();

CREATE TABLE outbox_unmoved (
  outbox_table regclass    NOT NULL,
  failed_at    timestamptz NOT NULL,
  position     bigint      NOT NULL,
  error_code   text        NOT NULL,
  PRIMARY KEY (outbox_table, failed_at, position)
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

COMMENT ON TABLE outbox_unmoved IS 'Private: the transactions that have committed although the trigger outbox_order failed.';

COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, relay_unknown, polled_with_slot, slot_dropped, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_undecodable, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, rows_unsettled, held_stranded, topic_held, topic_denied, topic_missing, topic_unavailable, sequence_cached, sequence_restarted, order_trigger_off and order_move_failed.';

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
  IF outbox_home.outbox_installed_version() <> 39 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 39 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates all write functions of an outbox. "entry" is the outbox's row in outbox_registry. outbox_regenerate calls this
-- function. The steps are:
--
-- 1. Relax the table's constraints, so that they allow binary payloads, and add the columns that an older table lacks.
-- 2. Generate <table>_write and <table>_append. Each has a row form, which writes one event, and an array form, which
--    writes several. Also generate <table>_names.
-- 3. Create the trigger that publishes a row again when its published_at is set to NULL, and the one that keeps the order.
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
-- Changes an outbox's constraints on the headers and the payload's size, so that they allow binary payloads and tombstones.
-- outbox_generate_functions calls this function. The function edits the existing conditions, so a size limit that the user
-- has changed is kept. Every existing row meets the relaxed conditions. The new constraints are therefore added as NOT
-- VALID, which avoids a needless scan of the table. The exception is an empty table that is not partitioned, which gets
-- valid constraints. A table from an older installation, such as a restored one, also gets the columns that it lacks.
--
-- ALTER TABLE needs an exclusive lock, and writers queue behind a request for that lock. To keep their wait short, the
-- function takes two locks, one after the other:
--
-- 1. It first requests SHARE UPDATE EXCLUSIVE. If an autovacuum of the table is running, this request waits until
--    PostgreSQL has canceled the autovacuum. Neither the request nor the lock blocks writers.
-- 2. ALTER TABLE then requests the exclusive lock, and no autovacuum can delay it. This request does block writers, so it
--    times out after 200 ms.
CREATE OR REPLACE FUNCTION outbox_relax_constraints(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  no_scan CONSTANT text := (SELECT ' NOT VALID' FROM pg_class WHERE oid = outbox AND (relkind = 'p' OR pg_relation_size(oid) > 0));
  new_columns CONSTANT text := (
    SELECT string_agg(format('ADD COLUMN %s %s', name, type), ', ') FROM (VALUES ('transient', 'boolean'), ('first_position', 'bigint')) AS later (name, type)
    WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname = name));
  changes CONSTANT text := (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (%2$s)%3$s', conname, relaxed, no_scan), ', ' ORDER BY conname)
    FROM pg_constraint, pg_get_expr(conbin, conrelid) AS condition,
    LATERAL (SELECT substring(condition FROM '^\(octet_length\(\(payload\)::text\) <= (\d{1,9})\)$')::integer) AS size (bytes),
    LATERAL (SELECT CASE conname
      WHEN 'outbox_headers_not_reserved' THEN replace(condition, '|^__connect")', '|^__connect" && @ != "__connect.outbox.payload")')
      WHEN 'outbox_payload_size' THEN
        'octet_length(payload::text) <= CASE WHEN headers ? ''__connect.outbox.payload'' THEN ' || bytes / 3 * 4 + 2 || ' ELSE ' || bytes || ' END'
    END) AS new (relaxed)
    WHERE conrelid = outbox AND contype = 'c' AND relaxed <> condition);
BEGIN
  IF num_nonnulls(new_columns, changes) > 0 THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    EXECUTE format('ALTER TABLE %s %s', outbox, concat_ws(', ', new_columns, changes));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_relax_constraints(regclass) IS 'Private: part of outbox_regenerate.';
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
-- The function first deletes the registry entries of dropped tables, together with their baselines and their rows in
-- outbox_unsettled and outbox_unmoved. These rows identify a table by its OID, which PostgreSQL could reuse for a new table.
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
  baselines AS (DELETE FROM outbox_home.outbox_baselines WHERE outbox_table IN (SELECT outbox_table FROM dropped)),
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
-- Registers OutboxCdcSource as the relay of a slot's outboxes. The connector calls this function at startup, and again at
-- its periodic checks. "carries_bytes" says whether the connector can publish binary payloads and tombstones. If it is
-- NULL, the value that an earlier call has recorded stays unchanged.
--
-- The function takes these steps:
--
-- 1. It assigns the given slot and publication to each outbox that was never given a slot, provided that the given slot can
--    deliver the outbox's rows. An outbox was never given a slot if it has no registered relay, its slot name is still the
--    default "outbox", and no slot of that name exists or is recorded in outbox_slots.
-- 2. It records a possible gap if the server has been promoted, restored or upgraded since the previous call, because each
--    of those can undo commits. It then stores the connector's publication and the server's identity in outbox_slots,
--    and whether the connector recognizes moved rows, which it declares in the setting outbox.knows_moves.
-- 3. It records each outbox's kind of relay, and the payloads that the connector supports.
-- 4. It moves the bookmarks of repeated scans forward.
CREATE OR REPLACE FUNCTION outbox_cdc_register(slot text, publication text, carries_bytes boolean DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  cluster CONSTANT text := outbox_home.outbox_cluster();
  declares_moves CONSTANT boolean := (current_setting('outbox.knows_moves', true) = 'on') IS TRUE;
  outbox regclass;
BEGIN
  -- An outbox that was never given a slot takes the one that reads it.
  FOR outbox IN
    UPDATE outbox_home.outbox_registry SET slot_name = slot, publication_name = publication
    WHERE relay = 'unknown' AND slot_name = 'outbox' AND shards = 1 AND slot <> 'outbox'
      AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots AS known WHERE known.slot_name = 'outbox')
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = 'outbox' AND s.database = current_database())
      AND outbox_home.outbox_is_owned(outbox_table)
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
  UPDATE outbox_home.outbox_slots SET knows_moves = declares_moves WHERE slot_name = slot AND knows_moves IS DISTINCT FROM declares_moves;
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
-- Restores the order of an outbox's held events after the relay has read rows from the table. The relay calls it before it
-- sends any held event.
--
-- Suppose that event A is in flight when the later event B of the same aggregate is held, and that the task then crashes.
-- The slot normally repeats both, which moves B behind A. If the slot is lost, A comes from the table and is stored behind
-- B, but nothing repeats B. This function therefore orders the events that the table supplies by the current positions of
-- their rows, ahead of the later events of their aggregate. It moves all events of such an aggregate to the end.
--
-- An event without a row keeps its place between its neighbors. The trigger outbox_order cannot see it, so a transaction
-- that it has overtaken has not moved. Nothing is sorted while the sequence is at fault, because the slot's order is better.
CREATE OR REPLACE FUNCTION outbox_cdc_sort_held(slot text, session uuid, outbox regclass, baseline bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  place_before CONSTANT bigint := outbox_home.outbox_cdc_hold(slot, session, '[]'::jsonb);
  moved bigint;
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  IF outbox_home.outbox_sequence_fault(outbox) IS NOT NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$WITH own AS (
       SELECT place, aggregate_hash, event_id, row_position, count(*) OVER alike > 1 AND min(row_position) OVER alike <= $3 AS may_change
       FROM %1$s WHERE slot_name = $1 AND outbox_table = $2 WINDOW alike AS (PARTITION BY aggregate_hash)),
     located AS MATERIALIZED (
       SELECT place, aggregate_hash, (
         SELECT CASE WHEN %3$s THEN event.position ELSE $3 + 1::numeric END FROM %2$s AS event
         WHERE event.id = own.event_id AND (own.row_position IN (event.position, event.first_position)) IS TRUE LIMIT 1) AS rank
       FROM own WHERE may_change),
     ranked AS MATERIALIZED (
       SELECT place, aggregate_hash, coalesce(rank, max(rank) OVER so_far) AS rank, rank < max(rank) OVER so_far AS is_late
       FROM located WINDOW so_far AS (PARTITION BY aggregate_hash ORDER BY place)),
     sorted AS (
       SELECT place, $4 + row_number() OVER (ORDER BY rank NULLS FIRST, place) AS new_place
       FROM ranked WHERE aggregate_hash IN (SELECT aggregate_hash FROM ranked WHERE is_late))
     UPDATE %1$s AS held SET place = new_place FROM sorted WHERE (held.slot_name, held.place) = ($1, sorted.place)$query$,
    $name$outbox_home.outbox_held$name$, outbox, outbox_home.outbox_table_condition(slot, outbox))
  USING slot, outbox, baseline, place_before;
  GET DIAGNOSTICS moved = ROW_COUNT;
  UPDATE outbox_home.outbox_held_slots SET last_place = last_place + moved WHERE slot_name = slot;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sort_held(text, uuid, regclass, bigint) IS
  'Private: orders the held events up to a baseline by their positions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists who has privileges on the objects of one outbox, and on the objects that all outboxes share. The objects of one
-- outbox are its table, sequence, partitions, table of parked events and write functions. admin/1_roles.sql uses the list
-- to revoke privileges, and outbox_report_grants uses it to warn about them.
--
-- Each row has the kind of object (TABLE or ROUTINE), the object's name, and the grantee, which is 0 for PUBLIC. The list
-- omits each object's owner, and two kinds of expected grants:
--
-- - Grants on outbox_check_event. A CHECK constraint of the outbox table calls that function, so every role that inserts or
--   changes a row must be able to execute it.
-- - Grants on a trigger function outbox_forward_* to the owner of an adopted table. outbox_adopt generates that function to
--   forward the table's new rows to an outbox. If the table is partitioned, its owner needs this grant whenever it creates
--   a partition, which gets the trigger too.
CREATE OR REPLACE FUNCTION outbox_grants(outbox regclass, OUT kind text, OUT name text, OUT grantee oid) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH own AS (SELECT relnamespace AS schema, relname AS name, relowner AS owner FROM pg_class WHERE oid = outbox),
  home AS (SELECT relowner AS owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass),
  shared AS (SELECT relation, routine FROM outbox_home.outbox_installed_objects())
  SELECT 'TABLE', class.oid::regclass::text, privilege.grantee
  FROM own, home, pg_class AS class,
  LATERAL (SELECT class.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = class.oid AND NOT attisdropped) AS granted (acl),
  aclexplode(granted.acl) AS privilege
  WHERE privilege.grantee <> class.relowner AND class.relowner IN (own.owner, home.owner)
    AND (class.oid = outbox OR class.oid = to_regclass(pg_get_serial_sequence(outbox::text, 'position'))
         OR class.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox)
         OR class.oid = (SELECT outbox_home.outbox_parked_table(outbox))
         OR class.oid IN (SELECT shared.relation FROM shared))
  UNION
  SELECT 'ROUTINE', routine.oid::regprocedure::text, privilege.grantee
  FROM own, home, pg_proc AS routine, aclexplode(coalesce(routine.proacl, acldefault('f', routine.proowner))) AS privilege
  WHERE privilege.grantee <> routine.proowner AND routine.proowner IN (own.owner, home.owner)
    AND CASE WHEN starts_with(routine.prosrc, '-- Made by outbox_create')
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit|names|order)(?:_bytes|_tombstone)?(?:_to)?$')
      ELSE routine.oid IN (SELECT shared.routine FROM shared) END
    AND routine.proname <> 'outbox_check_event' -- whoever changes a row calls it
    -- The owner of a partitioned adopted table needs its trigger function to create partitions.
    AND NOT (starts_with(routine.proname, 'outbox_forward_')
             AND privilege.grantee IN (SELECT relowner FROM pg_class JOIN outbox_home.outbox_adoptions ON source_table = pg_class.oid))
$function$;

COMMENT ON FUNCTION outbox_grants(regclass) IS
  'Private: who has privileges on the objects of an outbox, apart from their owner. Grantee 0 is PUBLIC.';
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
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('table', 'outbox_baselines', 'slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, taken_at, taken_by'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_baselines', 'text, text, boolean'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_discards_of', 'text, uuid[]'),
    ('function', 'outbox_cdc_failed_events', 'text'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_begin', 'text, uuid'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_outcomes', 'text, bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_page', 'text, bigint, integer, bigint'),
    ('function', 'outbox_cdc_hold', 'text, uuid, jsonb'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_parked_event', 'text, bigint'),
    ('function', 'outbox_cdc_pending', 'text, regclass, bigint, bigint, bigint[], integer'),
    ('function', 'outbox_cdc_precedes_drop', 'text, pg_lsn, timestamp with time zone'),
    ('function', 'outbox_cdc_register', 'text, text, boolean'),
    ('function', 'outbox_cdc_retried', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_row_states', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_settle', 'text, text, bigint[], uuid[], bigint[]'),
    ('function', 'outbox_cdc_slot_fault', 'text, text'),
    ('function', 'outbox_cdc_sort_held', 'text, uuid, regclass, bigint'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_states', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_tidy', 'text, integer'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_cdc_waiting', 'text, regclass, bigint, bigint, bigint[], integer'),
    ('function', 'outbox_cdc_writers', 'text, regclass'),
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
    ('function', 'outbox_create_overload', 'regclass, text, text, text, text, text, text'),
    ('function', 'outbox_create_partitioned', 'text, text, integer, text, text, integer'),
    ('function', 'outbox_create_partitions', 'regclass, integer, date'),
    ('function', 'outbox_create_polling', 'regclass'),
    ('function', 'outbox_create_replay_trigger', 'regclass'),
    ('function', 'outbox_create_table', 'regclass, text, text'),
    ('function', 'outbox_create_wrapper', 'regclass, text, text, text, text, text'),
    ('function', 'outbox_create_writer', 'outbox_registry, text, boolean, regtype, text, text, text'),
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_direct_writers', 'regclass'),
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
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, stored_lsn, row_position'),
    ('function', 'outbox_held_basis', ''),
    ('function', 'outbox_held_condition', 'regclass'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, table_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, operator_changes'),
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
    ('function', 'outbox_keep_pages', 'regclass'),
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
    ('function', 'outbox_open_writers', 'regclass'),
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
    ('function', 'outbox_publication_entry', 'regclass, text'),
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
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('function', 'outbox_renew_baseline', 'text, text, regclass, text, boolean'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_resume_repaired', 'regclass'),
    ('function', 'outbox_retry_unsettled', 'regclass, integer'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_sequence_fault', 'regclass'),
    ('function', 'outbox_served_by', 'text'),
    ('function', 'outbox_served_filter', 'text, regclass'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_relay', 'text, regclass'),
    ('function', 'outbox_settle_held', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_settle_rows', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('table', 'outbox_slots', 'slot_name, undecodable_at, relay_publication, relay_cluster, is_dropped, dropped_lsn, dropped_at, spill_checked_at, knows_moves'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('function', 'outbox_start_baselines', 'regclass'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, max_event_age, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, parked_events_estimated, pending_rows, table_bytes'),
    ('function', 'outbox_table_bytes', 'regclass'),
    ('function', 'outbox_table_condition', 'text, regclass'),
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
    ('table', 'outbox_unsettled', 'outbox_table, position, id, transaction_id, reason, acknowledged_at, retries'),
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
  SELECT 40 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the function <table>_order, and creates the deferred trigger outbox_order that calls it, unless that exists.
-- outbox_generate_functions calls this function. It creates nothing if a user's function has that name, which
-- outbox_status then reports. It locks the table as outbox_create_replay_trigger does.
--
-- The settings keep a plan that was cached for an empty table cheap when the table has a backlog. On a partitioned outbox,
-- that plan locks every partition, so a commit waits only briefly for a partition that somebody else has locked.
CREATE FUNCTION outbox_generate_order(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  signature CONSTANT text := format('%s.%I()', class.relnamespace::regnamespace, class.relname || '_order');
  existing CONSTANT pg_proc := (SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(signature));
  body CONSTANT text := made_here || outbox_home.outbox_template_order_trigger(entry);
  caller oid;
BEGIN
  IF NOT starts_with(existing.prosrc, made_here) OR existing.proowner <> class.relowner THEN
    RETURN;
  ELSIF existing.prosrc IS DISTINCT FROM body THEN
    EXECUTE format(
      'CREATE OR REPLACE FUNCTION %s RETURNS trigger LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
       SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off %s AS %L',
      signature, CASE class.relkind WHEN 'p' THEN 'SET lock_timeout = 200' END, body);
  END IF;
  IF existing.oid IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, 'Private: moves the rows of an overtaken transaction to the end of the order.');
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;

  caller := (SELECT tgfoid FROM pg_trigger WHERE tgrelid = class.oid AND tgname = 'outbox_order');
  -- After a renaming, the trigger still calls the function with the table's former name.
  IF caller IS NULL OR caller <> signature::regprocedure AND (SELECT starts_with(prosrc, made_here) FROM pg_proc WHERE oid = caller) THEN
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', entry.outbox_table);
    SET LOCAL lock_timeout = '200ms';
    IF caller IS NOT NULL THEN
      EXECUTE format('DROP TRIGGER outbox_order ON %s', entry.outbox_table);
    END IF;
    EXECUTE format(
      'CREATE CONSTRAINT TRIGGER outbox_order AFTER INSERT ON %s DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION %s',
      entry.outbox_table, signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_generate_order(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first reason why an outbox's positions may not have the order of commits, or
-- NULLs if there is none. A failure of the trigger is reported for ten minutes.
CREATE FUNCTION outbox_order_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  effect CONSTANT text := format('Events of %s can arrive out of order when a relay reads them from the table', outbox);
  sequence CONSTANT text := pg_get_serial_sequence(outbox::text, 'position');
  unmoved outbox_home.outbox_unmoved;
BEGIN
  code := outbox_home.outbox_sequence_fault(outbox);
  SELECT * INTO unmoved FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox ORDER BY failed_at DESC LIMIT 1;
  IF code = 'sequence_cached' THEN
    message := format(
      '%s, because sequence %2$s does not hand out its values in order. A polling relay sends nothing meanwhile. Run ALTER SEQUENCE %2$s CACHE 1 INCREMENT 1.', effect, sequence);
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
-- Returns why the sequence of an outbox does not give later rows later positions, or NULL if it does.
--
-- After the sequence was set back, the older pending rows lie beyond its last value. Once it has passed them, they share
-- their positions with newer rows. The search for such rows is limited, so that it costs the same with any backlog.
CREATE FUNCTION outbox_sequence_fault(outbox regclass) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  was_set_back boolean;
BEGIN
  IF EXISTS (
    SELECT FROM pg_sequence WHERE seqrelid = pg_get_serial_sequence(outbox::text, 'position')::regclass AND (seqcache > 1 OR seqincrement < 0))
  THEN
    RETURN 'sequence_cached';
  END IF;
  -- The statement reads the sequence after it has taken its snapshot, so no visible row can have drawn a later value.
  EXECUTE format(
    'SELECT (SELECT position FROM %1$s WHERE published_at IS NULL AND position > (SELECT %2$s($1)) ORDER BY position LIMIT 1) IS NOT NULL
       OR (SELECT count(*) > count(DISTINCT position)
           FROM (SELECT position FROM %1$s WHERE published_at IS NULL AND position >= $2 ORDER BY position LIMIT 1000) AS oldest)',
    outbox, $name$outbox_home.outbox_last_position$name$)
  INTO was_set_back USING outbox, outbox_home.outbox_first_waiting(outbox);
  RETURN CASE WHEN was_set_back THEN 'sequence_restarted' END;
END
$function$;

COMMENT ON FUNCTION outbox_sequence_fault(regclass) IS 'Private: why the positions of an outbox are out of order, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes an outbox's entries in outbox_unmoved, except the latest. Each relay calls it when it registers.
CREATE FUNCTION outbox_prune_unmoved(outbox regclass) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  DELETE FROM outbox_home.outbox_unmoved WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM outbox_home.outbox_unmoved
    WHERE outbox_table = outbox AND failed_at < (SELECT max(failed_at) FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox)
    FOR UPDATE SKIP LOCKED))
$function$;

COMMENT ON FUNCTION outbox_prune_unmoved(regclass) IS 'Private: forgets the earlier failures of the trigger outbox_order.';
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
CREATE FUNCTION outbox_template_order_trigger(entry outbox_registry) RETURNS text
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

  -- A connector that does not know moved rows would take each of them for a row that its slot has missed.
  IF must_move AND NOT EXISTS (SELECT FROM {{known_slots}} WHERE slot_name = ANY ({{slots}}::text[]) AND NOT knows_moves) THEN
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
    LOOP
      FETCH own_rows INTO own;
      EXIT WHEN NOT FOUND;
      UPDATE {{table}} SET position = DEFAULT, first_position = coalesce(first_position, position)
      WHERE tableoid = own.tableoid AND ctid = own.ctid {{in_own_partition}} RETURNING ctid INTO new_place;
      -- A user's trigger can skip the update, or take it for a sign of delivery and remove or clear the event.
      PERFORM FROM {{table}} WHERE tableoid = own.tableoid AND ctid = new_place.ctid {{in_own_partition}} AND {{event}} = own.event;
      IF NOT FOUND THEN
        RAISE triggered_action_exception;
      END IF;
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
EXCEPTION WHEN OTHERS OR assert_failure THEN
  PERFORM set_config({{decided}}, int8range(NULL, last_drawn, '[]')::text, true);
  BEGIN
    INSERT INTO {{unmoved}} VALUES (coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass), clock_timestamp(), NEW.position, SQLSTATE);
  EXCEPTION WHEN OTHERS THEN
    RAISE WARNING 'The events in %.% may not have the order of commits. [Hint: query outbox_status]', TG_TABLE_SCHEMA, TG_TABLE_NAME;
  END;
  RETURN NULL;
END
$template$::text, jsonb_build_object(
    'table', entry.outbox_table::text,
    'sequence', quote_literal(pg_get_serial_sequence(entry.outbox_table::text, 'position')) || '::regclass',
    'decided', quote_literal('outbox.ordered_' || md5(entry.outbox_table::text)),
    'event', 'ROW(id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)'::text,
    'known_slots', $name$outbox_home.outbox_slots$name$::text,
    'unmoved', $name$outbox_home.outbox_unmoved$name$::text,
    'slots', quote_literal(ARRAY(
      SELECT outbox_home.outbox_shard_name(entry.slot_name, entry.shards, shard) FROM generate_series(0, entry.shards - 1) AS shard
      WHERE entry.relay <> 'polling')),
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
-- Returns the state of each given row, in the order of the two parallel arrays. A row that the relay still has to send is
-- "in_table" or "in_slot", depending on which of the two supplies it. A row that the slot supplies is "held_from_slot"
-- while its event is held. Any other row is "done" if it is published, held or acknowledged, and "gone" if the table does
-- not have it.
CREATE FUNCTION outbox_cdc_states(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS SETOF text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  RETURN QUERY EXECUTE format(
    $query$SELECT coalesce((
       SELECT CASE WHEN %1$s THEN (CASE WHEN %2$s THEN 'in_table' ELSE 'in_slot' END) WHEN NOT %2$s AND %3$s THEN 'held_from_slot' ELSE 'done' END
       FROM %4$s AS event
       WHERE event.id = given.id AND (given.position IN (event.position, event.first_position)) IS TRUE LIMIT 1), 'gone')
     FROM unnest($1, $2) WITH ORDINALITY AS given (position, id, number) ORDER BY number$query$,
    outbox_home.outbox_waiting_condition(outbox), outbox_home.outbox_table_condition(slot, outbox), outbox_home.outbox_held_condition(outbox), outbox)
  USING positions, ids;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_states(text, regclass, bigint[], uuid[]) IS
  'Private: whether each of the given rows still waits for the CDC relay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lets a connector of 0.9.0 keep delivering between the migration and the replacement of its plugin.
CREATE OR REPLACE FUNCTION outbox_cdc_row_states(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS SETOF text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN state IN ('in_table', 'in_slot') THEN 'waiting' WHEN state = 'gone' THEN state ELSE 'done' END
  FROM outbox_home.outbox_cdc_states(slot, outbox, positions, ids) AS state
$function$;

COMMENT ON FUNCTION outbox_cdc_row_states(text, regclass, bigint[], uuid[]) IS 'Private: outbox_cdc_states for a connector of 0.9.0.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Examines the next pending rows of an outbox in the order of their positions, and returns those that wait for the relay of
-- a slot. The range begins after the position "after_position", and ends with "until_position". The function leaves out the
-- positions in "skipped", whose events the relay has already read. If the range ends at the baseline or before it, the
-- function also leaves out the rows that the slot supplies.
--
-- The limit max_rows applies to the examined rows, so a call takes about the same time however many events are held.
-- scanned_until is the position up to which the result is complete. first_positions has the position with which the slot
-- names each row, and "aggregates" has the first 100 characters of each row's aggregate ID.
CREATE FUNCTION outbox_cdc_waiting(
  slot text, outbox regclass, after_position bigint, until_position bigint, skipped bigint[], max_rows integer,
  OUT positions bigint[], OUT first_positions bigint[], OUT ids uuid[], OUT aggregates text[], OUT scanned_until bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  is_wanted text := outbox_home.outbox_served_filter(slot, outbox) || ' AND ' || outbox_home.outbox_waiting_condition(outbox);
BEGIN
  IF until_position <= (SELECT baseline FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox) THEN
    is_wanted := is_wanted || ' AND ' || outbox_home.outbox_table_condition(slot, outbox);
  END IF;
  -- Two rows can share a position after the sequence was reset, so a page must not end between them.
  EXECUTE format(
    $query$SELECT coalesce(array_agg(position) FILTER (WHERE is_waiting), '{}'), coalesce(array_agg(first) FILTER (WHERE is_waiting), '{}'),
       coalesce(array_agg(id) FILTER (WHERE is_waiting), '{}'), coalesce(array_agg(aggregate) FILTER (WHERE is_waiting), '{}'),
       CASE WHEN count(*) >= $4 THEN max(position) ELSE $2 END
     FROM (
       SELECT position, coalesce(first_position, position) AS first, id, left(aggregate_id, 100) AS aggregate,
              position NOT IN (SELECT unnest($3)) AND %2$s AS is_waiting
       FROM (
         SELECT position, first_position, id, aggregate_id, created_at, published_at, xmin FROM %1$s
         WHERE published_at IS NULL AND position > $1 AND position <= $2
         ORDER BY position FETCH FIRST ($4) ROWS WITH TIES) AS event
       OFFSET 0) AS examined$query$,
    outbox, is_wanted)
  INTO positions, first_positions, ids, aggregates, scanned_until USING after_position, until_position, skipped, max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_waiting(text, regclass, bigint, bigint, bigint[], integer) IS
  'Private: the next rows of an outbox that wait for the relay of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lets a connector of 0.9.0 keep delivering between the migration and the replacement of its plugin.
CREATE OR REPLACE FUNCTION outbox_cdc_pending(
  slot text, outbox regclass, after_position bigint, until_position bigint, skipped bigint[], max_rows integer,
  OUT positions bigint[], OUT ids uuid[], OUT aggregates text[], OUT scanned_until bigint)
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT positions, ids, aggregates, scanned_until FROM outbox_home.outbox_cdc_waiting(slot, outbox, after_position, until_position, skipped, max_rows)
$function$;

COMMENT ON FUNCTION outbox_cdc_pending(text, regclass, bigint, bigint, bigint[], integer) IS
  'Private: outbox_cdc_waiting for a connector of 0.9.0.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if the event of a row is held for a registered slot. The row must have the alias
-- "event". The condition lets the planner use only the index of the event IDs.
CREATE OR REPLACE FUNCTION outbox_held_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'EXISTS (SELECT FROM %s AS held WHERE held.event_id = event.id
       AND (held.outbox_table::oid = %s::oid AND held.slot_name = ANY (%L::text[])
            AND held.row_position IN (event.position, event.first_position)) IS TRUE OFFSET 0)',
    $name$outbox_home.outbox_held$name$, outbox::oid, ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox))
$function$;

COMMENT ON FUNCTION outbox_held_condition(regclass) IS 'Private: an SQL condition for the rows whose events are held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes or marks the given rows, and returns those that stay pending, with the reason. It leaves out the rows of held
-- events, because those events have not reached Kafka.
--
-- Usually all rows are transient and free, so the function first tries a plain DELETE if the first row is transient. For
-- the remaining rows, it runs a DELETE or UPDATE only if it has found a row of that kind. Such a statement would run the
-- user's statement triggers even if it changed no row. If a statement fails, the rows count as kept, and the reason has
-- only the SQLSTATE, because a trigger's message could quote a payload.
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
  is_given CONSTANT text := 'published_at IS NULL AND position = ANY ($1) AND ' || has_key
    || CASE WHEN pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN ' AND NOT ' || outbox_home.outbox_held_condition(outbox) ELSE '' END;
  find CONSTANT text := format(
    'SELECT array_agg(position), array_agg(id), array_agg(coalesce(first_position, position)), bool_or(transient), bool_or(transient IS NOT TRUE)
     FROM %s AS event WHERE %s', outbox, is_given);
  -- Only the rows that are not at their given positions are looked up by ID, which searches every partition.
  follow_moves CONSTANT text := format(
    'SELECT array_agg(coalesce(
       (SELECT position FROM %1$s WHERE published_at IS NULL AND position = given.position AND (id = given.id) IS TRUE LIMIT 1),
       (SELECT position FROM %1$s WHERE id = given.id AND first_position = given.position LIMIT 1), given.position) ORDER BY number)
     FROM unnest($1, $2) WITH ORDINALITY AS given (position, id, number)', outbox);
  first_positions bigint[] := positions;
  is_free CONSTANT text := format(
    'published_at IS NULL AND position = ANY (ARRAY(SELECT position FROM %s AS event WHERE %s FOR NO KEY UPDATE SKIP LOCKED)) AND %s',
    outbox, is_given, has_key);
  has_transient boolean;
  has_retained boolean;
  deleted bigint;
BEGIN
  BEGIN
    EXECUTE format('SELECT transient FROM %s WHERE id = $1', outbox) INTO has_transient USING ids[1];
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s AS event WHERE transient AND %s', outbox, is_given) USING positions, ids;
      GET DIAGNOSTICS deleted = ROW_COUNT;
      IF deleted = cardinality(ids) THEN
        RETURN;
      END IF;
    END IF;
  EXCEPTION WHEN OTHERS THEN
    NULL; -- The following statements skip locked rows, and report any other error.
  END;
  BEGIN
    EXECUTE follow_moves INTO positions USING positions, ids;
    EXECUTE find INTO positions, ids, first_positions, has_transient, has_retained USING positions, ids;
    IF positions IS NULL THEN
      RETURN;
    END IF;
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s WHERE transient AND %s', outbox, is_free) USING positions, ids;
    END IF;
    IF has_retained THEN
      PERFORM set_config('outbox.marking', 'on', true);
      EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s', outbox, is_free) USING positions, ids;
      PERFORM set_config('outbox.marking', '', true);
    END IF;
    EXECUTE find INTO positions, ids, first_positions, has_transient, has_retained USING positions, ids;
    reason := 'a trigger, a rule or a row lock has kept them';
  EXCEPTION WHEN OTHERS THEN
    reason := format('deleting or marking them has failed with SQLSTATE %s', SQLSTATE);
  END;
  RETURN QUERY SELECT kept.*, reason FROM unnest(first_positions, ids) AS kept;
END
$function$;

COMMENT ON FUNCTION outbox_try_settling(regclass, bigint[], uuid[]) IS 'Private: part of outbox_settle_rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if the relay of a slot reads a row from the table, and false if the slot supplies
-- it. The row must have the alias "event". The current position decides, so a row that has moved beyond the baseline comes
-- through the slot, behind the event that has overtaken it.
--
-- A sequence that caches values, or that was set back, also gives new rows positions up to the baseline. The slot carries
-- those in the right order, so the condition excludes them. It needs both the time and the transaction ID for that, because
-- a writer can supply the former, and an update changes the latter.
CREATE FUNCTION outbox_table_condition(slot text, outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET DateStyle = 'ISO'
AS $function$
  SELECT coalesce((
    SELECT format(
      '(event.position <= %s AND NOT (event.created_at > %L::timestamptz AND age(event.xmin) < age(%L::xid)))', baseline, taken_at, taken_by::xid)
    FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox AND baseline IS NOT NULL), 'true')
$function$;

COMMENT ON FUNCTION outbox_table_condition(text, regclass) IS 'Private: an SQL condition for the rows that the CDC relay reads from the table.';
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
       WHERE (sent.outbox_table, sent.position, sent.id) = (%s::oid::regclass, coalesce(event.first_position, event.position), event.id) OFFSET 0))',
    outbox_home.outbox_held_condition(outbox), $name$outbox_home.outbox_unsettled$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_waiting_condition(regclass) IS 'Private: an SQL condition for the rows that the CDC relay still has to send.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records in outbox_registry that a polling relay reads an outbox, so that the write functions write rows that it
-- marks. Returns a warning for the relay's log, or NULL. The polling relay calls the function when it starts, and then
-- every ten seconds. "carries_bytes" says whether the relay can publish binary payloads and tombstones. If it is NULL, the
-- recorded value stays unchanged.
--
-- If the outbox is not in the registry, the function does nothing. If a CDC relay is already registered, the function sets
-- the outbox's kind of relay to "switching", which means that both kinds of relay have registered.
--
-- If the outbox was already registered as polled, the function also advances the bookmark at which the scan for unpublished
-- rows can start.
CREATE OR REPLACE FUNCTION outbox_polling_register(outbox regclass, carries_bytes boolean DEFAULT NULL) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  registered CONSTANT text := (outbox_home.outbox_entry(outbox)).relay;
BEGIN
  IF registered IS NULL THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN format('%s does not belong to %I, so its relay cannot be registered. Run admin/1_roles.sql for it.', outbox, current_user);
  ELSIF registered IN ('unknown', 'cdc') THEN
    PERFORM outbox_home.outbox_set_relay(CASE registered WHEN 'cdc' THEN 'switching' ELSE 'polling' END::text, outbox);
  END IF;
  PERFORM outbox_home.outbox_note_payloads(outbox, 'polling relay'::text, carries_bytes);
  PERFORM outbox_home.outbox_prune_unmoved(outbox);
  IF registered = 'polling' AND pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint)) THEN
    PERFORM outbox_home.outbox_advance_waiting_bookmark(outbox);
  END IF;
  RETURN outbox_home.outbox_relay_problem(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_polling_register(regclass, boolean) IS
  'Private: registers the polling relay, and returns a warning for its log or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replays rows by inserting pending copies of them, and returns the number of copies.
-- outbox_replay_step calls it. "ids" and "times" hold the ID and the created_at of each row, and "added" holds the headers
-- to add.
--
-- The CDC relay deletes a copy after its delivery, and the polling relay marks it. Reinserting the original row instead
-- would not work, because the acknowledgment of its first delivery could settle it.
--
-- Each copy gets a new row ID. The function generates one UUIDv7, and replaces its last eight hexadecimal digits with a
-- counter. Such consecutive IDs are cheaper to generate and to index than random IDs.
--
-- The relay still publishes the event with the original's IDs and creation time. It reads them from the copy's headers:
-- - __outbox.eventId holds the original's row ID, for the Kafka header eventId.
-- - __outbox.id holds the value for the Kafka header "id". That is also the original's row ID, unless the original has its
--   own header __outbox.id.
-- - __outbox.createdAt holds the original's creation time.
CREATE OR REPLACE FUNCTION outbox_replay_as_copies(outbox regclass, ids uuid[], times timestamptz[], added jsonb) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
DECLARE
  columns text;
  copied integer;
  existing bigint;
BEGIN
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attidentity = ''
    AND attname NOT IN ('id', 'headers', 'created_at', 'published_at', 'transient', 'first_position');
  -- Consecutive UUIDv7 values, which are cheaper than random ones to generate and to index.
  EXECUTE format(
    $sql$INSERT INTO %1$s (%2$s, transient, id, headers)
     SELECT %2$s, $5, ($4 || lpad(to_hex(outbox_number), 8, '0'))::uuid,
            jsonb_build_object('__outbox.id', id) || (headers - 'outboxReplayFor') || $3 || jsonb_build_object(
              '__outbox.eventId', id, '__outbox.createdAt', to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'))
     FROM unnest($1, $2) WITH ORDINALITY AS given (id, created_at, outbox_number) JOIN %1$s USING (id, created_at)
     ORDER BY outbox_number$sql$, outbox, columns)
  USING ids, times, added, left(outbox_home.outbox_uuidv7()::text, 28), nullif((outbox_home.outbox_entry(outbox)).relay <> 'polling', false);
  GET DIAGNOSTICS copied = ROW_COUNT;
  -- An original can have been deleted, or a trigger or a rule can have skipped its copy.
  IF copied < cardinality(ids) THEN
    EXECUTE format('SELECT count(*) FROM unnest($1, $2) AS given (id, created_at) JOIN %s USING (id, created_at)', outbox)
    INTO existing USING ids, times;
    IF copied < existing THEN
      PERFORM outbox_home.outbox_refuse_trigger(outbox::text, existing, copied::bigint);
    END IF;
  END IF;
  RETURN copied;
END
$function$;

COMMENT ON FUNCTION outbox_replay_as_copies(regclass, uuid[], timestamp with time zone[], jsonb) IS
  'Private: replays rows by inserting copies of them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Computes the rows of the view outbox_status, one for each registered outbox. The comments on that view describe the
-- columns. For each outbox, the function does the following:
--
-- 1. It looks for problems, such as a missing slot, and reports the first one that it finds. It also counts the pending
--    rows.
-- 2. It counts the events that the polling relay has parked, that is, has stopped trying to send. Unless the CDC relay has
--    registered, it also finds the oldest pending row that is not parked. Its age shows whether the relay is late.
-- 3. For the CDC relay, it uses the heartbeats to find the time up to which the slowest shard has delivered events.
-- 4. It includes the CDC relay's events in the table outbox_held. These events are parked, or are waiting behind a parked
--    event or for their topic.
-- 5. If it has found no other problem, it checks whether the table has the order of commits.
--
-- Step 2 uses a single statement, so that both of its results come from one snapshot. Suppose that an operator is releasing
-- a parked event for a retry at that moment. With two statements, the first could count the event as parked, and the second
-- could then report the same event as late.
--
-- Steps 2 to 4 store the times that they find in two variables:
-- - waiting_since is the time since which the oldest undelivered event may have been waiting. Parked events count.
-- - relayed_until is the time since which the oldest undelivered event that is not parked may have been waiting.
CREATE OR REPLACE FUNCTION outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, max_event_age interval, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, parked_events_estimated boolean, pending_rows bigint, table_bytes bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  entry outbox_home.outbox_registry;
  parked regclass;
  waiting_since timestamptz;
  relayed_until timestamptz;
  last_beat timestamptz;
  first_pending timestamptz;
  held record;
BEGIN
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) ORDER BY outbox_table::text
  LOOP
    SELECT NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL
    INTO waiting_since, relayed_until, last_beat, pending_rows, table_bytes, parked_events, parked_event_id, parked_reason;

    IF NOT outbox_home.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_find_problem(entry.outbox_table);
      pending_rows := outbox_home.outbox_count_pending(entry.outbox_table);
      table_bytes := outbox_home.outbox_table_bytes(entry.outbox_table);

      parked := outbox_home.outbox_parked_table(entry.outbox_table);
      IF parked IS NOT NULL THEN
        -- One statement has one snapshot: an event that is being released counts as parked or as late, never as both.
        EXECUTE format(
          'SELECT * FROM (
             SELECT count(*), (array_agg(event_id ORDER BY first_at, event_id))[1], (array_agg(reason ORDER BY first_at, event_id))[1]
             FROM %s WHERE state = ''parked'') AS parked (events, event_id, reason)
           LEFT JOIN %s($1) ON $2', parked, $name$outbox_home.outbox_polled_until$name$)
        INTO parked_events, parked_event_id, parked_reason, waiting_since, relayed_until
        USING entry.outbox_table, entry.relay IN ('polling', 'unknown');
      ELSIF entry.relay IN ('polling', 'unknown') THEN
        SELECT * INTO waiting_since, relayed_until FROM outbox_home.outbox_polled_until(entry.outbox_table);
      END IF;
    END IF;

    IF entry.relay <> 'polling' THEN
      first_pending := nullif(waiting_since, 'infinity');
      SELECT CASE WHEN count(read_until) = count(*) THEN min(read_until) END,
             CASE WHEN count(beats.newest) = count(*) THEN min(beats.newest) END
      INTO relayed_until, last_beat
      FROM outbox_home.outbox_shards AS shard,
      LATERAL (
        SELECT min(beat_at), max(beat_at), max(acknowledged)
        FROM outbox_home.outbox_heartbeat AS beat
        WHERE beat.slot_name = shard.slot_name AND beat_at <= clock_timestamp()) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(outbox_home.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' AND entry.relay_since <= clock_timestamp() THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := least(relayed_until, first_pending);
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           outbox_home.outbox_count_held(entry.outbox_table, '{parked}'::text[]) AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, outbox_home.outbox_oldest_held(entry.outbox_table, kind) AS oldest;
    IF held.since IS NOT NULL THEN
      waiting_since := least(waiting_since, held.since);
      relayed_until := least(relayed_until, held.sendable_since);
      parked_events := parked_events + held.parked;
      parked_event_id := coalesce(parked_event_id, held.event_id::uuid);
      parked_reason := coalesce(parked_reason, held.reason);
      IF problem IS NULL THEN
        SELECT * INTO problem_code, problem FROM outbox_home.outbox_held_problem(entry.outbox_table);
      END IF;
    END IF;

    IF problem IS NULL THEN
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_order_problem(entry.outbox_table);
    END IF;

    outbox_table := entry.outbox_table::text;
    relay := entry.relay;
    slot_name := entry.slot_name;
    publication_name := entry.publication_name;
    shards := entry.shards;
    slots := ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = entry.outbox_table ORDER BY shard);
    relay_delay := outbox_home.outbox_age(relayed_until);
    heartbeat_age := outbox_home.outbox_age(last_beat);
    max_event_age := outbox_home.outbox_age(waiting_since);
    possible_gap := entry.possible_gap;
    possible_gap_at := entry.possible_gap_at;
    parked_events_estimated := held.parked > 10000;
    publish_errors := entry.publish_errors;
    last_publish_error := entry.publish_error;
    last_publish_error_at := entry.publish_error_at;
    quarantined_events := entry.quarantined_events;
    RETURN NEXT;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_read_status() IS 'Private: part of outbox_status.';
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
  new_names CONSTANT name[] := '{outbox_cdc_states, outbox_cdc_waiting, outbox_generate_order, outbox_order_problem, outbox_prune_unmoved, outbox_sequence_fault, outbox_table_condition, outbox_template_order_trigger, outbox_unmoved}';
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
  new_names CONSTANT name[] := '{outbox_cdc_states, outbox_cdc_waiting, outbox_generate_order, outbox_order_problem, outbox_prune_unmoved, outbox_sequence_fault, outbox_table_condition, outbox_template_order_trigger, outbox_unmoved}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_states", "outbox_cdc_waiting"]}';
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

-- Creates the trigger outbox_order even if a conflict of names has kept the write functions from being regenerated.
DO $block$
BEGIN
  PERFORM outbox_generate_order(entry) FROM outbox_registry AS entry WHERE outbox_is_outbox(outbox_table);
END
$block$;
