-- Converts the undelivered events of an installation at V36 into pending rows, and drops its slots, so that V37 can follow.
-- outboxctl install runs this file outside a transaction, after it has stopped the connector. Services keep writing. It is
-- safe to interrupt and to repeat.
--
-- An event of 0.8.0 can exist as a change in the slot, a spilled change, a safety copy, a fallback row or a retained row.
-- The file takes these steps:
--
-- 1. It makes writers leave every event in the table, and waits for the transactions that do not know that yet.
-- 2. It collects the events that may have no row, and removes those that are held, discarded or collected twice.
-- 3. It inserts the missing rows, and marks the retained rows that the slot has delivered.
-- 4. It gives the undelivered rows new positions in the order of their events, below those of all later writes.
-- 5. It commits, and drops the slots.
--
-- It works on the installation in the first schema of the search_path, and on those that share a slot with it. It needs the
-- privileges of their owner. The setting outbox.replication_role names a role to use for the slots, and
-- outbox.recovery_timeout (default 60s) limits each wait. The functions find an installation through the search_path.

CREATE OR REPLACE FUNCTION pg_temp.outbox_enter(home regnamespace) RETURNS void
LANGUAGE sql
AS $function$
  SELECT pg_catalog.set_config('search_path', pg_catalog.format('pg_catalog, %s, pg_temp', home), true)
$function$;

-- Lists the shards of the current installation that use their slot, or have lost it. It omits a slot that merely has the
-- default name, and the slot of an ended adoption, which belongs to the user's own connector again.
CREATE OR REPLACE FUNCTION pg_temp.outbox_used_shards()
RETURNS TABLE (outbox regclass, shards integer, shard integer, slot text, publication text, confirmed pg_lsn, slot_exists boolean)
LANGUAGE plpgsql
AS $function$
BEGIN
  RETURN QUERY
  SELECT outbox_table, own.shards, own.shard, own.slot_name, own.publication_name,
         CASE WHEN s.wal_status <> 'lost' THEN s.confirmed_flush_lsn END, s.slot_name IS NOT NULL
  FROM outbox_shards AS own JOIN outbox_registry AS entry USING (outbox_table)
  LEFT JOIN pg_replication_slots AS s ON s.slot_name = own.slot_name AND s.database = current_database()
  WHERE own.relay IN ('cdc', 'switching') OR (outbox_is_published(outbox_table, own.publication_name)
      OR own.relay = 'unknown' AND outbox_table IN (SELECT outbox_table FROM outbox_marks))
    AND NOT (adopted_publication IS NOT NULL AND EXISTS (SELECT FROM outbox_unadopted_tables(own.publication_name))
             AND NOT EXISTS (SELECT FROM outbox_adoptions AS adoption WHERE adoption.slot_name = own.slot_name));
END
$function$;

-- Records a possible gap for each slot that has lost events without copies. That has to precede every other change.
CREATE OR REPLACE FUNCTION pg_temp.outbox_note_losses() RETURNS void
LANGUAGE plpgsql
AS $function$
BEGIN
  PERFORM outbox_note_gap(slot_name, 'the server was promoted, restored or upgraded, which can undo commits'::text)
  FROM outbox_slots WHERE relay_cluster <> outbox_cluster() AND slot_name IN (SELECT slot FROM pg_temp.outbox_used_shards());
  PERFORM outbox_note_slot_skip(slot) FROM pg_temp.outbox_used_shards();
  PERFORM outbox_note_slot_gone(entry.slot_name::name, entry.shards)
  FROM pg_temp.outbox_used_shards() AS used JOIN outbox_registry AS entry ON outbox_table = outbox WHERE confirmed IS NULL;
END
$function$;

-- Step 1, without the wait.
CREATE OR REPLACE FUNCTION pg_temp.outbox_keep_rows() RETURNS void
LANGUAGE plpgsql
AS $function$
DECLARE
  used record;
  writers text;
