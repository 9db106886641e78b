-- The write functions renew their check of the slot in one query, and store a safety copy with plain statements.
--
-- Run it in one transaction, in the schema of V1. It replaces routines, which does not block writers.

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
  IF outbox_home.outbox_installed_version() <> 31 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 31 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the check constraints of an outbox. PostgreSQL prints a date, time or interval in a constraint according to the
-- session's settings. This function uses fixed values for those settings, so that sessions in different regions generate
-- the same write functions.
CREATE OR REPLACE FUNCTION outbox_rules(outbox regclass) RETURNS TABLE (name name, condition text, is_standard boolean)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'postgres'
AS $function$
  SELECT conname, CASE WHEN conkey IS NULL THEN coalesce(standard.condition, own) ELSE own END,
         standard.condition IS NOT NULL AND regexp_replace(own, '[[:space:]]+', ' ', 'g') IN (standard.condition, 'true')
  FROM pg_constraint CROSS JOIN pg_get_expr(conbin, conrelid) AS own LEFT JOIN (VALUES
    ('outbox_aggregate_id_not_blank', $sql$((aggregate_id COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_aggregate_type_topic_characters', $sql$((aggregate_type COLLATE "C") !~ '[^a-zA-Z0-9._-]|^\.{0,2}$'::text)$sql$),
    ('outbox_aggregate_type_topic_length', $sql$(length(aggregate_type) <= 242)$sql$),
    ('outbox_event_type_not_blank', $sql$((event_type COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_headers_not_reserved', $sql$(NOT jsonb_path_exists(headers, '$.keyvalue()."key"?(@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")'::jsonpath, silent => true))$sql$),
    ('outbox_headers_object', $sql$(jsonb_typeof(headers) = 'object'::text)$sql$),
    ('outbox_key_and_headers_size', $sql$(((octet_length(aggregate_id) + octet_length(event_type)) + octet_length((headers)::text)) <= 65536)$sql$),
    ('outbox_payload_size', $sql$(octet_length((payload)::text) <= CASE WHEN (headers ? '__connect.outbox.payload'::text) THEN 1200002 ELSE 900000 END)$sql$)
  ) AS standard (name, condition) ON standard.name = conname
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules'
$function$;

COMMENT ON FUNCTION outbox_rules(regclass) IS
  'Private: the check constraints of an outbox, as they would read if they were not merged.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the values for the placeholders in the templates of a write function. Each write function has a row form for
-- one event, and an array form for several events. Both forms are generated from the same templates, and differ only in
-- these values.
CREATE OR REPLACE FUNCTION outbox_template_parts(outbox regclass, is_row_form boolean) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = outbox);
  append CONSTANT text := format('%s.%I', class.relnamespace::regnamespace, class.relname || '_append');
  write CONSTANT text := format('%s.%I', class.relnamespace::regnamespace, class.relname || '_write');
  refuse_trigger CONSTANT regproc := $name$outbox_home.outbox_refuse_trigger(text, bigint, bigint)$name$::regprocedure;
  refuse_row CONSTANT text := format('PERFORM %s(%L::text, 1::bigint, ', refuse_trigger, outbox);
  shared CONSTANT jsonb := jsonb_build_object(
    'is_row_form', is_row_form,
    'table', outbox::text,
    'table_literal', quote_literal(outbox::text),
    'columns', 'id, aggregate_type, aggregate_id, event_type, payload, headers',
    'new_id', $name$outbox_home.outbox_uuidv7()$name$,
    'flag_fallback', $name$outbox_home.outbox_flag_fallback$name$,
    'topic_is_accepted', format(
      $sql$%s AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249$sql$, outbox_home.outbox_topic_condition(outbox)),
    'max_json_record_bytes', 900300);
  arguments text;
BEGIN
  IF is_row_form THEN
    arguments := '(aggregate_type, aggregate_id, event_type, payload, headers, id)';
    RETURN shared || jsonb_build_object(
      'events', 'SELECT id, aggregate_type, aggregate_id, event_type, payload, headers',
      'ids', 'ARRAY[id]',
      'aggregate_ids', 'ARRAY[aggregate_id]',
      'given_ids', '$6', -- the parameter id, whose name would mean the column
      'inserted_rows', 'inserted_rows[1]',
      'require_inserted', format(E'IF cardinality(positions) <> 1 THEN\n      %scardinality(positions)::bigint);\n    END IF;', refuse_row),
      'require_deleted', format(E'IF deleted <> 1 THEN\n      %sdeleted);\n    END IF;', refuse_row),
      'as_arrays', 'ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]',
      'id_result', 'id',
      'position_result', 'positions[1]',
      'call_append', format('ARRAY[%s%s]', append, arguments),
      'call_write', write || arguments);
  END IF;

  arguments := '(ids, aggregate_types, aggregate_ids, event_types, payloads, headers)';
  RETURN shared || jsonb_build_object(
    -- Yields the events in array order. Several unnest calls in one SELECT list advance together, and cost less than in FROM.
    'events', $sql$
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given$sql$,
    'ids', 'ids',
    'aggregate_ids', 'aggregate_ids',
    'given_ids', 'ANY (ids)',
    'inserted_rows', 'ANY (inserted_rows)',
    'require_inserted', format(
      E'IF cardinality(positions) <> cardinality(ids) THEN\n      %s\n    END IF;',
      outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'cardinality(positions)'::text)),
    'require_deleted', format(
      E'IF deleted <> cardinality(ids) THEN\n      %s\n    END IF;',
      outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'deleted'::text)),
    'id_result', 'ids',
    'position_result', 'positions',
    'call_append', append || arguments,
    'call_write', write || arguments);
END
$function$;

COMMENT ON FUNCTION outbox_template_parts(regclass, boolean) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statements that write fallback rows unless every slot works, and that decide whether to store safety copies.
-- A session caches a successful check: see docs/development/rationale.md#why-is-the-check-of-the-slot-remembered-for-a-second.
-- PostgreSQL 14 reads the slot's statistics from a file, so functions generated there cache nothing.
--
-- A pooled connection finds its cache expired at nearly every write, so the check itself has to be cheap. It therefore
-- evaluates all conditions in one query. The cached result expires with the current second or WAL segment, which requires
-- reading the current LSN. Aurora has no current LSN unless logical replication is on, so the LSN is read only if the slots
-- have decoded a transaction, which proves that it is on. The block under IF false never runs. It only keeps the names of
-- the slots and publications in the function's source, where outboxctl finds them if the registry has been truncated.
CREATE OR REPLACE FUNCTION outbox_template_slot_check(outbox regclass, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  check_slots text;
BEGIN
  SELECT parts || jsonb_build_object(
    'slots', quote_literal(array_agg(slot_name ORDER BY shard)),
    'shards', string_agg(format('(%L::text, %L::text, %L::text)', slot_name, publication_name, row_filter), ', ' ORDER BY shard),
    'slot_state', $name$outbox_home.outbox_slot_state$name$,
    'cache', quote_literal('outbox.relay_' || to_hex(hashtextextended(concat_ws(
      ' ', outbox, array_to_string(array_agg(slot_name ORDER BY shard) || array_agg(publication_name ORDER BY shard), ' '), copy_setting), 0))),
    'slots_are_read', string_agg(format('(pg_stat_get_replication_slot(%L)).total_txns > 0', slot_name), ' AND ' ORDER BY shard),
    'named_checks', string_agg(
      format('%s(%L::regclass, %L::text, %L::text, %L::text)', $name$outbox_home.outbox_slot_check$name$, outbox, slot_name, publication_name, row_filter),
      ', ' ORDER BY shard),
    -- The first 5 bytes of an LSN change every 16 MB, and the first 6 every 64 kB: at least once per WAL segment.
    'lsn_bytes', CASE WHEN pg_size_bytes(current_setting('wal_segment_size')) >= pg_size_bytes('16MB') THEN 5 ELSE 6 END)
  INTO STRICT parts
  FROM outbox_home.outbox_shards WHERE outbox_table = outbox;
  parts := parts || outbox_home.outbox_template_copy_decision(outbox, parts);

  check_slots := outbox_home.outbox_fill($template$
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), {{copying_is_due}}
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES {{shards}}) AS shard (slot, publication, filter),
          {{slot_state}}({{table_literal}}::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM {{named_checks}};
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        {{write_fallback}}
        RETURN {{id_result}};
      END IF;{{decide_copying}}$template$::text, parts);
  IF current_setting('server_version_num')::integer < 150000 THEN
    RETURN check_slots || E'\n    END;\n';
  END IF;

  -- Aurora has no current LSN without logical replication. A slot that has decoded a transaction proves that it is on.
  RETURN outbox_home.outbox_fill($template$
  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN {{slots_are_read}} THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, {{lsn_bytes}})) END;
  BEGIN
    IF (current_setting({{cache}}, true) = moment) IS NOT TRUE THEN{{check_slots}}
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND {{slots_are_read}} THEN
        ignored := set_config({{cache}}, moment, false);
      END IF;
    END;
    END IF;
  END;
$template$::text, parts || jsonb_build_object('check_slots', check_slots));
END
$function$;

COMMENT ON FUNCTION outbox_template_slot_check(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the two fragments with which a write function decides whether to store safety copies. copying_is_due is a column
-- of the query that checks the slots, and decide_copying has the statements that follow a successful check. Only
-- outbox_needs_copies can decide that copies are needed. That function is expensive, so the fragments avoid calling it
-- where they can.
CREATE FUNCTION outbox_template_copy_decision(outbox regclass, parts jsonb) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  seconds CONSTANT float8 := (SELECT extract(epoch FROM copy_after)::float8 FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox);
BEGIN
  IF copy_setting IS NULL THEN
    RETURN jsonb_build_object('copying_is_due', 'false', 'decide_copying', '');
  END IF;
  parts := parts || jsonb_build_object(
    'copy_setting', quote_literal(copy_setting),
    'decided_at', quote_literal(copy_setting || '_at'),
    'copying', $name$outbox_home.outbox_copying$name$,
    'is_due', $name$outbox_home.outbox_is_copying_due$name$,
    'needs_copies', $name$outbox_home.outbox_needs_copies$name$,
    'copy_after', format('make_interval(secs => %L)', seconds));

  RETURN jsonb_build_object(
    'copying_is_due', outbox_home.outbox_fill($template$EXISTS (
          SELECT FROM {{copying}} AS copying WHERE copying.slot_name = ANY ({{slots}}::text[]) AND {{is_due}}(copying.*, {{copy_after}}))$template$::text, parts),
    'decide_copying', outbox_home.outbox_fill(CASE WHEN seconds = 0 THEN $template$
      -- Every event is to be copied, so the answer "copy" is kept for a minute, as long as copying is due.
      IF NOT copying_is_due THEN
        ignored := set_config({{copy_setting}}, 'false', false);
      ELSIF (current_setting({{copy_setting}}, true) = 'true'
             AND date_part('epoch', clock_timestamp()) - nullif(current_setting({{decided_at}}, true), '')::bigint BETWEEN 0 AND 60) IS NOT TRUE THEN
        ignored := set_config({{decided_at}}, floor(date_part('epoch', clock_timestamp()))::bigint::text, false);
        ignored := set_config({{copy_setting}}, {{needs_copies}}({{slots}}::text[], {{copy_after}})::text, false);
      END IF;$template$ ELSE $template$
      ignored := set_config({{copy_setting}}, CASE WHEN copying_is_due THEN {{needs_copies}}({{slots}}::text[], {{copy_after}})::text ELSE 'false' END, false);$template$
      END, parts));
END
$function$;

COMMENT ON FUNCTION outbox_template_copy_decision(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statements for the mode TRANSIENT, which inserts and deletes in one call. The relay reads the insert from
-- the WAL, so the table stays empty.
--
-- The generated write function turns sequential scans off, because the planner would otherwise choose a sequential scan to
-- delete from a table that it considers empty. See
-- docs/development/rationale.md#why-a-function-and-not-two-statements-from-the-client.
CREATE OR REPLACE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  with_copies text := '';
BEGIN
  parts := parts || jsonb_build_object(
    'insert', outbox_home.outbox_fill($template$INSERT INTO {{table}} AS outbox ({{columns}}, published_at)
        SELECT event.*, now()
        FROM ({{events}}) AS event$template$::text, parts),
    'delete_inserted', outbox_home.outbox_fill('DELETE FROM {{table}} AS outbox WHERE outbox.ctid = {{inserted_rows}}'::text, parts));

  IF copy_setting IS NOT NULL AND (parts -> 'is_row_form')::boolean THEN
    -- For one row, three plain statements cost less than a WITH query. The block's label keeps the variables apart from
    -- columns that a user has added.
    with_copies := outbox_home.outbox_fill($template$IF current_setting({{copy_setting}}, true) = 'true' THEN <<inserted>> DECLARE
      place tid;
      id uuid;
      aggregate_id text;
      event json;
      lsn pg_lsn;
    BEGIN
      -- The copy's LSN is read before an AFTER trigger can write a later event, because recovery orders by it.
      INSERT INTO {{table}} AS outbox ({{columns}}, published_at) VALUES ($6, $1, $2, $3, $4, $5, now())
      RETURNING outbox.ctid, outbox.id, outbox.aggregate_id, to_json(outbox.*), pg_current_wal_insert_lsn()
      INTO inserted.place, inserted.id, inserted.aggregate_id, inserted.event, inserted.lsn;

      -- A safety copy keeps the event in case the slot is lost.
      IF FOUND THEN
        {{copy}};
      END IF;

      IF current_setting('transaction_isolation') = 'serializable' THEN
        DELETE FROM {{table}} AS outbox WHERE outbox.ctid = inserted.place;
      ELSE
        DELETE FROM {{table}} AS outbox WHERE outbox.id = inserted.id;
      END IF;
    END;
    ELS$template$::text,
      parts || jsonb_build_object(
        'copy_setting', quote_literal(copy_setting),
        'copy', outbox_home.outbox_template_copy_at(
          outbox, '(SELECT inserted.id, inserted.aggregate_id, inserted.event)'::text, 'inserted.lsn'::text)));
  ELSIF copy_setting IS NOT NULL THEN
    with_copies := outbox_home.outbox_fill($template$IF current_setting({{copy_setting}}, true) = 'true' THEN
      -- A safety copy keeps the event in case the slot is lost.
      WITH inserted AS (
        {{insert}}
        RETURNING outbox.ctid AS row, outbox.id, outbox.aggregate_id, to_json(outbox.*) AS event),
      stored AS (
        {{copy}})
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      {{delete_inserted}};
    ELS$template$::text,
      parts || jsonb_build_object(
        'copy_setting', quote_literal(copy_setting), 'copy', outbox_home.outbox_template_copy(outbox, 'inserted'::text)));
  END IF;

  RETURN outbox_home.outbox_fill($template$
  -- The relay reads the insert from the WAL, so the row is deleted at once.
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    {{with_copies}}IF current_setting('transaction_isolation') = 'serializable' THEN
      -- Deleting by ID would lock an index page, which makes concurrent writers fail.
      WITH inserted AS (
        {{insert}}
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      {{delete_inserted}};
    ELSE
      {{insert}};

      -- A delete through the index lets PostgreSQL prune the page, so that the next insert can reuse it.
      DELETE FROM {{table}} AS outbox WHERE outbox.id = {{given_ids}};
    END IF;

    -- A trigger or a rule can skip or change a row.
    GET DIAGNOSTICS deleted = ROW_COUNT;
    {{require_deleted}}
    RETURN {{id_result}};
  END;$template$::text, parts || jsonb_build_object('with_copies', with_copies));
END
$function$;

COMMENT ON FUNCTION outbox_template_transient(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks whether a slot would deliver a row that is inserted now. The same code works on every server version, so the
-- generated write functions that use this check remain safe after pg_upgrade.
CREATE OR REPLACE FUNCTION outbox_slot_check(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (SELECT fault FROM outbox_home.outbox_slot_state(outbox, slot, publication, filter));
END
$function$;

COMMENT ON FUNCTION outbox_slot_check(regclass, text, text, text) IS
  'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Evaluates the conditions of outbox_slot_check. The write functions cache the result of this check, and call this function
-- again whenever the cached result has expired.
--
-- It has no SET clause, so that PostgreSQL inlines it into the caller's query and plans it with the caller's constants.
-- Every caller fixes its search_path, and only the owner may call it.
CREATE FUNCTION outbox_slot_state(outbox regclass, slot text, publication text, filter text)
RETURNS TABLE (fault text, keeps_wal boolean)
LANGUAGE sql STABLE
AS $function$
  SELECT CASE
    WHEN s.slot_name IS NULL THEN 'slot_missing'
    WHEN s.temporary THEN 'slot_temporary'
    WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
    WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
    WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
    WHEN p.oid IS NULL THEN 'publication_missing'
    WHEN known.in_repair THEN 'slot_in_repair'
    WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
    WHEN NOT outbox_home.outbox_is_plain_name(publication) THEN 'publication_name'
    WHEN filter IS NOT NULL AND outbox_home.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
      THEN 'publication_filter'
    WHEN NOT p.pubinsert OR NOT p.puballtables AND NOT EXISTS (
      SELECT FROM pg_publication_rel
      WHERE prpubid = p.oid AND prrelid = outbox AND (filter IS NOT NULL OR prqual IS NULL)
        AND (prattrs IS NULL OR prattrs::smallint[] @> ARRAY(
          SELECT attnum FROM pg_attribute
          WHERE attrelid = outbox AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers'))))
      THEN 'publication_incomplete'
    WHEN known.relay_publication <> publication THEN 'publication_unread'
    -- Up to PostgreSQL 17, decoding fails at any change that was written while the publication did not exist.
    WHEN known.decodable_with IS DISTINCT FROM p.oid AND current_setting('server_version_num')::integer < 180000
         AND age(p.xmin) <= age(s.catalog_xmin)
      THEN 'slot_unproven'
    WHEN reads.lost_lsn IS NOT NULL AND s.confirmed_flush_lsn <= reads.relay_lsn THEN 'probe_lost'
  END,
  s.wal_status IN ('reserved', 'extended')
  -- PostgreSQL 14 lacks these two columns of pg_publication_rel, so there the names resolve to this row.
  FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
  LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
  LEFT JOIN pg_publication AS p ON p.pubname = publication::name
  LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot
  LEFT JOIN outbox_home.outbox_reads AS reads
    ON reads.slot_name = slot AND reads.outbox_table = outbox AND reads.relay_lsn = known.relay_lsn
$function$;

COMMENT ON FUNCTION outbox_slot_state(regclass, text, text, text) IS
  'Private: the code of outbox_slot_check, and whether the slot is within its limit of WAL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the time from which writers store safety copies, unless Kafka acknowledges further records. PostgreSQL resolves
-- the names in a RETURN body when the function is created. The function therefore needs no SET clause for search_path, and
-- without such a clause PostgreSQL can inline it.
CREATE OR REPLACE FUNCTION outbox_copying_starts(state outbox_copying, copy_after interval) RETURNS timestamptz
LANGUAGE sql STABLE
RETURN CASE WHEN state.healthy_age IS NOT NULL THEN least(
  coalesce(state.acknowledged_at, state.enabled_at) + coalesce(copy_after, greatest(interval '30 seconds', state.healthy_age)),
  CASE WHEN (state.acknowledged_at > state.forced_at) IS NOT TRUE THEN state.forced_at END) END;

COMMENT ON FUNCTION outbox_copying_starts(outbox_copying, interval) IS
  'Private: the time from which writers store safety copies, unless Kafka acknowledges more. NULL if they store none.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether any of a slot's stored times lies in the future. forced_at, the time from which outboxctl spill makes
-- writers store safety copies, may lie one second in the future, because that command sets it so far ahead. PostgreSQL
-- resolves the names in a RETURN body when the function is created. The function therefore needs no SET clause for
-- search_path, and without such a clause PostgreSQL can inline it.
CREATE OR REPLACE FUNCTION outbox_has_future_times(state outbox_copying) RETURNS boolean
LANGUAGE sql VOLATILE
RETURN coalesce(
  greatest(state.enabled_at, state.acknowledged_at, state.spilled_at, state.forced_at - interval '1 second') > pg_catalog.clock_timestamp(), false);

COMMENT ON FUNCTION outbox_has_future_times(outbox_copying) IS
  'Private: whether the server''s clock has been set back since these times were stored. They then prove nothing.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_needs_copies(slots text[], copy_after interval) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
DECLARE
  state outbox_home.outbox_copying;
BEGIN
  FOR state IN SELECT * FROM outbox_home.outbox_copying WHERE slot_name = ANY (slots) LOOP
    CONTINUE WHEN NOT outbox_home.outbox_is_copying_due(state, copy_after);
    BEGIN
      CONTINUE WHEN state.system_identifier <> (pg_control_system()).system_identifier;
      -- Debezium's own class has taken the slot. Without a heartbeat query, it would never end the copying.
      CONTINUE WHEN EXISTS (
        SELECT FROM pg_replication_slots AS s JOIN outbox_home.outbox_slots AS known ON known.slot_name = s.slot_name
        WHERE s.slot_name = state.slot_name AND CASE WHEN s.active AND (s.confirmed_flush_lsn <= known.relay_lsn) IS NOT TRUE
          THEN EXISTS (SELECT FROM pg_stat_activity WHERE pid = s.active_pid AND application_name ~ '^Debezium') END);
    EXCEPTION WHEN insufficient_privilege THEN
      NULL; -- a needless copy is safe, and a failed write is not
    END;
    RETURN true;
  END LOOP;
  RETURN false;
END
$function$;

COMMENT ON FUNCTION outbox_needs_copies(text[], interval) IS
  'Private: whether the relay of one of these slots is behind.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether the stored times of a slot call for safety copies. This is the first condition of outbox_needs_copies,
-- and the write functions also evaluate it when they check the slot. It looks one second ahead, because a writer caches the
-- answer for that long. Like outbox_slot_state, it has no SET clause, so that PostgreSQL can inline it.
CREATE FUNCTION outbox_is_copying_due(state outbox_copying, copy_after interval) RETURNS boolean
LANGUAGE sql VOLATILE
AS $function$
  SELECT state.healthy_age IS NOT NULL AND (outbox_home.outbox_has_future_times(state)
    OR (pg_catalog.clock_timestamp() + interval '1 second' >= outbox_home.outbox_copying_starts(state, copy_after)) IS TRUE)
$function$;

COMMENT ON FUNCTION outbox_is_copying_due(outbox_copying, interval) IS
  'Private: whether the stored times of a slot call for safety copies.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statement with which a write function stores safety copies. "events" is a FROM item with the columns id,
-- aggregate_id and event. The statement reads the WAL insert position for each copy. Inserting a copy itself writes WAL, so
-- the copies of one call get rising LSNs.
CREATE OR REPLACE FUNCTION outbox_template_copy(outbox regclass, events text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_template_copy_at(outbox, events, 'pg_current_wal_insert_lsn()'::text)
$function$;

COMMENT ON FUNCTION outbox_template_copy(regclass, text) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the same statement with another expression for the LSN, by which recovery orders the copies.
CREATE FUNCTION outbox_template_copy_at(outbox regclass, events text, lsn text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill($template$INSERT INTO {{copies}} (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT {{table_literal}}::regclass, {{shards}}, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, {{shards}}), {{lsn}},
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM {{events}} AS copied$template$::text,
    jsonb_build_object('copies', $name$outbox_home.outbox_copies$name$, 'table_literal', quote_literal(outbox::text), 'shards', shards, 'events', events, 'lsn', lsn))
  FROM outbox_home.outbox_registry WHERE outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_template_copy_at(regclass, text, text) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the objects that the outbox migrations have created. scripts/migration generates the list. The list is kept in a
-- function instead of a table, because tests truncate tables and a dump can omit their rows.
-- A signature is the argument types of a routine, or the columns of a table or view.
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
    ('function', 'outbox_advance_flag_bookmark', 'regclass, integer, integer'),
    ('function', 'outbox_advance_held_bookmark', 'regclass, text, text[]'),
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_align_owners', ''),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_headroom', 'jsonb, jsonb'),
    ('function', 'outbox_await_slot', 'text'),
    ('function', 'outbox_await_transactions', 'text'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('function', 'outbox_awaits_connector', 'text'),
    ('function', 'outbox_baseline', 'regclass, name, name, integer'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_begin_repair', 'text'),
    ('function', 'outbox_begin_retirement', 'text, text'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_confirm_reads', 'text, pg_lsn, oid[], pg_lsn[]'),
    ('function', 'outbox_cdc_copy', 'text, text, bigint, bigint[], bigint[], bigint, boolean[], bytea[]'),
    ('function', 'outbox_cdc_delivered', 'regclass, pg_lsn[], bigint[], uuid[]'),
    ('function', 'outbox_cdc_discards_of', 'text, uuid[]'),
    ('function', 'outbox_cdc_failed_events', 'text'),
    ('function', 'outbox_cdc_fallback', 'text, text, integer'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_begin', 'text, uuid'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_outcomes', 'text, bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_page', 'text, bigint, integer, bigint'),
    ('function', 'outbox_cdc_hold', 'text, uuid, jsonb'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_messages_until', 'text, text, text'),
    ('function', 'outbox_cdc_parked_event', 'text, bigint'),
    ('function', 'outbox_cdc_precedes_retirement', 'text, pg_lsn, timestamp with time zone'),
    ('function', 'outbox_cdc_probe', 'text, regclass'),
    ('function', 'outbox_cdc_probe_lost', 'text, regclass, text'),
    ('function', 'outbox_cdc_register', 'text, text, boolean, boolean'),
    ('function', 'outbox_cdc_retried', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_secured', 'text, pg_lsn, timestamp with time zone, boolean'),
    ('function', 'outbox_cdc_settle_copies', 'text, integer'),
    ('function', 'outbox_cdc_spill', 'text, bigint[], text[], bigint[], bigint[], bigint[], integer[], bytea[], bytea[]'),
    ('function', 'outbox_cdc_spill_confirm', 'text, integer, pg_lsn, bigint, bigint, bigint'),
    ('function', 'outbox_cdc_spill_reader', 'text, uuid, text, bigint'),
    ('function', 'outbox_cdc_spill_state', 'text, boolean'),
    ('function', 'outbox_cdc_spilled_delete', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_spilled_page', 'text, uuid, bigint, integer, bigint'),
    ('function', 'outbox_cdc_spilled_place', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_cdc_watch', 'text'),
    ('function', 'outbox_change_obstacle', 'integer, integer, regclass, name, name'),
    ('function', 'outbox_change_shards', 'integer, integer, regclass, name, name'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_event', 'oid, text, text, text, jsonb, jsonb, timestamp with time zone'),
    ('function', 'outbox_check_missed', 'regclass, boolean'),
    ('function', 'outbox_check_names', 'text, text, text, integer'),
    ('function', 'outbox_cleanup', 'interval, integer, regclass'),
    ('function', 'outbox_cleanup_adopted', 'regclass, timestamp with time zone, integer'),
    ('function', 'outbox_clear_gap', 'regclass'),
    ('function', 'outbox_clear_quarantine', 'regclass'),
    ('function', 'outbox_cluster', ''),
    ('function', 'outbox_column_type', 'regclass, text'),
    ('function', 'outbox_confirmed', 'name, integer'),
    ('table', 'outbox_copies', 'lsn, written_at, outbox_table, shards, shard, tiebreaker, event_id, event'),
    ('function', 'outbox_copies_since', 'regclass'),
    ('table', 'outbox_copy_times', 'outbox_table, copy_after'),
    ('table', 'outbox_copying', 'slot_name, system_identifier, read_from, healthy_age, relay_cluster, enabled_at, acknowledged_at, forced_at, spilled_at, copied_lsn'),
    ('function', 'outbox_copying_starts', 'outbox_copying, interval'),
    ('function', 'outbox_correct', 'uuid, jsonb, regclass'),
    ('function', 'outbox_correct_pending', 'regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]'),
    ('function', 'outbox_count_fallback', 'regclass, integer'),
    ('function', 'outbox_count_held', 'regclass, text[]'),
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
    ('function', 'outbox_delete_repeats', 'regclass'),
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_direct_writers', 'regclass'),
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('function', 'outbox_discard_stale_marks', 'regclass'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass, name[]'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
    ('function', 'outbox_dump_roles', ''),
    ('function', 'outbox_end_adoption', 'regclass, text'),
    ('function', 'outbox_end_copying', 'text'),
    ('function', 'outbox_end_repair', 'text, text'),
    ('function', 'outbox_end_retirement', 'text, integer'),
    ('function', 'outbox_entry', 'regclass'),
    ('function', 'outbox_estimate', 'regclass, regclass, text'),
    ('function', 'outbox_event_id', 'uuid, text'),
    ('function', 'outbox_event_of_message', 'regclass, bytea, timestamp with time zone'),
    ('function', 'outbox_event_of_row', 'regclass, jsonb'),
    ('function', 'outbox_expired_partitions', 'regclass, interval, name[]'),
    ('function', 'outbox_explicit_topics', 'regclass'),
    ('table', 'outbox_fallback', 'outbox_table, lsn, position, id, shard_hash, system_identifier, retained'),
    ('function', 'outbox_fill', 'text, jsonb'),
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_first_flag', 'regclass, integer, integer'),
    ('function', 'outbox_first_held', 'regclass, text'),
    ('function', 'outbox_first_spilled', 'text'),
    ('function', 'outbox_first_waiting', 'regclass'),
    ('function', 'outbox_flag_basis', 'regclass, integer, integer'),
    ('function', 'outbox_flag_fallback', 'regclass, bigint[], uuid[], text[], boolean'),
    ('function', 'outbox_forget_future_times', 'text'),
    ('function', 'outbox_forget_slots', 'text[]'),
    ('function', 'outbox_function_name', 'regclass, text'),
    ('table', 'outbox_gap_starts', 'outbox_table, since, until, noted_at'),
    ('function', 'outbox_generate_functions', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_grants', 'regclass'),
    ('function', 'outbox_has_copies', 'text'),
    ('function', 'outbox_has_future_times', 'outbox_copying'),
    ('function', 'outbox_has_lost_copies', 'text'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, transaction_id, relation, change, stored_lsn'),
    ('function', 'outbox_held_basis', 'boolean'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, fallback_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, session_place, operator_changes'),
    ('function', 'outbox_highest_position', 'regclass'),
    ('function', 'outbox_installed_objects', ''),
    ('function', 'outbox_installed_version', ''),
    ('function', 'outbox_is_copying_due', 'outbox_copying, interval'),
    ('function', 'outbox_is_forwarded', 'regclass'),
    ('function', 'outbox_is_outbox', 'regclass'),
    ('function', 'outbox_is_owned', 'regclass'),
    ('function', 'outbox_is_plain_name', 'text'),
    ('function', 'outbox_is_published', 'regclass, text'),
    ('function', 'outbox_is_replaying', 'regclass, bigint'),
    ('function', 'outbox_is_replaying_day', 'regclass, timestamp with time zone, timestamp with time zone'),
    ('function', 'outbox_keep_pages', 'regclass'),
    ('function', 'outbox_last_position', 'regclass'),
    ('function', 'outbox_last_restored_position', 'regclass'),
    ('function', 'outbox_list_adopted', 'outbox_adoptions, text, text[]'),
    ('function', 'outbox_map_adoption', 'regclass, regclass, jsonb, jsonb, text[], text, text'),
    ('function', 'outbox_map_columns', 'regclass, jsonb, jsonb'),
    ('function', 'outbox_map_headers', 'regclass, text[]'),
    ('function', 'outbox_mark_published', 'integer, regclass, name, name, integer'),
    ('function', 'outbox_mark_rows', 'integer, regclass, name, name, integer'),
    ('function', 'outbox_marker_obstacle', 'outbox_adoptions'),
    ('table', 'outbox_marks', 'outbox_table, system_identifier, slot_name, shards, publication_entry, baseline, noted_positions, noted_lsn'),
    ('function', 'outbox_marks_await_read', 'regclass'),
    ('function', 'outbox_merge_constraints', ''),
    ('function', 'outbox_merge_headers', 'text, jsonb'),
    ('function', 'outbox_missed_rows', 'regclass'),
    ('function', 'outbox_need_owned', 'regclass'),
    ('function', 'outbox_need_parked_table', 'text, regclass'),
    ('function', 'outbox_needs_bookmarks', 'regclass'),
    ('function', 'outbox_needs_copies', 'text[], interval'),
    ('function', 'outbox_next_copies', 'regclass, integer, integer, pg_lsn, pg_lsn, integer'),
    ('function', 'outbox_next_flags', 'regclass, integer, integer, integer'),
    ('function', 'outbox_note_acknowledged', 'text, interval, timestamp with time zone'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_new_rule', 'text'),
    ('function', 'outbox_note_partition_ends', 'regclass'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_slot_gone', 'name, integer'),
    ('function', 'outbox_note_slot_skip', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_undecodable', 'text'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_object_names', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_open_transactions', ''),
    ('function', 'outbox_parked_table', 'regclass'),
    ('table', 'outbox_partition_ends', 'partition, ends, cluster, lsn, noted_at'),
    ('function', 'outbox_partition_kept_because', 'regclass, regclass, name[]'),
    ('function', 'outbox_partition_open_because', 'regclass, timestamp with time zone'),
    ('function', 'outbox_partition_undelivered', 'regclass, regclass, name[]'),
    ('function', 'outbox_partitions', 'regclass'),
    ('function', 'outbox_pause_writers', 'regclass, interval, timestamp with time zone, text'),
    ('function', 'outbox_pending_events', 'regclass'),
    ('function', 'outbox_plan_adoption', 'outbox_adoptions, text, text, boolean'),
    ('function', 'outbox_plan_backlog', 'outbox_adoptions, boolean'),
    ('function', 'outbox_polled_until', 'regclass'),
    ('function', 'outbox_polling_register', 'regclass, boolean'),
    ('function', 'outbox_properties', 'text'),
    ('function', 'outbox_prove_slot', 'text, text, boolean'),
    ('function', 'outbox_prune_flags', 'regclass'),
    ('function', 'outbox_prune_polled_flags', 'regclass'),
    ('function', 'outbox_publication_entry', 'regclass, name, integer'),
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
    ('table', 'outbox_reads', 'slot_name, outbox_table, relay_lsn, read_lsn, lost_lsn'),
    ('function', 'outbox_record_gap', 'text, text, boolean'),
    ('function', 'outbox_recovery_deadline', ''),
    ('function', 'outbox_recovery_slots', 'regclass'),
    ('function', 'outbox_refuse', 'text, text, text'),
    ('function', 'outbox_refuse_adoption', 'regclass, text, text'),
    ('function', 'outbox_refuse_null', 'text, text, text'),
    ('function', 'outbox_refuse_trigger', 'text, bigint, bigint'),
    ('function', 'outbox_regenerate', 'regclass'),
    ('table', 'outbox_registry', 'outbox_table, slot_name, publication_name, shards, relay, relay_since, messages_until, publication_entry, retired_after, possible_gap, possible_gap_at, adopted_publication, publish_errors, publish_error, publish_error_at, quarantined_events, binary_payloads, text_only_relays'),
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('function', 'outbox_replay_obstacle', 'regclass'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_through_slot', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_require_sequence_ahead', 'regclass'),
    ('function', 'outbox_resend', 'boolean, integer, regclass, name, name, integer'),
    ('function', 'outbox_resend_rows', 'boolean, integer, regclass, name, name, integer'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_restore_basis', 'text, pg_lsn'),
    ('function', 'outbox_restore_batch', 'outbox_registry, tid[], pg_lsn'),
    ('function', 'outbox_restore_copies', 'text, integer'),
    ('function', 'outbox_restore_events', 'text, text, pg_lsn, name'),
    ('function', 'outbox_restore_shard', 'text, regclass, integer, integer, pg_lsn, integer, pg_lsn'),
    ('function', 'outbox_resume_repaired', 'regclass, uuid[], boolean'),
    ('table', 'outbox_retirements', 'slot_name, wal_end, retired_at'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_secure_objects', 'text[]'),
    ('function', 'outbox_secured_until', 'text'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_copy_after', 'text, regclass'),
    ('function', 'outbox_set_relay', 'text, boolean, regclass'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_behind_because', 'name, pg_lsn'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('function', 'outbox_slot_gone', 'name, integer'),
    ('function', 'outbox_slot_made', 'name, name, boolean, integer'),
    ('function', 'outbox_slot_skip', 'text'),
    ('function', 'outbox_slot_state', 'regclass, text, text, text'),
    ('table', 'outbox_slots', 'slot_name, decodable_with, undecodable_at, in_repair, relay_publication, relay_cluster, relay_lsn'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('table', 'outbox_spills', 'slot_name, relay_session, is_served, obstacle, checked_at, last_place, last_lsn, last_transaction, last_micros, offset_micros, system_identifier, inherited_place'),
    ('function', 'outbox_start_marks', 'regclass, name, name, integer'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, messages, max_event_age, fallback_rows, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, fallback_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, fallback_rows_estimated, parked_events_estimated, unfinished_check'),
    ('function', 'outbox_take_slot', 'outbox_adoptions'),
    ('function', 'outbox_takeover_problem', 'text, text'),
    ('function', 'outbox_template_array_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_copy', 'regclass, text'),
    ('function', 'outbox_template_copy_at', 'regclass, text, text'),
    ('function', 'outbox_template_copy_decision', 'regclass, jsonb'),
    ('function', 'outbox_template_copy_setting', 'regclass'),
    ('function', 'outbox_template_emit_refusal', 'regclass'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_message', 'regclass, jsonb, boolean'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_parts', 'regclass, boolean'),
    ('function', 'outbox_template_refusal', 'regclass, regproc, text'),
    ('function', 'outbox_template_retained', 'outbox_registry, jsonb'),
    ('function', 'outbox_template_row_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_slot_check', 'regclass, jsonb'),
    ('function', 'outbox_template_transient', 'regclass, jsonb'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_topic_condition', 'regclass'),
    ('function', 'outbox_track_copies', 'text'),
    ('function', 'outbox_try_adoption', 'outbox_adoptions, integer, interval, interval'),
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_uuidv7', ''),
    ('function', 'outbox_void_flag_bookmarks', 'regclass, integer, integer'),
    ('function', 'outbox_waiting_basis', 'regclass'),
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
$function$;

COMMENT ON FUNCTION outbox_installed_objects() IS
  'Lists the tables, views and routines that all outboxes of this schema share, with the argument types of each routine. relation and routine are NULL if the object is missing. Each outbox in outbox_registry also has its table, its write functions and its table of parked events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the schema's version number, which scripts/migration sets in the body. Roles that may not call this function read
-- the number from its source text in pg_proc, so the SELECT line must keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 32 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if a new routine would make calls of a user's routine ambiguous. PostgreSQL accepts two routines that differ
-- only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_is_copying_due, outbox_slot_state, outbox_template_copy_at, outbox_template_copy_decision}';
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
-- Sets the owner and the initial privileges of the objects that a migration has added. admin/1_roles.sql decides what each
-- role may do, but existing relays, monitors and scheduled jobs must keep working until that script is run again. This
-- block therefore grants them their new routines. It recognizes each kind of role by one routine that the role may already
-- call (typical_routine). It also lets the roles that make backups read new tables, and adds the new names to
-- outbox_object_names, where the tools of earlier releases look for them.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_is_copying_due, outbox_slot_state, outbox_template_copy_at, outbox_template_copy_decision}';
  routines_by_role CONSTANT jsonb := '{}';
  -- Whoever may call one of these does the work of that role.
  typical_routine CONSTANT jsonb := '{
    "relay": "outbox_cdc_delivered", "poller": "outbox_polling_register",
    "housekeeper": "outbox_cleanup", "monitor": "outbox_read_status"}';
  keeps_default_privileges CONSTANT name[] := '{outbox_marks, outbox_partition_ends}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT relowner INTO STRICT owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM outbox_home.outbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = 'outbox_check_event' THEN -- whoever changes a row calls it
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSIF object.name <> ALL (keeps_default_privileges) THEN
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

  -- Released tools find our objects in this list.
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s RETURNS name[] LANGUAGE sql STABLE AS %L', $name$outbox_home.outbox_object_names()$name$,
    format('SELECT %L::pg_catalog.name[]', ARRAY(SELECT DISTINCT unnest(outbox_home.outbox_object_names() || new_names) ORDER BY 1)));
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
