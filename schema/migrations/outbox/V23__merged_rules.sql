-- One function checks the rules of an event, which costs less CPU time than eight constraints.
--
-- It scans no table. Its last step locks the outboxes briefly, and is skipped with a warning if they stay busy. Run it
-- in one transaction, in the schema of V1.

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

-- PostgreSQL prepares a constraint again for each statement, but keeps the plans of a function.
CREATE FUNCTION outbox_check_event(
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
  -- CDC sends every inserted row, so the time alone does not prove a mark. A row is checked again when it is unmarked.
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

COMMENT ON FUNCTION outbox_check_event IS 'Private: checks each rule whose constraint on the table is CHECK (true).';

CREATE FUNCTION outbox_rules(outbox regclass) RETURNS TABLE (name name, condition text, is_standard boolean)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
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

COMMENT ON FUNCTION outbox_rules IS 'Private: the check constraints of an outbox, as they would read if they were not merged.';

CREATE FUNCTION outbox_merge_constraints() RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  outboxes regclass[];
  changes text;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  -- The names stay, so that a script which drops or replaces one of these constraints keeps its meaning.
  SELECT array_agg(outbox_table), string_agg(format(
    'ALTER TABLE %s %s, ADD CONSTRAINT merged_event_rules CHECK (%s(tableoid, aggregate_type, aggregate_id, event_type, payload, headers, published_at))%s',
    outbox_table, replacements, $name$outbox_home.outbox_check_event$name$, no_scan), '; ')
  INTO outboxes, changes
  FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table,
  LATERAL (SELECT CASE WHEN pg_relation_size(class.oid) > 0 THEN ' NOT VALID' END) AS size (no_scan),
  LATERAL (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (true)%2$s', name, no_scan), ', '), count(*)
    FROM outbox_home.outbox_rules(outbox_table) WHERE is_standard
  ) AS unchanged (replacements, total)
  -- On a partitioned table, a constraint that is NOT VALID can deadlock a parallel pg_restore.
  WHERE total = 8 AND relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = class.oid AND conname = 'merged_event_rules');

  IF changes IS NOT NULL THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', array_to_string(outboxes, ', '));
    PERFORM set_config('lock_timeout', greatest(200 / cardinality(outboxes), 10)::text, true);
    EXECUTE changes;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_merge_constraints IS 'Makes writes cheaper: the constraint merged_event_rules takes over the eight standard constraints, which remain as CHECK (true). Dropping or replacing one of those still ends its rule. It skips an outbox that is partitioned or on which you have changed one, adds the constraints as NOT VALID unless the table is empty, and fails if it cannot lock the others within 200 ms.';