BEGIN
  FOR used IN SELECT * FROM pg_temp.outbox_used_shards() WHERE slot_exists LOOP
    -- An owner may do everything, so its privileges are a sign of direct writes only in an adopted outbox.
    SELECT string_agg(login.oid::regrole::text, ', ' ORDER BY rolname) INTO writers
    FROM pg_roles AS login, pg_class AS class JOIN outbox_registry ON outbox_table = class.oid
    WHERE class.oid = used.outbox AND rolcanlogin AND NOT rolsuper AND NOT rolcreaterole
      AND has_any_column_privilege(login.oid, class.oid, 'INSERT') AND has_table_privilege(login.oid, class.oid, 'DELETE')
      AND (adopted_publication IS NOT NULL OR NOT pg_has_role(login.oid, relowner, 'USAGE'));
    IF writers IS NOT NULL AND NOT coalesce(nullif(current_setting('outbox.no_direct_writes', true), '')::boolean, false) THEN
      RAISE object_not_in_prerequisite_state USING
        MESSAGE = format('Cannot convert %s, because %s can insert and delete its rows directly. Such an event would be lost while the slot is replaced. No event was changed.', used.outbox, writers),
        HINT = 'Pause the services that write in this way, or make sure that there are none. Then repeat the upgrade with the setting outbox.no_direct_writes=on.';
    END IF;
    IF EXISTS (SELECT FROM outbox_adoptions WHERE slot_name = used.slot AND state = 'queueing') THEN
      RAISE object_not_in_prerequisite_state USING
        MESSAGE = format('Cannot convert slot "%s", because an adoption has yet to read it. Nothing was changed.', used.slot),
        HINT = 'Call outbox_adopt again, so that it finishes, and then repeat the upgrade.';
    END IF;
    PERFORM outbox_await_slot(used.slot);
  END LOOP;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  PERFORM pg_temp.outbox_note_losses();
  FOR used IN SELECT outbox_table FROM outbox_registry WHERE retired_after IS NULL AND outbox_is_outbox(outbox_table) LOOP
    PERFORM outbox_discard_stale_marks(used.outbox_table);
    UPDATE outbox_registry SET retired_after = outbox_last_position(outbox_table) WHERE outbox_table = used.outbox_table;
    PERFORM outbox_regenerate(used.outbox_table);
  END LOOP;
END
$function$;

-- Decodes a spilled change, which is an Insert message of pgoutput with its Relation message, or a logical decoding message.
CREATE OR REPLACE FUNCTION pg_temp.outbox_decode(relation bytea, change bytea, OUT column_texts jsonb, OUT prefix text, OUT content bytea)
LANGUAGE plpgsql
AS $function$
DECLARE
  columns bytea;
  name text;
  size integer;
BEGIN
  IF chr(get_byte(change, 0)) = 'M' THEN -- flags, LSN, prefix, length, content
    SELECT field.value, substr(field.rest, 5) INTO prefix, content FROM outbox_read_string(substr(change, 11)) AS field
    WHERE get_byte(change, 1) = 1; -- only a transactional message is an event
    RETURN;
  END IF;
  columns := substr((outbox_read_string((outbox_read_string(substr(relation, 6))).rest)).rest, 4);
  change := substr(change, 9);
  column_texts := '{}';
  WHILE columns <> '' LOOP -- per column: flags, name, type and modifier; and 'n' for NULL, or 't', length and text
    SELECT substr(field.rest, 9), field.value INTO columns, name FROM outbox_read_string(substr(columns, 2)) AS field;
    size := CASE chr(get_byte(change, 0)) WHEN 't' THEN outbox_read_integer(change, 2, 4) END;
    column_texts := column_texts || jsonb_build_object(name, convert_from(substr(change, 6, size), 'UTF8'));
    change := substr(change, coalesce(6 + size, 2));
  END LOOP;
