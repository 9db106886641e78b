-- Safety copies. While the CDC relay is behind, writers also store each transient event in outbox_copies. No relay reads
-- them: they are deleted once the slot has passed them, and become fallback rows if it has lost them.
--
-- Writers, relays and tools also work without it. It does not block writers. Run it in one transaction, in the schema of V1.

CREATE TABLE outbox_copies (
  lsn pg_lsn NOT NULL,
  written_at timestamptz NOT NULL,
  outbox_table regclass NOT NULL,
  shards integer NOT NULL,
  shard integer NOT NULL,
  tiebreaker integer NOT NULL,
  event_id uuid NOT NULL,
  event json NOT NULL,
  PRIMARY KEY (outbox_table, shards, shard, lsn, tiebreaker)
) WITH (autovacuum_vacuum_scale_factor = 0.05);
COMMENT ON TABLE outbox_copies IS 'Private: safety copies of transient events that a slot may not have delivered.';
COMMENT ON COLUMN outbox_copies.lsn IS 'Not before the event''s own WAL record, and before its commit.';
COMMENT ON COLUMN outbox_copies.shards IS 'The outbox''s number of shards when shard was computed. 0 for an event that recovery is moving out of a slot.';
COMMENT ON COLUMN outbox_copies.tiebreaker IS 'The writer''s process ID, because two can see one LSN. Negative for a copy by outboxctl spill.';
COMMENT ON COLUMN outbox_copies.event IS 'The row by column name. A column that is missing gets its default.';

CREATE TABLE outbox_copying (
  slot_name text PRIMARY KEY,
  system_identifier bigint NOT NULL,
  read_from pg_lsn,
  healthy_age interval,
  relay_cluster text,
  enabled_at timestamptz,
  acknowledged_at timestamptz,
  forced_at timestamptz,
  spilled_at timestamptz,
  copied_lsn pg_lsn
);
COMMENT ON TABLE outbox_copying IS 'Private: for each slot, when writers store safety copies, and which of them the slot cannot deliver.';
COMMENT ON COLUMN outbox_copying.system_identifier IS 'The cluster that the LSNs of the copies belong to.';
COMMENT ON COLUMN outbox_copying.read_from IS 'The slot has skipped nothing since this LSN, so only earlier copies are restored. NULL until a connector has taken the slot.';
COMMENT ON COLUMN outbox_copying.healthy_age IS 'How old acknowledged_at gets while the connector is healthy. NULL unless it deletes copies, and then writers store none.';
COMMENT ON COLUMN outbox_copying.relay_cluster IS 'outbox_cluster() at the last heartbeat. Copies do not help against commits that a promotion has undone.';
COMMENT ON COLUMN outbox_copying.enabled_at IS 'When the rule for copying last changed.';
COMMENT ON COLUMN outbox_copying.forced_at IS 'outboxctl spill could not release the slot, so writers copy from this time until Kafka acknowledges something newer.';
COMMENT ON COLUMN outbox_copying.spilled_at IS 'outboxctl spill has moved or copied every event that was written before this time.';
COMMENT ON COLUMN outbox_copying.copied_lsn IS 'outboxctl spill has copied every transaction that committed before this LSN.';

-- Not columns of outbox_registry: on PostgreSQL 18, sessions that have called outbox_entry would fail once its type changes.
CREATE TABLE outbox_copy_times (
  outbox_table regclass PRIMARY KEY,
  copy_after interval
);
COMMENT ON TABLE outbox_copy_times IS 'Private: what outbox_set_copy_after has set, unless that is the default.';
COMMENT ON COLUMN outbox_copy_times.copy_after IS 'NULL for never.';

ALTER TABLE outbox_gap_starts ADD until timestamptz, ADD noted_at timestamptz;
COMMENT ON COLUMN outbox_gap_starts.until IS 'Later events are not missing. It applies while noted_at equals the registry''s possible_gap_at.';

DROP FUNCTION outbox_restore_event(outbox_registry, jsonb, pg_lsn);

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

-- When writers copy.