CREATE OR REPLACE FUNCTION outbox_grants(outbox regclass, OUT kind text, OUT name text, OUT grantee oid) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH own AS (SELECT relnamespace AS schema, relname AS name, relowner AS owner FROM pg_class WHERE oid = outbox),
  home AS (SELECT relnamespace AS schema, relowner AS owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass)
  SELECT 'TABLE', class.oid::regclass::text, privilege.grantee
  FROM own, home, pg_class AS class,
  LATERAL (SELECT class.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = class.oid AND NOT attisdropped) AS granted (acl),
  aclexplode(granted.acl) AS privilege
  WHERE privilege.grantee <> class.relowner AND class.relowner IN (own.owner, home.owner)
    AND (class.oid = outbox OR class.oid = to_regclass(pg_get_serial_sequence(outbox::text, 'position'))
         OR class.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox)
         OR class.relnamespace = own.schema AND class.relname = own.name || '_parked'
            AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'event_id')
         OR class.relnamespace = home.schema AND class.relname = ANY (outbox_home.outbox_object_names()))
  UNION
  SELECT 'ROUTINE', routine.oid::regprocedure::text, privilege.grantee
  FROM own, home, pg_proc AS routine, aclexplode(coalesce(routine.proacl, acldefault('f', routine.proowner))) AS privilege
  WHERE privilege.grantee <> routine.proowner AND routine.proowner IN (own.owner, home.owner)
    AND CASE WHEN starts_with(routine.prosrc, '-- Made by outbox_create')
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit)(?:_bytes|_tombstone)?(?:_to)?$')
      ELSE routine.pronamespace = home.schema AND routine.proname = ANY (outbox_home.outbox_object_names()) END
    AND routine.proname <> 'outbox_check_event' -- whoever changes a row calls it
    -- The owner of a partitioned adopted table needs its trigger function to create partitions.
    AND NOT (starts_with(routine.proname, 'outbox_forward_')
             AND privilege.grantee IN (SELECT relowner FROM pg_class JOIN outbox_home.outbox_adoptions ON source_table = pg_class.oid))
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
    (SELECT coalesce(string_agg(format('WHEN (%s) IS FALSE THEN %L', condition, name),
                                E'\n        ' ORDER BY name), 'WHEN false THEN ''''')
     FROM outbox_home.outbox_rules(outbox)),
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

CREATE OR REPLACE FUNCTION outbox_template_emit_refusal(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'RAISE EXCEPTION USING ERRCODE = ''feature_not_supported'', MESSAGE = %L, HINT = %L;',
    format('%s can''t emit: constraint %I uses columns that no event has.', outbox, min(conname)),
    'Write rows instead, or drop the constraint and call outbox_create again.')
  FROM pg_constraint
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules' AND (EXISTS (
    SELECT FROM unnest(conkey) AS used (attnum)
    LEFT JOIN pg_attribute AS known ON attrelid = outbox AND known.attnum = used.attnum AND attname IN (
      'id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'created_at', 'published_at', 'position')
    WHERE attname IS NULL)
    OR conname IN (SELECT name FROM outbox_home.outbox_rules(outbox) WHERE condition = 'true')) -- a merged one that was renamed
  HAVING count(*) > 0
$function$;

CREATE OR REPLACE FUNCTION outbox_template_topics(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  IF strpos(headers::text, '__connect.outbox.topic') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (%1$s) OR topic COLLATE "C" !~ '^[a-zA-Z0-9._-]+$' OR length(topic) > 249 THEN
        RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
          MESSAGE = concat(%2$L, ' does not accept topic "', left(topic, 250), '", because its relay does not list it.'),
          HINT = 'Add it to the relay''s explicit.topics, for example with outboxctl install --explicit-topics.';
      END IF;%3$s
      headers[i] := (members - '__connect.outbox.topic')::text;
    END LOOP;
  END; END IF;
$template$,
    outbox_home.outbox_topic_condition(outbox), outbox,
    -- The default constraint would allow this row the size of Base64.
    (SELECT $size$
      IF octet_length(payloads[i]) > 900300 AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;$size$
     FROM outbox_home.outbox_rules(outbox) WHERE condition ~ 'THEN 1200002\s+ELSE 900000\s' LIMIT 1))
$function$;

CREATE OR REPLACE FUNCTION outbox_mark_rows(batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox', slot name DEFAULT 'outbox', publication name DEFAULT 'outbox', shards integer DEFAULT 1)
RETURNS integer
LANGUAGE plpgsql
SET enable_seqscan = off
SET search_path = pg_catalog, outbox_home, pg_temp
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

$definitions$, 'outbox_home', pg_catalog.quote_ident(current_schema()));
END
$block$;

SELECT outbox_secure_objects(ARRAY['outbox_check_event', 'outbox_rules', 'outbox_merge_constraints']::text[]);
GRANT EXECUTE ON FUNCTION outbox_check_event TO PUBLIC;

DO $block$
BEGIN
  FOR attempt IN 1 .. 5 LOOP
    BEGIN
      PERFORM outbox_merge_constraints();
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      PERFORM pg_catalog.pg_sleep(0.5);
    END;
  END LOOP;
  RAISE WARNING 'The outboxes keep their separate constraints, which cost more CPU time, because another transaction has kept one locked.'
    USING HINT = 'Run SELECT outbox_merge_constraints() when no long transaction, such as pg_dump, uses them.';
END
$block$;