END
$function$;

-- Step 2 for one slot. "confirmed" is the slot's position, or NULL if the slot is lost.
CREATE OR REPLACE FUNCTION pg_temp.outbox_collect(slot text, publication text, confirmed pg_lsn, wal_end pg_lsn, reader name) RETURNS void
LANGUAGE plpgsql
AS $function$
DECLARE
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  outboxes CONSTANT oid[] := ARRAY(SELECT outbox_table::oid FROM outbox_registry WHERE outbox_is_outbox(outbox_table));
  skipped bigint;
BEGIN
  -- After a TRUNCATE in this transaction, PostgreSQL loses the rows that are inserted while it decodes a slot.
  DELETE FROM pg_temp.upgrade_changes;
  WITH spilled AS (DELETE FROM outbox_held WHERE slot_name = slot AND state = 'spilled' RETURNING *)
  INSERT INTO pg_temp.upgrade_changes (source, is_local, change_lsn, committed_at, outbox, column_texts, prefix, content)
  SELECT 'spill', (state.system_identifier <> this_system OR place <= state.inherited_place) IS NOT TRUE, lsn, committed_at, outbox_table, decoded.*
  FROM spilled LEFT JOIN outbox_spills AS state USING (slot_name), pg_temp.outbox_decode(relation, change) AS decoded
  WHERE outbox_table = ANY (outboxes) AND change IS NOT NULL ORDER BY place;
  -- An interrupted run may have converted the slot without dropping it.
  IF confirmed IS NOT NULL AND NOT EXISTS (SELECT FROM outbox_retirements AS done WHERE slot_name = slot AND done.wal_end > confirmed) THEN
    INSERT INTO pg_temp.upgrade_changes (source, is_local, change_lsn, committed_at, outbox, column_texts, prefix, content)
    SELECT 'slot', true, change.* FROM outbox_read_slot(slot, publication, wal_end, reader, outboxes) AS change;
  END IF;

  -- Every slot sees every message, so only those count that the connector would have accepted.
  UPDATE pg_temp.upgrade_changes SET outbox = (
    SELECT outbox_table FROM outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
    WHERE prefix = concat('outbox.', nspname, '.', relname) AND committed_at <= outbox_cdc_messages_until(slot, publication, prefix))
  WHERE column_texts IS NULL;

  -- order_lsn rises in commit order, and stays below the commit record of its event.
  WITH changes AS MATERIALIZED (
    SELECT *, CASE WHEN prefix IS NULL THEN outbox_event_of_row(outbox, column_texts) ELSE outbox_event_of_message(outbox, content, committed_at) END AS event,
           greatest(max(change_lsn) OVER (PARTITION BY source, is_local ORDER BY number), CASE source WHEN 'slot' THEN confirmed END) AS order_lsn
    FROM pg_temp.upgrade_changes
    WHERE outbox IS NOT NULL AND (column_texts @> '{"aggregate_type": "outbox-probe", "event_type": "org.outboxconnect.Probe"}') IS NOT TRUE),
  collected AS (
    INSERT INTO pg_temp.upgrade_events (source, outbox, is_local, change_lsn, order_lsn, written_at, id, event)
    SELECT source, outbox, is_local, change_lsn, order_lsn, committed_at, (event ->> 'id')::uuid, event
    FROM changes WHERE event IS NOT NULL ORDER BY number)
  SELECT count(*) INTO skipped FROM changes WHERE event IS NULL AND prefix IS NOT NULL;
  IF skipped > 0 THEN
    RAISE WARNING 'Skipped % logical decoding messages of slot "%", because they are not events.', skipped, slot;
  END IF;

  -- A copy is needed unless the slot has provably delivered its event. The slot omits events while a publication is wrong.
  WITH state AS (SELECT * FROM outbox_copying WHERE slot_name = slot),
  due (is_local, before) AS (
    SELECT NOT EXISTS (SELECT FROM state WHERE system_identifier <> this_system),
           CASE WHEN EXISTS (SELECT FROM outbox_slots WHERE slot_name = slot AND relay_lsn >= confirmed)
             THEN coalesce((SELECT read_from FROM state), confirmed) ELSE confirmed END),
  copies AS (
    DELETE FROM outbox_copies AS copy USING outbox_shards AS own
    WHERE own.slot_name = slot AND copy.outbox_table = own.outbox_table
      AND mod(hashtextextended(event ->> 'aggregate_id', 0) & 9223372036854775807, own.shards) = own.shard
    RETURNING copy.*)
  INSERT INTO pg_temp.upgrade_events (source, outbox, is_local, change_lsn, order_lsn, written_at, id, event)
  SELECT 'copy', outbox_table, is_local, lsn, lsn, written_at, event_id, event FROM copies, due
  WHERE NOT is_local OR before IS NULL OR lsn < before OR lsn >= confirmed ORDER BY lsn, tiebreaker;