CREATE FUNCTION outbox_has_copies(slot text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT EXISTS (
    SELECT FROM outbox_home.outbox_shards AS served, LATERAL (SELECT FROM outbox_home.outbox_copies WHERE outbox_table = served.outbox_table LIMIT 1) AS copy
    WHERE slot_name = slot)
$function$;
COMMENT ON FUNCTION outbox_has_copies(text) IS
  'Private: whether an outbox of a slot has safety copies.';

CREATE FUNCTION outbox_track_copies(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  -- Copies that exist already were made for another slot, and prove nothing about this one.
  INSERT INTO outbox_home.outbox_copying (slot_name, system_identifier, read_from)
  SELECT slot, system_identifier, CASE WHEN NOT outbox_home.outbox_has_copies(slot) THEN '0/0'::pg_lsn END
  FROM pg_control_system() WHERE NOT EXISTS (SELECT FROM outbox_home.outbox_copying WHERE slot_name = slot)
  ON CONFLICT DO NOTHING
$function$;
COMMENT ON FUNCTION outbox_track_copies(text) IS
  'Private: adds a slot to outbox_copying.';

CREATE FUNCTION outbox_copying_starts(state outbox_copying, copy_after interval) RETURNS timestamptz
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT least(
    coalesce(state.acknowledged_at, state.enabled_at) + coalesce(copy_after, greatest(interval '30 seconds', state.healthy_age)),
    CASE WHEN (state.acknowledged_at > state.forced_at) IS NOT TRUE THEN state.forced_at END)
  WHERE state.healthy_age IS NOT NULL
$function$;
COMMENT ON FUNCTION outbox_copying_starts(outbox_copying, interval) IS
  'Private: the time from which writers store safety copies, unless Kafka acknowledges more. NULL if they store none.';

CREATE FUNCTION outbox_needs_copies(slots text[], copy_after interval) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
DECLARE
  state outbox_home.outbox_copying;
BEGIN
  FOR state IN SELECT * FROM outbox_home.outbox_copying WHERE slot_name = ANY (slots) LOOP
    -- A writer keeps the answer for a second.
    CONTINUE WHEN (clock_timestamp() + interval '1 second' >= outbox_home.outbox_copying_starts(state, copy_after)) IS NOT TRUE;
    CONTINUE WHEN state.system_identifier <> (pg_control_system()).system_identifier;
    -- Debezium's own class has taken the slot. Without a heartbeat query, it would never end the copying.
    CONTINUE WHEN EXISTS (
      SELECT FROM pg_replication_slots AS s JOIN outbox_home.outbox_slots AS known ON known.slot_name = s.slot_name
      WHERE s.slot_name = state.slot_name AND CASE WHEN s.active AND (s.confirmed_flush_lsn <= known.relay_lsn) IS NOT TRUE
        THEN EXISTS (SELECT FROM pg_stat_activity WHERE pid = s.active_pid AND application_name ~ '^Debezium') END);
    RETURN true;
  END LOOP;
  RETURN false;
END
$function$;
COMMENT ON FUNCTION outbox_needs_copies(text[], interval) IS
  'Private: whether the relay of one of these slots is behind.';

CREATE FUNCTION outbox_set_copy_after(after text, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  duration interval;
  previous text;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_copy_after'::text, 1, outbox);
  IF after NOT IN ('never', 'default') OR after IS NULL THEN
    BEGIN
      duration := after;
    EXCEPTION WHEN data_exception THEN
      duration := NULL;
    END;
    IF (duration BETWEEN interval '0' AND interval '1 year') IS NOT TRUE THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = format('outbox_set_copy_after: expected never, default, or an interval between 0s and 1 year, found %L.', after),
        HINT = 'For example, 0s copies every transient event.';
    END IF;
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := outbox_home.outbox_template_copy_setting(outbox);
  DELETE FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox;
  INSERT INTO outbox_home.outbox_copy_times (outbox_table, copy_after) SELECT outbox, duration WHERE after <> 'default';
  IF outbox_home.outbox_template_copy_setting(outbox) IS DISTINCT FROM previous THEN
    UPDATE outbox_home.outbox_copying SET enabled_at = clock_timestamp()
    WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox);
  END IF;
  PERFORM outbox_home.outbox_regenerate(outbox);
END
$function$;
COMMENT ON FUNCTION outbox_set_copy_after(text, regclass) IS
  'Sets how long Kafka may acknowledge nothing before writers also store a safety copy of each transient event: an interval, `never`, or `default`. That is 30 seconds, or longer if the connector reports less often. With `0s`, every event is copied. It needs OutboxCdcSource 0.6.0 or later.';

CREATE OR REPLACE FUNCTION outbox_beat(slot text DEFAULT 'outbox', acknowledged timestamptz DEFAULT NULL) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  read_until CONSTANT timestamptz := outbox_home.outbox_read_until(slot);
  -- Only a connector that deletes safety copies sets it.
  declared_age CONSTANT interval := nullif(current_setting('outbox.healthy_age', true), '');
  is_from_relay CONSTANT boolean := acknowledged IS NOT NULL OR current_setting('application_name') ~ '^(outbox-cdc|Debezium)'
    OR outbox_home.outbox_slot_skip(slot) IS NOT NULL;
BEGIN
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND database = current_database()) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_object',
      MESSAGE = format('outbox_beat: slot "%s" does not exist in database %I.', slot, current_database()),
      HINT = 'Pass the value of the connector''s slot.name.';
  END IF;
  -- The setting is true for a connector that releases held events, and false for one that sends only spilled ones.
  -- An operator's call must not end spilling while the connector is away.
  UPDATE outbox_home.outbox_spills SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (coalesce(current_setting('outbox.parks', true), '') <> '') AND (NOT is_served OR is_from_relay);
  UPDATE outbox_home.outbox_held_slots SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (current_setting('outbox.parks', true) IS NOT DISTINCT FROM 'true');
  IF declared_age IS NOT NULL THEN
    PERFORM outbox_home.outbox_track_copies(slot);
    UPDATE outbox_home.outbox_copying
    SET healthy_age = declared_age, relay_cluster = outbox_home.outbox_cluster(),
        enabled_at = CASE WHEN healthy_age = declared_age THEN enabled_at ELSE clock_timestamp() END,
        -- A restarted task first reports the old heartbeats that its slot repeats.
        acknowledged_at = greatest(acknowledged_at, CASE WHEN acknowledged <= clock_timestamp() THEN acknowledged END)
    WHERE slot_name = slot;
  ELSIF is_from_relay THEN
    UPDATE outbox_home.outbox_copying SET healthy_age = NULL WHERE slot_name = slot AND healthy_age IS NOT NULL;
    IF outbox_home.outbox_has_copies(slot) THEN
      PERFORM outbox_home.outbox_cdc_settle_copies(slot, 10000);
    END IF;
  END IF;
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = slot AND beat_at < read_until;
  INSERT INTO outbox_home.outbox_heartbeat (slot_name, beat_at, lsn, system_identifier, acknowledged)
  SELECT slot, clock_timestamp(), pg_current_wal_insert_lsn() - '0/0', system_identifier,
         CASE WHEN acknowledged <= clock_timestamp() THEN acknowledged END
  FROM pg_control_system()
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_beat(text, timestamptz) IS
  'Writes a heartbeat for a slot and prunes the older confirmed ones. OutboxCdcSource calls it; with Debezium''s own class, call it from heartbeat.action.query. A heartbeat counts as delivered once the slot has confirmed it, after the worker''s next offset flush. OutboxCdcSource also passes `acknowledged`, the time up to which Kafka has acknowledged every record. outbox_status uses it, and it tells writers when to store safety copies.';

-- The write functions.

CREATE FUNCTION outbox_template_copy_setting(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 'outbox.copies_' || to_hex(hashtextextended(concat_ws(' ', outbox, slot_name, shards, extract(epoch FROM copy_after)::float8), 0))
  FROM outbox_home.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table LEFT JOIN outbox_home.outbox_copy_times AS chosen USING (outbox_table)
  WHERE outbox_table = outbox AND relay = 'cdc' AND relkind = 'r' AND (chosen IS NULL OR copy_after IS NOT NULL)
$function$;
COMMENT ON FUNCTION outbox_template_copy_setting(regclass) IS
  'Private: the setting in which a session keeps whether to store safety copies, or NULL if the outbox has none.';

CREATE FUNCTION outbox_template_copy(outbox regclass, events text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- Each copy writes WAL, so the LSNs of one call rise.
  SELECT format($template$INSERT INTO %1$s (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT %2$L::regclass, %3$s, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, %3$s), pg_current_wal_insert_lsn(),
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM %4$s AS copied$template$, $name$outbox_home.outbox_copies$name$, outbox, shards, events)
  FROM outbox_home.outbox_registry WHERE outbox_table = outbox
$function$;
COMMENT ON FUNCTION outbox_template_copy(regclass, text) IS
  'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION outbox_template_relay(outbox regclass, slot_names text[], publication_names text[], filters text[], OUT known text, OUT look text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  cache CONSTANT text := 'outbox.relay_' || to_hex(hashtextextended(
    concat_ws(' ', outbox, array_to_string(slot_names || publication_names, ' '), copy_setting), 0));
  -- The first 5 bytes of an LSN change every 16 MB, and the first 6 every 64 kB: at least once per WAL segment.
  moment text := format(
    $sql$concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, %s))$sql$,
    CASE WHEN pg_size_bytes(current_setting('wal_segment_size')) >= pg_size_bytes('16MB') THEN 5 ELSE 6 END);
  slots_are_read text;
  check_fails text;
BEGIN
  SELECT string_agg(format('(pg_stat_get_replication_slot(%L)).total_txns > 0', slot), ' AND '),
         string_agg(format('%s(%L::regclass, %L::text, %L::text, %L::text) IS NOT NULL',
                           $name$outbox_home.outbox_slot_check$name$, outbox, slot, publication, filter), E'\n         OR ')
  INTO slots_are_read, check_fails
  FROM unnest(slot_names, publication_names, filters) AS shard (slot, publication, filter);

  known := 'false';
  look := format($template$
      IF %s THEN
        %s
        RETURN ids;
      END IF;$template$, check_fails, outbox_home.outbox_template_fallback(outbox));
  IF copy_setting IS NOT NULL THEN
    look := look || format(
      E'\n      PERFORM set_config(%L, %s(%L::text[], make_interval(secs => %L))::text, false);',
      copy_setting, $name$outbox_home.outbox_needs_copies$name$, slot_names,
      (SELECT extract(epoch FROM copy_after)::float8 FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox));
  END IF;

  IF current_setting('server_version_num')::integer >= 150000 THEN
    -- Aurora has no current LSN without logical replication. A slot that has decoded a transaction proves that it is on.
    moment := format('(CASE WHEN %s THEN %s END)', slots_are_read, moment);
    known := format('current_setting(%L, true) = %s', cache, moment);
    look := format($template$
    IF (%s) IS NOT TRUE THEN DECLARE
      moment CONSTANT text := %s;
    BEGIN%s
      IF moment IS NOT NULL AND %s AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0' THEN
        PERFORM set_config(%L, moment, false) FROM pg_replication_slots
        WHERE slot_name = ANY (%L) HAVING bool_and(wal_status IN ('reserved', 'extended'));
      END IF;
    END; END IF;$template$, known, moment, look, slots_are_read, cache, slot_names);
  END IF;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_template_write(outbox regclass, events text, refuse_trigger regproc) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    -- A DELETE of its own each time: inside the first statement the rows would not be visible.
    %4$sIF current_setting('transaction_isolation') <> 'serializable' THEN
      INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
      SELECT event.*, now()
      FROM (%2$s) AS event;

      -- The way through the index makes PostgreSQL throw out what has been deleted in the page before it
      -- is full: the next insert goes to the same page, not to a new one.
      DELETE FROM %1$s AS outbox WHERE outbox.id = ANY (ids);
    ELSE
      WITH inserted AS (
        INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (%2$s) AS event
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM %1$s AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    END IF;

    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> cardinality(ids) THEN
      %3$s
    END IF;
    RETURN ids;
  END;$template$, outbox, events, outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'deleted'::text), (
    SELECT format($template$IF current_setting(%4$L, true) = 'true' THEN
      WITH inserted AS (
        INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (%2$s) AS event
        RETURNING outbox.ctid AS row, outbox.id, outbox.aggregate_id, to_json(outbox.*) AS event),
      stored AS (
        %3$s)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM %1$s AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    ELS$template$, outbox, events, outbox_home.outbox_template_copy(outbox, 'inserted'::text), setting)
    FROM outbox_home.outbox_template_copy_setting(outbox) AS setting WHERE setting IS NOT NULL))