END
$function$;

-- Removes the collected events of an outbox that must not get a row, and resolves the conflicts between IDs.
CREATE OR REPLACE FUNCTION pg_temp.outbox_deduplicate(table_name regclass) RETURNS void
LANGUAGE plpgsql
AS $function$
DECLARE
  own_slots CONSTANT text[] := ARRAY(SELECT slot_name FROM outbox_shards WHERE outbox_table = table_name);
BEGIN
  -- An event can be parked while an earlier one of its aggregate is unacknowledged. Both become rows, to keep their order.
  WITH repeated AS (
    SELECT held.slot_name, held.place,
           bool_or(held.place IS NULL) OVER (PARTITION BY event ->> 'aggregate_type', event ->> 'aggregate_id' ORDER BY number) AS follows_unheld
    FROM pg_temp.upgrade_events AS change
    LEFT JOIN outbox_held AS held ON (held.outbox_table, held.event_id, held.lsn) = (change.outbox, change.id, change.change_lsn)
    WHERE change.outbox = table_name AND source = 'slot')
  DELETE FROM outbox_held AS held USING repeated WHERE (held.slot_name, held.place) = (repeated.slot_name, repeated.place) AND follows_unheld;

  -- A copy was written after its event's change, and before the commit.
  DELETE FROM pg_temp.upgrade_events AS copy USING (
    SELECT id, change_lsn, written_at FROM pg_temp.upgrade_events WHERE outbox = table_name AND source <> 'copy'
    UNION ALL
    SELECT event_id, lsn, committed_at FROM outbox_held WHERE outbox_table = table_name AND slot_name = ANY (own_slots)
  ) AS original (id, lsn, committed_at)
  WHERE copy.outbox = table_name AND source = 'copy' AND copy.id = original.id
    AND copy.change_lsn >= original.lsn AND copy.written_at <= committed_at + interval '1 ms';
  DELETE FROM pg_temp.upgrade_events AS change USING (
    SELECT event_id, coalesce(lsn, stored_lsn), lsn IS NULL FROM outbox_held WHERE outbox_table = table_name AND slot_name = ANY (own_slots)
    UNION ALL
    SELECT event_id, lsn, fallback_of IS NOT NULL FROM outbox_held_discards WHERE slot_name = ANY (own_slots)
  ) AS resolved (id, lsn, is_upper_bound)
  WHERE outbox = table_name AND source <> 'copy' AND change.id = resolved.id
    AND CASE WHEN is_upper_bound THEN change_lsn < lsn ELSE change_lsn = lsn END;
  -- An interrupted spill has not advanced the slot.
  DELETE FROM pg_temp.upgrade_events AS change USING pg_temp.upgrade_events AS spilled
  WHERE change.outbox = table_name AND change.source = 'slot' AND spilled.source = 'spill'
    AND (spilled.outbox, spilled.id, spilled.change_lsn) = (change.outbox, change.id, change.change_lsn);

  -- Only the last event with an ID can be the one whose row has stayed. Every other one gets a row ID that a repeated run
  -- computes again. Of two equal keys in a JSON object, the last counts.
  EXECUTE format($rename$
    UPDATE pg_temp.upgrade_events AS own
    SET id = taken.row_id, event = (left(event::text, -1) || format(',"id":"%%s","headers":%%s}', taken.row_id,
      jsonb_build_object('__outbox.id', id, '__outbox.eventId', id) || (event -> 'headers')::jsonb))::json
    FROM (
      SELECT number, md5(concat(id, ' ', change_lsn))::uuid AS row_id
      FROM (
        SELECT *, row_number() OVER (PARTITION BY id ORDER BY is_local DESC, order_lsn DESC, number DESC) > 1 AS is_repeated
        FROM pg_temp.upgrade_events WHERE outbox = $1) AS collected
      WHERE is_repeated OR EXISTS (SELECT FROM outbox_held WHERE event_id = id AND outbox_table = $1) OR EXISTS (
        SELECT FROM %s AS existing WHERE existing.id = collected.id AND (source = 'copy' OR
          (existing.aggregate_type, existing.aggregate_id, existing.event_type, existing.payload, existing.headers) <> (
            collected.event ->> 'aggregate_type', collected.event ->> 'aggregate_id', collected.event ->> 'event_type',
            (collected.event -> 'payload')::jsonb, (collected.event -> 'headers')::jsonb)))) AS taken
    WHERE own.number = taken.number$rename$, table_name)
  USING table_name;