$function$;

CREATE OR REPLACE FUNCTION outbox_template_emit(outbox regclass, events text, refuse_null regproc, refuse regproc) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  BEGIN
    PERFORM coalesce(
      %1$s(%3$L, %4$L, CASE
        %5$s
      END),
      %2$s(%3$L, %4$L, CASE
        %6$s
      END),
      pg_logical_emit_message(true, %7$L, concat(
        '{"id":"', id, '","aggregate_type":', to_json(aggregate_type),
        ',"aggregate_id":', to_json(aggregate_id), ',"event_type":', to_json(event_type),
        ',"headers":', headers, ',"payload":', payload, '}')))
    FROM (
      SELECT event.*, now() AS created_at, NULL::timestamptz AS published_at, NULL::bigint AS position
      FROM (%8$s) AS event
      OFFSET 0 -- parses each payload once, and not once for each rule
    ) AS event;
    -- A message has the LSN at which it ends, and a row the LSN at which it starts. Across a savepoint, PostgreSQL
    -- decodes equal LSNs in any order. This writes a WAL record between the two, which no slot decodes.
    PERFORM setval(%9$L, 1);%10$s

    RETURN ids;
  END;$template$,
    refuse_null, refuse, home.nspname, class.relname,
    (SELECT coalesce(string_agg(format('WHEN %I IS NULL THEN %L', attname, attname), E'\n        ' ORDER BY attnum), 'WHEN false THEN ''''')
     FROM pg_attribute
     WHERE attrelid = outbox AND attnotnull AND attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'payload')),
    (SELECT coalesce(string_agg(format('WHEN (%s) IS FALSE THEN %L', pg_get_expr(conbin, conrelid), conname),
                                E'\n        ' ORDER BY conname), 'WHEN false THEN ''''')
     FROM pg_constraint
     WHERE conrelid = outbox AND contype = 'c'),
    concat('outbox.', home.nspname, '.', class.relname),
    events, $name$outbox_home.outbox_separator$name$,
    (SELECT format(
       E'\n    IF current_setting(%L, true) = ''true'' THEN\n      %s;\n    END IF;', setting,
       outbox_home.outbox_template_copy(outbox, format(
         '(SELECT id, aggregate_id, to_json(message.*) AS event FROM (SELECT event.*, now() AS created_at FROM (%s) AS event) AS message)', events)))
     FROM outbox_home.outbox_template_copy_setting(outbox) AS setting WHERE setting IS NOT NULL))
  FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE class.oid = outbox
$function$;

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
  copies AS (DELETE FROM outbox_home.outbox_copies WHERE outbox_table = ANY (ARRAY(SELECT outbox_table FROM dropped))),
  times AS (DELETE FROM outbox_home.outbox_copy_times WHERE outbox_table IN (SELECT outbox_table FROM dropped))
  DELETE FROM outbox_home.outbox_fallback WHERE outbox_table IN (SELECT outbox_table FROM dropped);

  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table = outbox OR outbox IS NULL AND outbox_home.outbox_is_outbox(outbox_table)
  LOOP
    IF outbox IS NULL AND NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = entry.outbox_table) THEN
      RAISE WARNING 'The functions of % were not regenerated, because it belongs to another role.', entry.outbox_table
        USING HINT = 'Run SELECT outbox_regenerate() as its owner.';
    ELSE
      PERFORM outbox_home.outbox_generate_functions(entry);
      regenerated := regenerated + 1;
    END IF;
  END LOOP;
  RETURN regenerated;
END
$function$;

-- Restoring and deleting copies.

CREATE FUNCTION outbox_restore_batch(entry outbox_registry, copies tid[], flag_lsn pg_lsn) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off SET enable_nestloop = off
AS $function$
DECLARE
  defaults text;
  columns text;
  hstores text;
  repeats bigint;
BEGIN
  -- A default can depend on the writer's session, so it is evaluated only where it is needed.
  SELECT string_agg(CASE WHEN fill IS NULL THEN 'NULL' ELSE format('CASE WHEN event -> %L IS NULL THEN %s END', attname, fill) END, ', ' ORDER BY attnum),
         string_agg(quote_ident(attname), ', ' ORDER BY attnum)
           FILTER (WHERE attgenerated = '' AND attname NOT IN ('payload', 'position', 'published_at')),
         -- to_json makes an object of an hstore, which that type cannot read. Of two equal keys, the last counts.
         string_agg(format($sql$|| CASE json_typeof(event -> %1$L) WHEN 'object' THEN concat(',', to_json(%1$L::text), ':', (
           SELECT to_json(concat(%2$s.hstore(array_agg(key), array_agg(value)))) FROM json_each_text(event -> %1$L))) ELSE '' END$sql$,
           attname, typnamespace::regnamespace), ' ') FILTER (WHERE typname = 'hstore')
  INTO defaults, columns, hstores
  FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum),
  LATERAL (SELECT CASE
    WHEN attgenerated <> '' OR attname IN ('headers', 'position') THEN NULL
    WHEN attidentity <> '' THEN format('nextval(%L)', pg_get_serial_sequence(attrelid::regclass::text, attname))
    ELSE pg_get_expr(adbin, adrelid) END) AS own (fill)
  WHERE attrelid = entry.outbox_table AND attnum > 0 AND NOT attisdropped;

  -- A second row for a held or spilled event would change its place. Negative positions put the rows before all that writers have left in the table.
  EXECUTE format($restore$
    WITH taken AS (DELETE FROM %2$s WHERE ctid = ANY ($2) RETURNING lsn, tiebreaker, event_id AS id, event),
    numbered AS (
      SELECT *, row_number() OVER (PARTITION BY id ORDER BY lsn, tiebreaker) = 1 AS is_first FROM taken
      WHERE NOT EXISTS (SELECT FROM %6$s AS held WHERE held.event_id = taken.id AND held.outbox_table::oid::bigint = $1::oid::bigint OFFSET 0)),
    existing AS (
      SELECT id, position, aggregate_type, aggregate_id, event_type, payload, headers, published_at FROM %1$s
      WHERE id = ANY (ARRAY(SELECT id FROM taken))),
    inserted AS (
      INSERT INTO %1$s (%4$s, payload, position) OVERRIDING SYSTEM VALUE
      SELECT %4$s, coalesce(payload, 'null'), outbox_position
      FROM (
        SELECT (restored).*, number + (
                 SELECT coalesce(max(position), -4611686018427387904) FROM %1$s WHERE published_at IS NULL AND position < 0) AS outbox_position
        FROM (
          SELECT json_populate_record(ROW(%5$s)::%1$s, %7$s) AS restored, row_number() OVER (ORDER BY lsn, tiebreaker) AS number
          FROM numbered WHERE is_first AND id NOT IN (SELECT id FROM existing) OFFSET 0) AS parsed) AS restored
      RETURNING id, position, aggregate_type, aggregate_id, event_type, payload, headers, published_at),
    stored AS (SELECT *, false AS existed FROM inserted UNION ALL SELECT *, true FROM existing),
    flagged AS (
      INSERT INTO %3$s (outbox_table, lsn, position, id, shard_hash, system_identifier, retained)
      SELECT $1, coalesce($3, lsn), position, id, hashtextextended(aggregate_id, 0) & 9223372036854775807,
             (SELECT system_identifier FROM pg_control_system()), existed
      FROM stored JOIN numbered USING (id) WHERE $4 AND is_first AND published_at IS NULL
      ON CONFLICT DO NOTHING)
    SELECT count(*) FROM numbered LEFT JOIN stored USING (id)
    WHERE CASE WHEN is_first AND NOT existed THEN false
      ELSE (event ->> 'aggregate_type', event ->> 'aggregate_id', event ->> 'event_type', (event -> 'payload')::jsonb, (event -> 'headers')::jsonb)
        IS DISTINCT FROM (aggregate_type, aggregate_id, event_type, payload, headers) END$restore$,
    entry.outbox_table, $name$outbox_home.outbox_copies$name$, $name$outbox_home.outbox_fallback$name$, columns, defaults, $name$outbox_home.outbox_held$name$,
    coalesce('(left(event::text, -1) ' || hstores || $sql$ || '}')::json$sql$, 'event'))
  INTO repeats USING entry.outbox_table, copies, flag_lsn, entry.relay <> 'polling';
  RETURN repeats;
EXCEPTION WHEN integrity_constraint_violation OR data_exception OR syntax_error OR undefined_object THEN -- their details contain the event
  RAISE EXCEPTION USING
    ERRCODE = SQLSTATE,
    MESSAGE = format('Cannot restore an undelivered event, because %s does not accept it: %s. No event is lost.',
                     entry.outbox_table, CASE WHEN starts_with(SQLSTATE, '23') OR SQLSTATE = '42704' THEN SQLERRM ELSE 'a value does not fit its column' END),
    HINT = 'Drop or relax that constraint, default or column until the restored events are delivered, and repeat this step.';
END
$function$;
COMMENT ON FUNCTION outbox_restore_batch(outbox_registry, tid[], pg_lsn) IS
  'Private: turns safety copies into fallback rows, unless their events are held. Returns how many it dropped, because the table has another event with their ID.';

CREATE FUNCTION outbox_restore_shard(
  slot text, outbox regclass, of_shards integer, of_shard integer, before pg_lsn, max_rows integer, flag_lsn pg_lsn) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  batch tid[];
  reached pg_lsn := '0/0';
  restored bigint := 0;
BEGIN
  WHILE (restored >= max_rows) IS NOT TRUE LOOP
    SELECT array_agg(ctid), '0/0'::pg_lsn + max(lsn - '0/0') INTO batch, reached
    FROM (
      SELECT ctid, lsn FROM outbox_home.outbox_copies
      WHERE outbox_table = outbox AND shards = of_shards AND shard = of_shard AND lsn >= reached AND lsn < before
      ORDER BY lsn, tiebreaker LIMIT least(max_rows, 10000)) AS due;
    EXIT WHEN batch IS NULL;
    IF outbox_home.outbox_restore_batch(outbox_home.outbox_entry(outbox), batch, flag_lsn) > 0 THEN
      PERFORM outbox_home.outbox_note_gap(slot, format('recovery dropped events of %s that repeat the ID of another event with different content', outbox));
    END IF;
    restored := restored + cardinality(batch);
  END LOOP;
  RETURN restored;
END
$function$;
COMMENT ON FUNCTION outbox_restore_shard(text, regclass, integer, integer, pg_lsn, integer, pg_lsn) IS
  'Private: restores the copies of one shard before an LSN, oldest first. Each row is due at flag_lsn, or else where it was written.';

CREATE FUNCTION outbox_restore_copies(slot text, max_rows integer) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  everything CONSTANT pg_lsn := 'FFFFFFFF/FFFFFFFF';
  state outbox_home.outbox_copying;
  confirmed pg_lsn;
  due_before pg_lsn;
  served outbox_home.outbox_shards;
  restored bigint := 0;
BEGIN
  PERFORM outbox_home.outbox_track_copies(slot);
  PERFORM outbox_home.outbox_note_slot_skip(slot);
  SELECT * INTO STRICT state FROM outbox_home.outbox_copying WHERE slot_name = slot FOR UPDATE;
  SELECT confirmed_flush_lsn INTO confirmed FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';

  IF confirmed IS NULL OR state.system_identifier <> this_system THEN
    due_before := everything;
  ELSIF NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_lsn >= confirmed) THEN
    due_before := confirmed; -- no connector has taken the slot, and recovery may still move it
  ELSIF state.read_from IS NULL THEN
    UPDATE outbox_home.outbox_copying SET read_from = confirmed WHERE slot_name = slot;
    due_before := confirmed;
  ELSE
    due_before := state.read_from;
  END IF;

  FOR served IN SELECT * FROM outbox_home.outbox_shards WHERE slot_name = slot AND outbox_home.outbox_is_owned(outbox_table) LOOP
    UPDATE outbox_home.outbox_copies
    SET shards = served.shards, shard = mod(hashtextextended(event ->> 'aggregate_id', 0) & 9223372036854775807, served.shards)
    WHERE outbox_table = served.outbox_table AND (shards BETWEEN 1 AND served.shards - 1 OR shards > served.shards);
    -- The events of a restored dump or an upgraded cluster are older than everything in this WAL.
    restored := restored + outbox_home.outbox_restore_shard(
      slot, served.outbox_table, served.shards, served.shard, due_before, max_rows,
      CASE WHEN state.system_identifier <> this_system THEN '0/1'::pg_lsn END);
  END LOOP;

  IF state.system_identifier <> this_system AND (max_rows IS NULL OR restored = 0) THEN
    DELETE FROM outbox_home.outbox_copying WHERE slot_name = slot;
  END IF;
  RETURN restored;
END
$function$;
COMMENT ON FUNCTION outbox_restore_copies(text, integer) IS
  'Private: turns the safety copies that a slot has not provably delivered, and no longer can, into fallback rows. Without max_rows, it takes all.';

CREATE FUNCTION outbox_cdc_settle_copies(slot text, max_rows integer, OUT restored bigint, OUT deleted bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  position_now record;
  passed_from pg_lsn;
BEGIN
  restored := outbox_home.outbox_restore_copies(slot, max_rows);
  -- A transaction that wrote before restart_lsn has committed before confirmed_flush_lsn. The slot is read first, so
  -- that the next statement notices if it was recreated.
  SELECT restart_lsn, confirmed_flush_lsn INTO position_now FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';
  SELECT read_from INTO passed_from FROM outbox_home.outbox_copying JOIN outbox_home.outbox_slots USING (slot_name) JOIN pg_control_system() USING (system_identifier)
  WHERE slot_name = slot AND relay_lsn >= position_now.confirmed_flush_lsn;

  DELETE FROM outbox_home.outbox_copies WHERE ctid = ANY (ARRAY(
    SELECT passed.ctid FROM outbox_home.outbox_shards AS served, LATERAL (
      SELECT ctid FROM outbox_home.outbox_copies AS copy
      WHERE (copy.outbox_table, copy.shards, copy.shard) = (served.outbox_table, served.shards, served.shard)
        AND lsn >= passed_from AND lsn < position_now.restart_lsn
      ORDER BY lsn LIMIT max_rows) AS passed
    WHERE slot_name = slot));
  GET DIAGNOSTICS deleted = ROW_COUNT;
END
$function$;
COMMENT ON FUNCTION outbox_cdc_settle_copies(text, integer) IS
  'Private: restores a batch of the safety copies that a slot has lost, and deletes one of those that it has passed.';

CREATE FUNCTION outbox_end_copying(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_restore_copies(slot, NULL::integer) WHERE outbox_home.outbox_has_copies(slot);
  DELETE FROM outbox_home.outbox_copies AS copy USING outbox_home.outbox_shards AS served
  WHERE served.slot_name = slot AND (copy.outbox_table, copy.shards, copy.shard) = (served.outbox_table, served.shards, served.shard);
  DELETE FROM outbox_home.outbox_copying WHERE slot_name = slot;
$function$;
COMMENT ON FUNCTION outbox_end_copying(text) IS
  'Private: for a slot that OutboxCdcSource leaves, restores the safety copies of lost events and deletes the others.';

CREATE FUNCTION outbox_copies_since(outbox regclass) RETURNS timestamptz
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT min(written_at) FROM outbox_home.outbox_shards AS served, LATERAL (
    SELECT written_at FROM outbox_home.outbox_copies AS copy
    WHERE (copy.outbox_table, copy.shards, copy.shard) = (outbox, served.shards, served.shard) ORDER BY lsn LIMIT 1) AS oldest
  WHERE served.outbox_table = outbox
$function$;
COMMENT ON FUNCTION outbox_copies_since(regclass) IS
  'Returns when the event of the oldest safety copy was written, or NULL if the outbox has no copies.';

CREATE OR REPLACE FUNCTION outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean) RETURNS uuid[]
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
BEGIN
  -- First, as in outbox_cdc_hold. The relay reads all its held events again when it sees the new number.
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    WITH discarded AS (
      DELETE FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids) RETURNING event_id)
    SELECT ARRAY(TABLE discarded) INTO resolved;
  ELSE
    WITH released AS (
      UPDATE outbox_home.outbox_held SET state = 'queued', reason = NULL, attempts = 0, is_refused = false, holds_topic = false
      WHERE outbox_table = outbox AND (state = 'parked' AND event_ids IS NULL OR state = ANY (stopped) AND event_id = ANY (event_ids))
      RETURNING event_id)
    SELECT ARRAY(TABLE released) INTO resolved;
  END IF;
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM outbox_home.outbox_copies WHERE outbox_table = outbox AND event_id IN (SELECT unnest(resolved));
  RETURN resolved;