END
$function$;

-- Step 4. The collected events and the fallback rows have LSNs. Any other pending row is placed before the first of them
-- that has a higher position, or that belongs to its aggregate and has only a later time. Older rows keep their positions
-- if every undelivered event was in the slot.
CREATE OR REPLACE FUNCTION pg_temp.outbox_renumber(table_name regclass, retired_after bigint, has_lost_events boolean) RETURNS void
LANGUAGE plpgsql
AS $function$
DECLARE
  sequence CONSTANT regclass := pg_get_serial_sequence(table_name::text, 'position');
  room bigint;
  top bigint;
  moved bigint;
BEGIN
  -- The margin is for the rows that writers add until the sequence has moved.
  EXECUTE format('SELECT count(*) + 1000000 FROM %s WHERE published_at IS NULL', table_name) INTO room;
  top := setval(sequence, greatest(nextval(sequence), outbox_highest_position(table_name)) + 2 * room);
  PERFORM outbox_await_transactions((outbox_entry(table_name)).slot_name);

  EXECUTE format($renumber$
    WITH pending AS MATERIALIZED (
      SELECT id, position, aggregate_id, created_at FROM %1$s AS event
      WHERE published_at IS NULL AND position <= $2
        AND NOT EXISTS (SELECT FROM outbox_held WHERE event_id = event.id AND outbox_table = $1 AND row_position = event.position)),
    placed AS MATERIALIZED (
      SELECT pending.*, collected.source, collected.written_at, flag.retained,
             CASE WHEN pending.position > 0 THEN pending.position ELSE (collected.event ->> 'position')::bigint END AS first_position,
             CASE WHEN flag.id IS NOT NULL THEN row_number() OVER (ORDER BY
               coalesce(collected.is_local, flag.system_identifier = $5), coalesce(collected.order_lsn, flag.lsn),
               collected.number NULLS FIRST, pending.position) END AS rank
      FROM pending
      LEFT JOIN outbox_fallback AS flag ON (flag.outbox_table, flag.position, flag.id) = ($1, pending.position, pending.id)
      LEFT JOIN pg_temp.upgrade_events AS collected ON (collected.outbox, collected.id) = ($1, flag.id)
      WHERE flag.id IS NOT NULL OR pending.position > $3 OR $4),
    bounded AS (
      SELECT id, position, retained, rank, least(
        min(rank) FILTER (WHERE first_position IS NOT NULL) OVER (ORDER BY first_position DESC),
        min(rank) FILTER (WHERE first_position IS NULL) OVER (PARTITION BY aggregate_id ORDER BY coalesce(written_at, created_at) DESC),
        CASE WHEN position <= $3 THEN (SELECT min(rank) FROM placed WHERE source = 'slot') END) AS before
      FROM placed),
    ordered AS (
      -- A row also precedes everything that a row with a higher position precedes.
      SELECT id, position, retained, rank IS NOT NULL AS has_lsn,
             coalesce(rank, min(before) FILTER (WHERE rank IS NULL) OVER (ORDER BY position DESC)) AS rank
      FROM bounded)
    UPDATE %1$s AS event SET position = $2 + 1 - from_end, transient = CASE WHEN NOT retained THEN true ELSE transient END
    FROM (SELECT id, position, retained, row_number() OVER (ORDER BY rank DESC NULLS FIRST, has_lsn DESC, position DESC) AS from_end FROM ordered) AS new
    WHERE (event.id, event.position) = (new.id, new.position)$renumber$, table_name)
  USING table_name, top, retired_after, has_lost_events, (pg_control_system()).system_identifier;
  GET DIAGNOSTICS moved = ROW_COUNT;
  IF moved > room THEN
    RAISE program_limit_exceeded USING
      MESSAGE = format('The writers of %s have added too many rows during its conversion. No event is lost.', table_name), HINT = 'Repeat the upgrade.';
  END IF;
  DELETE FROM outbox_fallback WHERE outbox_table = table_name AND position <= top;