END
$function$;

-- Copies of the events in a slot.

CREATE FUNCTION outbox_event_of_row(outbox regclass, column_texts jsonb) RETURNS json
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT json_object_agg(key, CASE WHEN typoutput IN ('json_out'::regproc, 'jsonb_out'::regproc) THEN value::json ELSE to_json(value) END)
    FROM jsonb_each_text(column_texts) JOIN pg_attribute ON attrelid = outbox AND attname = key::name JOIN pg_type ON pg_type.oid = atttypid
    -- While a publication lacks event columns, writers keep their rows.
    HAVING column_texts ?& '{id, aggregate_type, aggregate_id, event_type, payload, headers}');
END
$function$;
COMMENT ON FUNCTION outbox_event_of_row(regclass, jsonb) IS
  'Private: a decoded insert as outbox_copies stores it, or NULL.';

CREATE FUNCTION outbox_event_of_message(outbox regclass, content bytea, committed_at timestamptz) RETURNS json
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  message jsonb;
BEGIN
  message := convert_from(content, 'UTF8');
  RETURN (
    SELECT json_object_agg(key, value) FROM jsonb_each(message || jsonb_build_object('created_at', committed_at))
    WHERE key IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers')
       OR key = 'created_at' AND (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox) -- its partition may be gone
    HAVING num_nulls((message ->> 'id')::uuid, message ->> 'aggregate_type', message ->> 'aggregate_id', message ->> 'event_type',
                     message -> 'payload', message ->> 'headers') = 0);
EXCEPTION WHEN data_exception THEN
  RETURN NULL;
END
$function$;
COMMENT ON FUNCTION outbox_event_of_message(regclass, bytea, timestamptz) IS
  'Private: a logical decoding message as outbox_copies stores it, or NULL if it is not an event.';

CREATE OR REPLACE FUNCTION outbox_restore_events(slot text, publication text, upto pg_lsn, reader name) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outboxes CONSTANT oid[] := ARRAY(SELECT oid FROM outbox_home.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table);
  -- Rises in commit order, and stays below the commit record of the event.
  flag_lsn pg_lsn := (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot);
  change record;
  outbox regclass;
  found_event json;
BEGIN
  PERFORM outbox_home.outbox_restore_copies(slot, NULL::integer) WHERE outbox_home.outbox_has_copies(slot); -- what the slot has skipped is older
  FOR change IN SELECT * FROM outbox_home.outbox_read_slot(slot, publication, upto, reader, outboxes) LOOP
    IF change.prefix IS NULL THEN
      outbox := change.table_oid;
      found_event := outbox_home.outbox_event_of_row(outbox, change.column_texts);
    ELSE
      -- Every slot sees every message. Take the ones that OutboxCdcSource would accept.
      SELECT outbox_table INTO outbox
      FROM outbox_home.outbox_registry
      JOIN pg_class AS class ON class.oid = outbox_table
      JOIN pg_namespace AS home ON home.oid = class.relnamespace
      WHERE change.prefix = concat('outbox.', home.nspname, '.', class.relname);
      CONTINUE WHEN NOT FOUND OR (change.committed_at <= outbox_home.outbox_cdc_messages_until(slot, publication, change.prefix)) IS NOT TRUE;
      found_event := outbox_home.outbox_event_of_message(outbox, change.content, change.committed_at);
      IF found_event IS NULL THEN
        RAISE WARNING 'Skipped a logical decoding message with prefix "%": it is not an event.', change.prefix;
      END IF;
    END IF;
    CONTINUE WHEN found_event IS NULL;
    flag_lsn := greatest(flag_lsn + 1, change.change_lsn);
    INSERT INTO outbox_home.outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
    VALUES (outbox, 0, 0, flag_lsn, 0, change.committed_at, (found_event ->> 'id')::uuid, found_event);
  END LOOP;
  PERFORM outbox_home.outbox_restore_shard(slot, registered::regclass, 0, 0, flag_lsn + 1, NULL::integer, NULL::pg_lsn) FROM unnest(outboxes) AS registered;
END
$function$;

CREATE FUNCTION outbox_cdc_copy(
  slot text, publication text, of_outbox bigint, lsns bigint[], micros bigint[], end_lsn bigint, is_message boolean[], contents bytea[])
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  served outbox_home.outbox_shards;
  messages_until timestamptz;
  copied bigint;
BEGIN
  SELECT * INTO served FROM outbox_home.outbox_shards WHERE slot_name = slot AND outbox_table = of_outbox::oid AND outbox_home.outbox_is_owned(outbox_table);
  IF NOT FOUND THEN
    RETURN 0;
  END IF;
  PERFORM outbox_home.outbox_track_copies(slot);
  SELECT outbox_home.outbox_cdc_messages_until(slot, publication, concat('outbox.', nspname, '.', relname)) INTO messages_until
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = served.outbox_table;

  -- A writer's copy lies between its event and the commit. A retained row needs none.
  EXECUTE format($copy$
    WITH given AS MATERIALIZED (
      SELECT '0/0'::pg_lsn + lsn AS lsn, number, committed_at, CASE
          WHEN NOT is_message THEN %3$s(($1).outbox_table, convert_from(content, 'UTF8')::jsonb)
          WHEN committed_at <= $7 THEN %4$s(($1).outbox_table, content, committed_at) END AS event
      FROM unnest($2, $3, $5, $6) WITH ORDINALITY AS given (lsn, micros, is_message, content, number),
      LATERAL (SELECT timestamptz 'epoch' + micros * interval '1 microsecond') AS commit (committed_at))
    INSERT INTO %2$s (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
    SELECT ($1).outbox_table, ($1).shards, ($1).shard, lsn, number - 2147483647, committed_at, (event ->> 'id')::uuid, event
    FROM given
    WHERE event IS NOT NULL
      AND NOT EXISTS (SELECT FROM %1$s WHERE id = (given.event ->> 'id')::uuid OFFSET 0)
      AND (event ->> 'id')::uuid NOT IN (
        SELECT event_id FROM %2$s
        WHERE (outbox_table, shards, shard) = (($1).outbox_table, ($1).shards, ($1).shard)
          AND lsn BETWEEN (SELECT lsn FROM given ORDER BY lsn LIMIT 1) AND '0/0'::pg_lsn + $4)
    ON CONFLICT DO NOTHING$copy$,
    served.outbox_table, $name$outbox_home.outbox_copies$name$, $name$outbox_home.outbox_event_of_row$name$, $name$outbox_home.outbox_event_of_message$name$)
  USING served, lsns, micros, end_lsn, is_message, contents, messages_until;
  GET DIAGNOSTICS copied = ROW_COUNT;
  RETURN copied;
END
$function$;
COMMENT ON FUNCTION outbox_cdc_copy(text, text, bigint, bigint[], bigint[], bigint, boolean[], bytea[]) IS
  'Private: stores safety copies of decoded events that are only in the slot, and returns their number. The content of a row is a JSON object of its column texts.';

CREATE FUNCTION outbox_cdc_secured(slot text, copied pg_lsn, spilled timestamptz, forces_copies boolean) RETURNS pg_lsn
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_track_copies(slot);
  UPDATE outbox_home.outbox_copying AS state SET copied_lsn = coalesce(copied, copied_lsn), spilled_at = greatest(spilled_at, spilled),
    forced_at = CASE WHEN forces_copies AND (forced_at IS NULL OR acknowledged_at > forced_at) THEN clock_timestamp() + interval '1 second' ELSE forced_at END
  FROM pg_control_system() AS server WHERE slot_name = slot AND state.system_identifier = server.system_identifier
  RETURNING copied_lsn
$function$;
COMMENT ON FUNCTION outbox_cdc_secured(text, pg_lsn, timestamptz, boolean) IS
  'Private: records how far outboxctl spill has moved or copied the events of a slot. Returns the LSN up to which it has copied.';

-- Gaps.

CREATE FUNCTION outbox_secured_until(slot text) RETURNS timestamptz
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT greatest(
    (SELECT max(acknowledged) FROM outbox_home.outbox_heartbeat WHERE slot_name = slot),
    (SELECT spilled_at FROM outbox_home.outbox_copying WHERE slot_name = slot))
$function$;
COMMENT ON FUNCTION outbox_secured_until(text) IS
  'Private: the time up to which the events of a slot are delivered or stored.';

CREATE FUNCTION outbox_record_gap(slot text, reason text, is_slot_loss boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  noted CONSTANT timestamptz := clock_timestamp();
  entry outbox_home.outbox_registry;
  copied_since timestamptz;
BEGIN
  FOR entry IN
    SELECT registered.* FROM outbox_home.outbox_registry AS registered JOIN outbox_home.outbox_shards AS shard USING (outbox_table)
    WHERE shard.slot_name = slot AND shard.relay <> 'polling'
      -- An outbox has a slot name by default, also if it never uses a slot.
      AND (shard.relay <> 'unknown' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = shard.outbox_table)
           OR EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name AND puballtables)
           OR NOT EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name))
    FOR UPDATE OF registered
  LOOP
    SELECT greatest(starts, enabled_at) INTO copied_since
    FROM outbox_home.outbox_copying AS state,
      outbox_home.outbox_copying_starts(state, (SELECT copy_after FROM outbox_home.outbox_copy_times WHERE outbox_table = entry.outbox_table)) AS starts
    WHERE is_slot_loss AND slot_name = slot AND starts IS NOT NULL AND relay_cluster = outbox_home.outbox_cluster()
      -- The migration may have been unable to regenerate the write functions.
      AND EXISTS (
        SELECT FROM pg_class JOIN pg_proc ON pronamespace = relnamespace AND proname = (relname || '_write')::name
        WHERE pg_class.oid = entry.outbox_table AND strpos(prosrc, outbox_home.outbox_template_copy_setting(entry.outbox_table)) > 0)
      -- Whoever may delete rows can write transient events without the functions, and so without copies.
      AND NOT EXISTS (
        SELECT FROM pg_class, aclexplode(relacl) AS granted
        WHERE oid = entry.outbox_table AND privilege_type = 'DELETE' AND grantee <> relowner
          AND pg_get_userbyid(grantee) !~ '^outbox_housekeeper(_|$)');
    CONTINUE WHEN copied_since <= outbox_home.outbox_secured_until(slot);

    UPDATE outbox_home.outbox_registry SET possible_gap = reason, possible_gap_at = noted WHERE outbox_table = entry.outbox_table;
    INSERT INTO outbox_home.outbox_gap_starts (outbox_table, since)
    SELECT entry.outbox_table, min(secured) FROM outbox_home.outbox_shards, outbox_home.outbox_secured_until(slot_name) AS secured
    WHERE outbox_table = entry.outbox_table AND entry.possible_gap IS NULL AND outbox_home.outbox_is_plain_name(entry.publication_name)
    HAVING count(secured) = count(*) AND count(*) > 0
    ON CONFLICT DO NOTHING;
    -- The period includes an earlier gap that has not been cleared.
    UPDATE outbox_home.outbox_gap_starts
    SET noted_at = noted,
        until = greatest(least(copied_since, noted), CASE WHEN noted_at = entry.possible_gap_at THEN until ELSE entry.possible_gap_at END)
    WHERE outbox_table = entry.outbox_table;
  END LOOP;
  UPDATE outbox_home.outbox_copying SET read_from = NULL, copied_lsn = NULL WHERE slot_name = slot AND is_slot_loss;
END
$function$;
COMMENT ON FUNCTION outbox_record_gap(text, text, boolean) IS
  'Private: records a possible gap for the outboxes of a slot. If the slot has lost its events, the gap omits the time with safety copies, and those become due.';

CREATE OR REPLACE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_record_gap(slot, reason, false);
END
$function$;

CREATE OR REPLACE FUNCTION outbox_note_slot_skip(slot text) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  skip text;
BEGIN
  IF outbox_home.outbox_slot_skip(slot) IS NOT NULL THEN
    PERFORM FROM outbox_home.outbox_slots WHERE slot_name = slot FOR UPDATE;
    skip := outbox_home.outbox_slot_skip(slot);
  END IF;
  IF skip IS NOT NULL THEN
    PERFORM outbox_home.outbox_record_gap(slot, skip, true);
    UPDATE outbox_home.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
    DELETE FROM outbox_home.outbox_marks
    WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot);
  END IF;
  RETURN skip IS NOT NULL;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_note_undecodable(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_record_gap(
    slot, format('slot "%s" was undecodable, and recovery skipped the changes that were written without its publication', slot), true);
  UPDATE outbox_home.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot);
$function$;

CREATE OR REPLACE FUNCTION outbox_cdc_probe_lost(slot text, outbox regclass, since text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  -- While the fault lasts, the first report has the earlier start.
  UPDATE outbox_home.outbox_registry
  SET possible_gap = format('slot "%s" skipped a probe, and may have skipped every row of %s since %s', slot, outbox, since),
      possible_gap_at = clock_timestamp()
  WHERE outbox_table = outbox AND (possible_gap IS NULL OR NOT EXISTS (
    SELECT FROM outbox_home.outbox_reads WHERE slot_name = slot AND outbox_table = outbox AND lost_lsn IS NOT NULL));
  UPDATE outbox_home.outbox_copying SET read_from = pg_current_wal_insert_lsn() WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_marks WHERE outbox_table = outbox;
  INSERT INTO outbox_home.outbox_reads (slot_name, outbox_table, relay_lsn, read_lsn, lost_lsn)
  SELECT slot, outbox, relay_lsn, '0/0', pg_current_wal_insert_lsn() FROM outbox_home.outbox_slots WHERE slot_name = slot
  ON CONFLICT (slot_name, outbox_table) DO UPDATE SET relay_lsn = excluded.relay_lsn, lost_lsn = excluded.lost_lsn;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, messages boolean, max_event_age interval, fallback_rows bigint, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, fallback_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text)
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
  oldest_fallback timestamptz;
  skip text;
  held record;