END
$function$;

-- Steps 2 to 4 for the current installation.
CREATE OR REPLACE FUNCTION pg_temp.outbox_convert(wal_end pg_lsn, reader name) RETURNS void
LANGUAGE plpgsql
AS $function$
DECLARE
  used record;
  entry record;
  collected bigint;
  retained bigint;
  marked bigint;
  had_fallback_rows boolean;
  seen_after bigint;
BEGIN
  DELETE FROM pg_temp.upgrade_events;
  PERFORM pg_temp.outbox_note_losses();
  FOR used IN
    SELECT slot_name AS slot, min(publication_name) AS publication, min(confirmed) AS confirmed
    FROM outbox_shards LEFT JOIN pg_temp.outbox_used_shards() ON slot = slot_name GROUP BY slot_name
    UNION
    SELECT slot_name, '', NULL FROM outbox_spills WHERE slot_name NOT IN (SELECT slot_name FROM outbox_shards)
  LOOP
    PERFORM pg_temp.outbox_collect(used.slot, used.publication, used.confirmed, wal_end, reader);
  END LOOP;
  ANALYZE pg_temp.upgrade_events;

  FOR entry IN SELECT * FROM outbox_registry WHERE outbox_is_outbox(outbox_table) LOOP
    had_fallback_rows := EXISTS (SELECT FROM outbox_fallback WHERE outbox_table = entry.outbox_table AND position <= entry.retired_after);
    PERFORM pg_temp.outbox_deduplicate(entry.outbox_table);
    INSERT INTO outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
    SELECT outbox, 0, 0, '0/0'::pg_lsn + row_number() OVER (ORDER BY is_local, order_lsn, number), 0, written_at, id, event
    FROM pg_temp.upgrade_events WHERE outbox = entry.outbox_table;
    collected := outbox_restore_shard(entry.slot_name, entry.outbox_table, 0, 0, 'FFFFFFFF/FFFFFFFF'::pg_lsn, NULL::integer, NULL::pg_lsn);
    CONTINUE WHEN entry.relay = 'polling' AND collected = 0;

    EXECUTE format(
      $sql$UPDATE outbox_held AS held SET row_position = event.position FROM %s AS event
      WHERE held.outbox_table = $1 AND row_position IS NULL AND event.id = held.event_id AND published_at IS NULL
        AND event.payload::text = column_texts[array_position(column_names, 'payload')]$sql$, entry.outbox_table)
    USING entry.outbox_table;
    -- The slots have delivered the retained rows that they saw and no longer hold. Without a baseline, nothing shows that.
    seen_after := outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards);
    EXECUTE format(
      'UPDATE %s AS event SET published_at = clock_timestamp()
       WHERE published_at IS NULL AND position > $1 AND position <= $2
         AND NOT EXISTS (SELECT FROM outbox_fallback WHERE (outbox_table, position, id) = ($3, event.position, event.id))
         AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3))', entry.outbox_table)
    USING CASE WHEN entry.relay <> 'polling' THEN seen_after END, entry.retired_after, entry.outbox_table;
    GET DIAGNOSTICS marked = ROW_COUNT;
    IF marked > 0 AND entry.relay = 'unknown' THEN
      RAISE WARNING 'Marked % retained rows of % as published, because its slot has passed them. If Debezium has ever recreated that slot, check them with outboxctl audit.',
        marked, entry.outbox_table;
    END IF;

    IF entry.relay <> 'polling' AND (collected > 0 OR EXISTS (SELECT FROM outbox_fallback WHERE outbox_table = entry.outbox_table)) THEN
      PERFORM pg_temp.outbox_renumber(
        entry.outbox_table, entry.retired_after,
        EXISTS (SELECT FROM pg_temp.upgrade_events WHERE outbox = entry.outbox_table AND source <> 'slot') OR had_fallback_rows);
    END IF;
    EXECUTE format('SELECT count(*) FROM %s WHERE published_at IS NULL AND transient IS NULL AND position <= $1', entry.outbox_table)
    INTO retained USING (SELECT coalesce(min(position) - 1, 9223372036854775807) FROM outbox_fallback WHERE outbox_table = entry.outbox_table);
    IF collected + retained > 0 THEN
      RAISE NOTICE 'Saved % undelivered events of % from its slot, spilled events and safety copies. % retained rows are pending, and will be sent.',
        collected, entry.outbox_table, retained;
    END IF;
  END LOOP;

  INSERT INTO outbox_retirements (slot_name, wal_end, retired_at)
  SELECT DISTINCT slot, pg_current_wal_insert_lsn(), now() FROM pg_temp.outbox_used_shards()
  ON CONFLICT (slot_name) DO UPDATE SET wal_end = excluded.wal_end, retired_at = excluded.retired_at;
  DELETE FROM outbox_slots WHERE slot_name IN (SELECT slot FROM pg_temp.outbox_used_shards());
  DELETE FROM outbox_copying;
  DELETE FROM outbox_marks;