BEGIN
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) ORDER BY outbox_table::text
  LOOP
    SELECT NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL
    INTO waiting_since, relayed_until, last_beat, oldest_fallback, skip, fallback_rows, parked_events, parked_event_id, parked_reason;
    IF NOT outbox_home.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_find_problem(entry.outbox_table);
      -- A flag can outlive its row. Looking up every row of a long outage would take seconds.
      EXECUTE format(
        'SELECT CASE WHEN count(*) < 10000 THEN count(*) ELSE (SELECT count(*) FROM %1$s WHERE outbox_table = $1) END, min(created_at)
         FROM (
           SELECT created_at FROM (SELECT position, id FROM %1$s WHERE outbox_table = $1 ORDER BY position OFFSET 0) AS flag,
           LATERAL (SELECT position, created_at, published_at FROM %2$s WHERE id = flag.id OFFSET 0) AS event
           WHERE event.position = flag.position AND published_at IS NULL LIMIT 10000) AS oldest',
        $name$outbox_home.outbox_fallback$name$, entry.outbox_table)
      INTO fallback_rows, oldest_fallback USING entry.outbox_table;
      parked := outbox_home.outbox_parked_table(entry.outbox_table);
      IF parked IS NOT NULL THEN
        -- One statement has one snapshot: an event that is being released counts as parked or as late, never as both.
        EXECUTE format(
          'SELECT * FROM (
             SELECT count(*), (array_agg(event_id ORDER BY first_at, event_id))[1], (array_agg(reason ORDER BY first_at, event_id))[1]
             FROM %s WHERE state = ''parked'') AS parked (events, event_id, reason)
           LEFT JOIN %s($1) ON $2', parked, $name$outbox_home.outbox_polled_until$name$)
        INTO parked_events, parked_event_id, parked_reason, waiting_since, relayed_until
        USING entry.outbox_table, entry.relay = 'polling';
      ELSIF entry.relay = 'polling' THEN
        SELECT * INTO waiting_since, relayed_until FROM outbox_home.outbox_polled_until(entry.outbox_table);
      END IF;
    END IF;

    IF entry.relay <> 'polling' THEN
      SELECT CASE WHEN count(read_until) = count(*) THEN min(read_until) END,
             CASE WHEN count(beats.newest) = count(*) THEN min(beats.newest) END,
             min(outbox_home.outbox_slot_skip(slot_name))
      INTO relayed_until, last_beat, skip
      FROM outbox_home.outbox_shards AS shard,
      LATERAL (
        SELECT min(beat_at), max(beat_at), max(acknowledged)
        FROM outbox_home.outbox_heartbeat AS beat WHERE beat.slot_name = shard.slot_name) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(outbox_home.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := relayed_until;
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           (SELECT count(*) FROM outbox_home.outbox_held WHERE outbox_table = entry.outbox_table AND state = 'parked') AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing, spilled}'::text[]) AS kind,
    LATERAL (
      SELECT committed_at, event_id, reason FROM outbox_home.outbox_held WHERE outbox_table = entry.outbox_table AND state = kind
      ORDER BY committed_at LIMIT 1) AS oldest;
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

    outbox_table := entry.outbox_table::text;
    relay := entry.relay;
    slot_name := entry.slot_name;
    publication_name := entry.publication_name;
    shards := entry.shards;
    messages := entry.messages_until = 'infinity';
    slots := ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = entry.outbox_table ORDER BY shard);
    relay_delay := outbox_home.outbox_age(relayed_until);
    heartbeat_age := outbox_home.outbox_age(last_beat);
    fallback_age := outbox_home.outbox_age(oldest_fallback);
    max_event_age := outbox_home.outbox_age(least(waiting_since, oldest_fallback));
    possible_gap_at := CASE WHEN skip IS NULL THEN entry.possible_gap_at ELSE now() END;
    possible_gap := coalesce(skip, entry.possible_gap) || coalesce((
      SELECT format(' (between %s and %s)', to_char(since AT TIME ZONE 'UTC', iso), to_char((ends + '1 s') AT TIME ZONE 'UTC', iso))
      FROM outbox_home.outbox_gap_starts, (VALUES ('YYYY-MM-DD"T"HH24:MI:SS"Z"')) AS utc (iso),
      LATERAL (SELECT CASE WHEN noted_at = possible_gap_at THEN until ELSE possible_gap_at END) AS period (ends)
      WHERE outbox_table = entry.outbox_table), '');
    publish_errors := entry.publish_errors;
    last_publish_error := entry.publish_error;
    last_publish_error_at := entry.publish_error_at;
    quarantined_events := entry.quarantined_events;
    RETURN NEXT;
  END LOOP;
END
$function$;

-- Recovery.

CREATE OR REPLACE FUNCTION outbox_begin_repair(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  -- Another reader has moved the slot, so writers may have stopped copying. That is unknown once the slot is dropped.
  UPDATE outbox_home.outbox_copying SET healthy_age = NULL WHERE slot_name = slot AND outbox_home.outbox_slot_skip(slot) IS NOT NULL;
  INSERT INTO outbox_home.outbox_slots (slot_name, in_repair) VALUES (slot, true)
  ON CONFLICT (slot_name) DO UPDATE SET in_repair = true
$function$;

CREATE OR REPLACE FUNCTION outbox_slot_gone(slot name DEFAULT 'outbox', shards integer DEFAULT 1) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  gone text;
  was_known boolean := false;
BEGIN
  FOR gone IN
    DELETE FROM outbox_home.outbox_slots AS known
    WHERE known.slot_name IN (SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard)
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = known.slot_name AND s.wal_status <> 'lost')
    RETURNING known.slot_name
  LOOP
    PERFORM outbox_home.outbox_record_gap(gone, format('slot "%s" was dropped or invalidated, with any events that it had not delivered', gone), true);
    was_known := true;
  END LOOP;
  -- Before a new slot exists, which would deliver the restored rows again and have to retain their WAL.
  FOR gone IN SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard LOOP
    IF outbox_home.outbox_has_copies(gone) THEN
      PERFORM outbox_home.outbox_restore_copies(gone, NULL::integer);
      was_known := true;
    END IF;
  END LOOP;
  DELETE FROM outbox_home.outbox_marks AS mark WHERE mark.slot_name = slot AND mark.shards = outbox_slot_gone.shards;
  RETURN FOUND OR was_known;
END
$function$;

COMMENT ON FUNCTION outbox_slot_gone(name, integer) IS
  'For a missing or invalidated slot, restores the safety copies and discards what outbox_mark_published has recorded. Returns whether there was anything. If you create a slot without admin/3_slot.sql, call it and commit beforehand.';

CREATE OR REPLACE FUNCTION outbox_slot_made(slot name DEFAULT 'outbox', publication name DEFAULT 'outbox', only_without_marks boolean DEFAULT false, shards integer DEFAULT 1) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
  obstacle text;
  outboxes integer := 0;
BEGIN
  PERFORM outbox_home.outbox_prove_slot(
    outbox_home.outbox_shard_name(slot::text, shards, shard), outbox_home.outbox_shard_name(publication::text, shards, shard),
    NOT only_without_marks)
  FROM generate_series(0, shards - 1) AS shard;
  -- Before outbox_marks, which is the order in which a connector locks them.
  PERFORM outbox_home.outbox_end_retirement(slot::text, shards);
  -- The copies of transactions that were open while the slot was missing.
  PERFORM outbox_home.outbox_restore_copies(made, NULL::integer)
  FROM generate_series(0, shards - 1) AS shard, outbox_home.outbox_shard_name(slot::text, shards, shard) AS made WHERE outbox_home.outbox_has_copies(made);

  FOR outbox IN
    SELECT class.oid
    FROM pg_publication_tables AS published
    JOIN pg_namespace AS home ON home.nspname = published.schemaname
    JOIN pg_class AS class ON class.relnamespace = home.oid AND class.relname = published.tablename
    WHERE published.pubname = outbox_home.outbox_shard_name(publication::text, shards, 0)
      AND outbox_home.outbox_is_outbox(class.oid::regclass) AND pg_has_role(class.relowner, 'USAGE')
  LOOP
    CONTINUE WHEN only_without_marks AND outbox_home.outbox_baseline(outbox, slot, publication, shards) IS NOT NULL;
    -- Another set of shards is still being read. outbox_change_shards takes over its marks.
    CONTINUE WHEN EXISTS (
      SELECT FROM outbox_home.outbox_marks AS mark
      WHERE mark.outbox_table = outbox AND mark.slot_name = slot AND mark.shards <> outbox_slot_made.shards);
    obstacle := outbox_home.outbox_relay_obstacle(outbox, slot, publication, shards);
    CONTINUE WHEN only_without_marks AND obstacle IS NOT NULL;
    IF obstacle IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('outbox_slot_made: expected a slot that a relay can read, but %s.', obstacle),
        HINT = 'Run admin/3_slot.sql, which creates the slot and then calls this function.';
    END IF;
    PERFORM outbox_home.outbox_start_marks(outbox, slot, publication, shards);
    outboxes := outboxes + 1;
  END LOOP;
  RETURN outboxes;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_forget_slots(slots text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table IN (
      SELECT outbox_table FROM outbox_home.outbox_shards
      WHERE slot_name = ANY (slots) AND outbox_home.outbox_is_published(outbox_table, publication_name))
  LOOP
    IF entry.retired_after IS NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('The writers of %s rely on slot "%s" again. The slot was not changed.', entry.outbox_table, entry.slot_name),
        HINT = 'Another session ran admin/3_slot.sql or added an outbox. Run this file again.';
    END IF;
    -- The slots have delivered the retained rows that they saw and no longer hold.
    IF entry.relay = 'cdc' THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE published_at IS NULL AND position > $1 AND position <= $2
           AND NOT EXISTS (SELECT FROM %s WHERE (outbox_table, position, id) = ($3, event.position, event.id))
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3))',
        entry.outbox_table, $name$outbox_home.outbox_fallback$name$, $name$outbox_home.outbox_held$name$)
      USING outbox_home.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards),
            entry.retired_after, entry.outbox_table;
    END IF;
    DELETE FROM outbox_home.outbox_marks WHERE outbox_table = entry.outbox_table;
  END LOOP;
  PERFORM outbox_home.outbox_end_copying(slot) FROM unnest(slots) AS slot;
  DELETE FROM outbox_home.outbox_slots WHERE slot_name = ANY (slots);
END
$function$;