END
$function$;

DO $block$
DECLARE
  own CONSTANT regnamespace := pg_catalog.to_regnamespace(pg_catalog.quote_ident(pg_catalog.current_schema()));
  callers_role CONSTANT name := current_user;
  reader CONSTANT name := coalesce(nullif(pg_catalog.current_setting('outbox.replication_role', true), ''), current_user);
  homes regnamespace[] := ARRAY[own];
  home regnamespace;
  slots text[];
  publications text[];
  registered regclass[] := '{}';
  stranger text;
  slot text;
  wal_end pg_lsn;
BEGIN
  PERFORM pg_temp.outbox_enter(own);
  IF outbox_installed_version() > 36 THEN
    RETURN;
  END IF;
  SELECT coalesce(array_agg(DISTINCT used.slot), '{}'), array_agg(used.publication) INTO slots, publications
  FROM pg_temp.outbox_used_shards() AS used WHERE slot_exists;

  -- Every outbox that these slots carry has to be converted before they are dropped.
  FOR home IN
    SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_entry' AND proargnames = '{outbox}' AND pg_has_role(proowner, 'USAGE')
      AND (pronamespace = own OR pg_get_userbyid(proowner) ~ '^outbox_owner(_|$)') ORDER BY pronamespace
  LOOP
    PERFORM pg_temp.outbox_enter(home);
    registered := registered || ARRAY(SELECT outbox_table FROM outbox_registry);
    CONTINUE WHEN to_regclass(home || '.outbox_fallback') IS NULL OR home <> own AND NOT EXISTS (
      SELECT FROM outbox_shards WHERE slot_name = ANY (slots) AND outbox_is_published(outbox_table, publication_name));
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass(home || '.outbox') AND attname = 'transient') THEN
      RAISE object_not_in_prerequisite_state USING
        MESSAGE = format('Cannot convert the slot, because the installation in schema %s uses it and is older than V36. Nothing was changed.', home),
        HINT = 'Run outboxctl install for that schema, and then repeat this upgrade.';
    END IF;
    homes := array_remove(homes, home) || home;
  END LOOP;
  PERFORM pg_temp.outbox_enter(own);
  SELECT string_agg(DISTINCT class.oid::regclass::text, ', ') INTO stranger FROM pg_class AS class, unnest(publications) AS publication
  WHERE relkind IN ('r', 'p') AND class.oid::regclass <> ALL (registered)
    AND EXISTS (SELECT FROM pg_proc WHERE pronamespace = relnamespace AND proname = (relname || '_append')::name)
    AND outbox_is_published(class.oid::regclass, publication) AND outbox_is_outbox(class.oid::regclass);
  IF stranger IS NOT NULL THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = format('Cannot convert the slot, because it also carries %s, which this role cannot convert. Nothing was changed.', stranger),
      HINT = 'Register it with outbox_create, or run the upgrade as a member of its owner.';
  END IF;

  FOREACH home IN ARRAY homes LOOP
    PERFORM pg_temp.outbox_enter(home);
    PERFORM pg_temp.outbox_keep_rows();
  END LOOP;
  COMMIT;
  PERFORM pg_temp.outbox_enter(own);
  PERFORM outbox_await_transactions(coalesce(slots[1], 'outbox'));

  -- Decoding reads only flushed WAL. This commit flushes the earlier asynchronous commits.
  SET LOCAL synchronous_commit = on;
  DROP TABLE IF EXISTS pg_temp.upgrade_changes, pg_temp.upgrade_events;
  CREATE TEMPORARY TABLE upgrade_changes (
    number bigint GENERATED ALWAYS AS IDENTITY, source text, is_local boolean, change_lsn pg_lsn, committed_at timestamptz,
    outbox regclass, column_texts jsonb, prefix text, content bytea);
  CREATE TEMPORARY TABLE upgrade_events (
    number bigint GENERATED ALWAYS AS IDENTITY, source text, outbox regclass, is_local boolean, change_lsn pg_lsn, order_lsn pg_lsn,
    written_at timestamptz, id uuid, event json);
  COMMIT;
  SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
  SET LOCAL synchronous_commit = on;
  SET LOCAL jit = off;
  wal_end := pg_catalog.pg_current_wal_flush_lsn();
  FOREACH home IN ARRAY homes LOOP
    PERFORM pg_temp.outbox_enter(home);
    PERFORM pg_temp.outbox_convert(wal_end, reader);
  END LOOP;
  DROP TABLE pg_temp.upgrade_changes, pg_temp.upgrade_events;
  COMMIT; -- before the slots give the events up

  EXECUTE pg_catalog.format('SET LOCAL ROLE %I', reader);
  FOREACH slot IN ARRAY slots LOOP
    PERFORM pg_catalog.pg_drop_replication_slot(slot_name) FROM pg_catalog.pg_replication_slots WHERE slot_name = slot;
  END LOOP;
  EXECUTE pg_catalog.format('SET LOCAL ROLE %I', callers_role);
END
$block$;