CREATE OR REPLACE FUNCTION outbox_set_relay(relay text, messages boolean DEFAULT NULL, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  previous outbox_home.outbox_registry;
  abandoned text[];
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_relay'::text, 1, outbox);
  IF relay IN ('cdc', 'polling', 'switching', 'unknown') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_set_relay: expected cdc, polling, switching or unknown, found %L.', relay),
      HINT = 'cdc is OutboxCdcSource. For Debezium''s own connector class, use unknown.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := outbox_home.outbox_entry(outbox);
  IF previous.relay <> 'polling' AND (relay = 'polling' OR relay = 'switching' AND previous.relay = 'cdc' AND previous.retired_after IS NOT NULL)
     AND EXISTS (SELECT FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has held or spilled events, which the polling relay would never send. Its relay was not changed.', outbox),
      HINT = 'Let OutboxCdcSource deliver them, and retry or discard parked ones. If its slot is retired, run outboxctl recover first.';
  END IF;
  UPDATE outbox_home.outbox_registry AS entry
  SET relay = relay,
      relay_since = CASE WHEN entry.relay = relay THEN entry.relay_since ELSE now() END,
      publication_entry = CASE WHEN relay IN ('cdc', 'switching') THEN entry.publication_entry END,
      binary_payloads = entry.binary_payloads AND relay <> 'unknown',
      -- Open transactions can still commit messages after the function has changed.
      messages_until = CASE
        WHEN messages THEN 'infinity'
        WHEN messages IS NULL AND entry.relay = relay THEN entry.messages_until
        ELSE least(entry.messages_until, now() + interval '1 day') END
  WHERE entry.outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);

  -- Once OutboxCdcSource has left a slot, its records would make the slot look skipped or stalled.
  abandoned := ARRAY(
    SELECT shard.slot_name FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_slots AS known USING (slot_name)
    WHERE known.relay_cluster IS NOT NULL
    GROUP BY shard.slot_name
    HAVING bool_or(shard.outbox_table = outbox) AND bool_and(shard.relay IN ('polling', 'unknown')));
  PERFORM outbox_home.outbox_end_copying(slot) FROM unnest(abandoned) AS slot;
  UPDATE outbox_home.outbox_slots SET relay_publication = NULL, relay_cluster = NULL, relay_lsn = NULL WHERE slot_name = ANY (abandoned);
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = ANY (abandoned);
END
$function$;

-- Spills.

CREATE OR REPLACE FUNCTION outbox_cdc_standby_behind(slot text, lsn pg_lsn) RETURNS name
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A standby reports a catalog_xmin only if it has logical slots. The server itself waits for a listed one that is inactive or missing.
  SELECT min(coalesce(standby.slot_name::text, listed.name))::name
  FROM (SELECT * FROM pg_replication_slots WHERE slot_type = 'physical') AS standby
  FULL JOIN regexp_split_to_table(lower(concat_ws(',',
    current_setting('pg_failover_slots.standby_slot_names', true),
    (SELECT current_setting('synchronized_standby_slots', true) FROM pg_replication_slots AS own
     WHERE own.slot_name = slot::name AND to_jsonb(own) @> '{"failover": true}'))), '[^a-z0-9_]+') AS listed (name)
    ON listed.name = standby.slot_name::text
  WHERE (restart_lsn >= lsn) IS NOT TRUE AND (active AND catalog_xmin IS NOT NULL OR listed.name <> '')
$function$;

CREATE OR REPLACE FUNCTION outbox_cdc_spilled_delete(slot text, after bigint, INOUT upto bigint, OUT events bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  following record;
  sent record;
BEGIN
  -- An offset numbers the changes that share an LSN, so they are deleted together.
  SELECT transaction_id, lsn INTO following FROM outbox_home.outbox_held WHERE slot_name = slot AND place > upto AND place < 0 ORDER BY place LIMIT 1;
  IF FOUND THEN
    upto := coalesce((
      SELECT place FROM outbox_home.outbox_held
      WHERE slot_name = slot AND place > after AND place <= upto AND (transaction_id, lsn) <> (following.transaction_id, following.lsn)
      ORDER BY place DESC LIMIT 1), after);
  END IF;
  events := 0;
  FOR sent IN
    WITH deleted AS (
      DELETE FROM outbox_home.outbox_held WHERE slot_name = slot AND place > after AND place <= upto AND place < 0 RETURNING outbox_table, event_id)
    SELECT outbox_table, array_agg(event_id) AS ids FROM deleted WHERE outbox_table <> $name$outbox_home.outbox_heartbeat$name$::regclass GROUP BY outbox_table
  LOOP
    events := events + cardinality(sent.ids);
    -- outbox_mark_published leaves the retained rows from before a new slot, and they would count as missed.
    IF outbox_home.outbox_entry(sent.outbox_table) IS DISTINCT FROM NULL AND outbox_home.outbox_is_owned(sent.outbox_table) THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE id = ANY ($1) AND published_at IS NULL AND position <= $2
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3) OFFSET 0)',
        sent.outbox_table, $name$outbox_home.outbox_held$name$)
      USING sent.ids, (SELECT baseline FROM outbox_home.outbox_marks WHERE outbox_table = sent.outbox_table), sent.outbox_table;
    END IF;
  END LOOP;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_spill_obstacle(slot text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    WHEN served.publication IS NULL OR spills.is_served IS NOT TRUE
      THEN 'its connector does not send spilled events: only OutboxCdcSource 0.5.0 or later does, once it has run on the slot'
    WHEN served.is_switching THEN 'one of its outboxes is switching between relays, and the polling relay sends no spilled events'
    WHEN outbox_home.outbox_slot_check(heartbeat, slot, served.publication, NULL::text) NOT IN ('publication_incomplete', 'slot_unproven')
      THEN outbox_home.outbox_shard_obstacle(heartbeat, slot, served.publication, NULL::text)
    WHEN known.relay_lsn IS NULL OR outbox_home.outbox_slot_skip(slot) IS NOT NULL
      THEN 'something else has moved or recreated the slot since OutboxCdcSource last ran'
    WHEN (SELECT two_phase FROM pg_replication_slots WHERE slot_name = slot::name)
      THEN 'it decodes prepared transactions (two_phase), whose events can still be rolled back'
    ELSE spills.obstacle END
  FROM (SELECT min(publication_name), bool_or(relay = 'switching'), $name$outbox_home.outbox_heartbeat$name$::regclass
        FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching')) AS served (publication, is_switching, heartbeat)
  LEFT JOIN outbox_home.outbox_spills AS spills ON spills.slot_name = slot
  LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot
$function$;

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

SELECT outbox_secure_objects(ARRAY[
  'outbox_copies', 'outbox_copying', 'outbox_copy_times', 'outbox_track_copies', 'outbox_has_copies', 'outbox_copying_starts', 'outbox_needs_copies',
  'outbox_set_copy_after', 'outbox_template_copy_setting', 'outbox_template_copy', 'outbox_restore_batch', 'outbox_restore_shard',
  'outbox_restore_copies', 'outbox_cdc_settle_copies', 'outbox_end_copying', 'outbox_copies_since', 'outbox_event_of_row', 'outbox_event_of_message',
  'outbox_cdc_copy', 'outbox_cdc_secured', 'outbox_secured_until', 'outbox_record_gap']::text[]);

-- Relays and monitors can use the new functions before admin/1_roles.sql has run again.
DO $block$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('GRANT EXECUTE ON FUNCTION %s TO %s', wanted.functions, grantee::pg_catalog.regrole)
    FROM (VALUES
      ('outbox_cdc_delivered', 'outbox_cdc_settle_copies, outbox_cdc_copy, outbox_cdc_secured'),
      ('outbox_read_status', 'outbox_copies_since')
    ) AS wanted (like_function, functions)
    JOIN pg_catalog.pg_proc ON pg_proc.oid = wanted.like_function::pg_catalog.regproc::pg_catalog.oid, pg_catalog.aclexplode(proacl)
    WHERE grantee NOT IN (0, proowner)
  LOOP
    EXECUTE command;
  END LOOP;
END
$block$;

DO $block$
BEGIN
  PERFORM outbox_alter_each('outbox_regenerate(regclass)'::pg_catalog.regprocedure);
EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
  RAISE WARNING 'The write functions were not regenerated: %', SQLERRM USING HINT = 'Correct that, then run SELECT outbox_regenerate().';
END
$block$;
