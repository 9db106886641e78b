-- Lets the CDC relay read the tables whenever its slot does not deliver. It adds four triggers to each outbox, which note the
-- rows that somebody else deletes or marks before the relay has sent them.
--
-- Run it in one transaction, in the schema of V1. Each attempt to lock an outbox pauses writers for at most 200 ms.

ALTER TABLE outbox_slots ADD COLUMN obstacle text, ADD COLUMN published_files oid[], ADD COLUMN file_lost_at pg_lsn;
ALTER TABLE outbox_baselines ADD COLUMN order_basis text, ADD COLUMN doubted_until bigint;

CREATE TABLE outbox_removed (
  outbox_table regclass NOT NULL,
  position     bigint   NOT NULL,
  id           uuid     NOT NULL,
  lsn          pg_lsn   NOT NULL,
  PRIMARY KEY (outbox_table, position, id)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE outbox_removed IS 'Private: the events that exist only in the WAL, because somebody other than the relay has deleted or marked their rows.';

COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, relay_unknown, polled_with_slot, slot_dropped, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_undecodable, slot_stalled, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, rows_unsettled, held_stranded, topic_held, topic_denied, topic_missing, topic_unavailable, sequence_cached, sequence_restarted, order_trigger_off and order_move_failed.';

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
  IF outbox_home.outbox_installed_version() <> 40 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 40 of the outbox.',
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
-- 3. Create the triggers that publish a row again when its published_at is set to NULL, keep the order, and note removed rows.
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
  PERFORM outbox_home.outbox_create_removal_triggers(entry.outbox_table);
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
-- The function first deletes the registry entries of dropped tables, together with their baselines and their rows in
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
  baselines AS (DELETE FROM outbox_home.outbox_baselines WHERE outbox_table IN (SELECT outbox_table FROM dropped)),
  removed AS (DELETE FROM outbox_home.outbox_removed WHERE outbox_table IN (SELECT outbox_table FROM dropped)),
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
-- Lets the tables supply all rows of a slot's outboxes although the slot stays where it is, or ends that. The baselines stay
-- valid meanwhile, so the slot later passes over what the tables have supplied, and no gap is reported.
CREATE FUNCTION outbox_cdc_bypass(slot text, is_on boolean) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_baselines
  SET baseline = CASE WHEN is_on THEN 9223372036854775807 ELSE outbox_home.outbox_highest_position(outbox_table) END,
      taken_at = clock_timestamp(), taken_by = pg_current_xact_id()
  WHERE slot_name = slot AND is_on <> (baseline = 9223372036854775807)
    AND outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
$function$;

COMMENT ON FUNCTION outbox_cdc_bypass(text, boolean) IS 'Private: makes the CDC relay read the tables instead of its slot, or return to the slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records why the CDC relay gets no events from its slot, for outbox_status. NULL says that the slot delivers again.
CREATE FUNCTION outbox_cdc_obstacle(slot text, reason text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET obstacle = left(reason, 500) WHERE slot_name = slot AND obstacle IS DISTINCT FROM left(reason, 500)
$function$;

COMMENT ON FUNCTION outbox_cdc_obstacle(text, text) IS 'Private: records why the stream of a slot does not deliver.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether so many rows wait for a slot that reading them from the table is worth a switch. It examines only the
-- newest positions, and those only if an older one of them is pending, so a call without a backlog is cheap.
CREATE FUNCTION outbox_cdc_has_backlog(slot text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  min_rows CONSTANT integer := 20000;
  served record;
  has_backlog boolean;
BEGIN
  FOR served IN SELECT * FROM outbox_home.outbox_served_by(slot) LOOP
    EXECUTE format(
      $query$SELECT CASE WHEN (
         SELECT position FROM %1$s WHERE published_at IS NULL AND position > $1 - 4 * $2 AND position <= $1 - $2 ORDER BY position DESC LIMIT 1) IS NOT NULL
       THEN (SELECT count(*) >= $2 / $3 FROM (
         SELECT FROM %1$s AS event WHERE published_at IS NULL AND position > $1 - 4 * $2 AND %2$s AND %3$s LIMIT $2) AS waiting) END$query$,
      served.outbox, coalesce(served.row_filter, 'true'), outbox_home.outbox_waiting_condition(served.outbox))
    INTO has_backlog USING outbox_home.outbox_last_position(served.outbox), min_rows, (outbox_home.outbox_entry(served.outbox)).shards;
    IF has_backlog THEN
      RETURN true;
    END IF;
  END LOOP;
  RETURN false;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_has_backlog(text) IS 'Private: whether the CDC relay should read its tables because of a backlog.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether every event in a slot's WAL has, or had until its delivery, a row in one of the slot's outboxes. Only then
-- may the relay advance the slot without reading it. The caller checks that the publication has no other outbox. The proof:
--
-- 1. outbox_removed is complete, and has no entry since the slot's restart_lsn.
-- 2. No published table or partition has been dropped, detached or truncated since the slot's position.
CREATE FUNCTION outbox_cdc_may_advance(slot text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_note_published_files(slot);
  RETURN EXISTS (
    SELECT FROM pg_replication_slots AS s JOIN outbox_home.outbox_slots AS known ON known.slot_name = s.slot_name
    WHERE s.slot_name = slot AND s.restart_lsn IS NOT NULL AND (s.confirmed_flush_lsn < known.file_lost_at) IS NOT TRUE
      AND NOT EXISTS (
        SELECT FROM outbox_home.outbox_served_by(slot) AS served
        WHERE NOT outbox_home.outbox_lists_removed(slot, served.outbox)
           OR EXISTS (SELECT FROM outbox_home.outbox_removed WHERE outbox_table = served.outbox AND lsn >= s.restart_lsn)));
END
$function$;

COMMENT ON FUNCTION outbox_cdc_may_advance(text) IS 'Private: whether a slot has no event that exists only in the WAL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records the data files of a slot's published tables, and the end of the WAL whenever one of them has disappeared.
CREATE FUNCTION outbox_note_published_files(slot text) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots AS known
  SET published_files = present.files,
      file_lost_at = CASE WHEN NOT known.published_files <@ present.files THEN outbox_home.outbox_wal_end() ELSE known.file_lost_at END
  FROM (
    SELECT ARRAY(
      SELECT relfilenode FROM outbox_home.outbox_slots JOIN pg_publication AS p ON pubname = relay_publication
      JOIN pg_publication_rel ON prpubid = p.oid LEFT JOIN pg_inherits ON inhparent = prrelid
      JOIN pg_class AS class ON class.oid = coalesce(inhrelid, prrelid)
      WHERE slot_name = slot AND relname <> 'outbox_heartbeat' ORDER BY 1)) AS present (files)
  WHERE known.slot_name = slot AND known.published_files IS DISTINCT FROM present.files
$function$;

COMMENT ON FUNCTION outbox_note_published_files(text) IS 'Private: part of outbox_cdc_may_advance.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether the tables can take the place of a slot that is still readable. The waiting rows must have the order of
-- commits, and outbox_removed must list every row that does not stay.
CREATE FUNCTION outbox_cdc_may_bypass(slot text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    IF outbox_home.outbox_check_doubt(slot, outbox)
       OR (outbox_home.outbox_order_problem(outbox)).code <> 'order_move_failed'
       OR EXISTS (SELECT FROM outbox_home.outbox_shards JOIN outbox_home.outbox_slots USING (slot_name) WHERE outbox_table = outbox AND NOT knows_moves)
       OR NOT outbox_home.outbox_lists_removed(slot, outbox)
    THEN
      RETURN false;
    END IF;
  END LOOP;
  RETURN true;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_may_bypass(text) IS 'Private: whether the tables of a slot have all its events, in the order of commits.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether rows wait for a slot that were written while the table's order may have been wrong. Whenever the basis of
-- the order has changed, all rows so far are in doubt, until none of them waits any more. The relay calls this function with
-- each heartbeat, so a doubt has normally ended long before the answer is needed.
CREATE FUNCTION outbox_check_doubt(slot text, outbox regclass) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  basis CONSTANT text := outbox_home.outbox_order_basis(outbox);
  stored outbox_home.outbox_baselines;
  is_in_doubt boolean;
BEGIN
  UPDATE outbox_home.outbox_baselines SET order_basis = basis, doubted_until = outbox_home.outbox_highest_position(outbox)
  WHERE slot_name = slot AND outbox_table = outbox AND order_basis IS DISTINCT FROM basis;
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox AND doubted_until IS NOT NULL;
  IF NOT FOUND THEN
    RETURN false;
  END IF;
  EXECUTE format(
    'SELECT (SELECT position FROM %s AS event WHERE published_at IS NULL AND position > $1 AND position <= $2 AND %s AND %s ORDER BY position LIMIT 1) IS NOT NULL',
    outbox, outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox))
  INTO is_in_doubt USING stored.baseline, stored.doubted_until;
  UPDATE outbox_home.outbox_baselines SET doubted_until = NULL WHERE slot_name = slot AND outbox_table = outbox AND NOT is_in_doubt;
  RETURN is_in_doubt;
END
$function$;

COMMENT ON FUNCTION outbox_check_doubt(text, regclass) IS 'Private: whether waiting rows may lack the order of commits.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a value that changes when an outbox's sequence is altered, the trigger outbox_order is turned off or on, a move fails,
-- or a connector that knows moves takes the place of one that does not.
CREATE FUNCTION outbox_order_basis(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ',
    pg_relation_filenode(pg_get_serial_sequence(outbox::text, 'position')::regclass),
    (SELECT xmin::text FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_order'),
    (SELECT extract(epoch FROM max(failed_at)) FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox),
    EXISTS (SELECT FROM outbox_home.outbox_shards JOIN outbox_home.outbox_slots USING (slot_name) WHERE outbox_table = outbox AND NOT knows_moves))
$function$;

COMMENT ON FUNCTION outbox_order_basis(regclass) IS 'Private: part of outbox_check_doubt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists a row in outbox_removed, or all pending rows before a TRUNCATE. The triggers of outbox_create_removal_triggers call
-- it. Nothing is listed for an outbox without a slot, or while a polling relay also marks its rows. Nor does a
-- subscription list anything, because it may also receive the publisher's entries.
--
-- From time to time, the function deletes the entries that no slot can deliver any more. It does so itself, because the slot
-- may have another reader than our connector. Above READ COMMITTED, that could fail the caller's transaction.
CREATE FUNCTION outbox_note_removed() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass);
  removed record;
BEGIN
  IF NOT EXISTS (
    SELECT FROM outbox_home.outbox_registry AS entry
    WHERE outbox_table = outbox AND relay IN ('cdc', 'unknown')
      AND EXISTS (SELECT FROM pg_get_replication_slots() AS s WHERE starts_with(s.slot_name, entry.slot_name)
                  AND datoid = (SELECT oid FROM pg_database WHERE datname = current_database())))
     OR current_setting('session_replication_role') = 'replica' AND EXISTS (SELECT FROM pg_stat_subscription WHERE pid = pg_backend_pid())
  THEN
    RETURN NULL;
  ELSIF TG_OP = 'TRUNCATE' THEN
    EXECUTE format(
      'INSERT INTO %s SELECT $1, coalesce(first_position, position), id, $2 FROM %s WHERE published_at IS NULL ON CONFLICT DO NOTHING',
      $name$outbox_home.outbox_removed$name$, outbox)
    USING outbox, outbox_home.outbox_wal_end();
    RETURN NULL;
  ELSIF TG_OP = 'INSERT' THEN
    removed := NEW;
  ELSE
    removed := OLD;
  END IF;
  INSERT INTO outbox_home.outbox_removed
  VALUES (outbox, coalesce(removed.first_position, removed.position), removed.id, outbox_home.outbox_wal_end()) ON CONFLICT DO NOTHING;
  IF random() < 0.001 AND current_setting('transaction_isolation') = 'read committed' THEN
    DELETE FROM outbox_home.outbox_removed WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM outbox_home.outbox_removed
      WHERE ctid = ANY (ARRAY(SELECT ctid FROM outbox_home.outbox_removed WHERE outbox_table = outbox ORDER BY position LIMIT 4000))
        AND lsn < ALL (
          SELECT restart_lsn FROM outbox_home.outbox_shards AS shard JOIN pg_replication_slots AS s ON s.slot_name = shard.slot_name
          WHERE outbox_table = outbox AND restart_lsn IS NOT NULL)
      FOR UPDATE SKIP LOCKED));
  END IF;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_note_removed() IS 'Private: lists the rows that somebody else removes before the CDC relay has settled them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates the triggers that call outbox_note_removed, unless they exist, and makes them fire in every session. The relays
-- turn the setting outbox.marking on while they settle rows. The function locks the table as outbox_create_replay_trigger does.
CREATE FUNCTION outbox_create_removal_triggers(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  is_pending CONSTANT text := $sql$OLD.published_at IS NULL AND current_setting('outbox.marking', true) IS DISTINCT FROM 'on'$sql$;
  lacking record;
BEGIN
  FOR lacking IN
    SELECT wanted.*, tgenabled FROM (VALUES
      ('outbox_removed_by_delete', 'AFTER DELETE', format('ROW WHEN (%s)', is_pending)),
      ('outbox_removed_by_insert', 'AFTER INSERT', 'ROW WHEN (NEW.published_at IS NOT NULL)'),
      ('outbox_removed_by_truncate', 'BEFORE TRUNCATE', 'STATEMENT'),
      ('outbox_removed_by_update', 'AFTER UPDATE OF published_at', format('ROW WHEN (%s AND NEW.published_at IS NOT NULL)', is_pending))
    ) AS wanted (name, event, scope)
    LEFT JOIN pg_trigger ON tgrelid = outbox AND tgname = name WHERE tgenabled IS DISTINCT FROM 'A' ORDER BY name
  LOOP
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    IF lacking.tgenabled IS NULL THEN
      EXECUTE format('CREATE TRIGGER %I %s ON %s FOR EACH %s EXECUTE FUNCTION %s()',
        lacking.name, lacking.event, outbox, lacking.scope, $name$outbox_home.outbox_note_removed$name$);
    END IF;
    EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER %I', outbox, lacking.name);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_removal_triggers(regclass) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether outbox_removed lists every removed row whose change is still in a slot. The triggers must have been on since
-- before the slot's oldest transaction, whose ID is at least its catalog_xmin. An ID that is old enough to wrap around can
-- only make the answer false.
CREATE FUNCTION outbox_lists_removed(slot text, outbox regclass) RETURNS boolean
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT (outbox_home.outbox_entry(outbox)).relay = 'cdc' AND bool_and(tgenabled = 'A')
     AND count(*) FILTER (WHERE tgrelid = outbox AND age(pg_trigger.xmin) > age(s.catalog_xmin)) = 4
  FROM pg_trigger, pg_replication_slots AS s
  WHERE s.slot_name = slot AND starts_with(tgname, 'outbox_removed_by_')
    AND tgrelid IN (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox))
$function$;

COMMENT ON FUNCTION outbox_lists_removed(text, regclass) IS 'Private: whether outbox_removed is complete for a slot.';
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
      THEN format('The delivered rows of %s cannot be deleted or marked, because it does not belong to %I. Run admin/1_roles.sql for it.', outbox_table, current_user)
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
--    deliver the outbox's rows. An outbox was never given a slot if it has no registered relay, its slot name is still the
--    default "outbox", and no slot of that name exists or is recorded in outbox_slots.
-- 2. It records a possible gap if the server has been promoted, restored or upgraded since the previous call, because each
--    of those can undo commits. It then stores the connector's publication and the server's identity in outbox_slots,
--    and whether the connector recognizes moved rows, which it declares in the setting outbox.knows_moves.
-- 3. It records each outbox's kind of relay, and the payloads that the connector supports.
-- 4. It records the files of the published tables, and moves the bookmarks of repeated scans forward.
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
  IF NOT declares_moves THEN -- An older connector would never return to the slot.
    PERFORM outbox_home.outbox_cdc_bypass(slot, false), outbox_home.outbox_cdc_obstacle(slot, NULL::text);
  END IF;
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
  PERFORM outbox_home.outbox_note_published_files(slot);
  PERFORM outbox_home.outbox_advance_bookmarks(slot);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_register(text, text, boolean) IS
  'Private: registers OutboxCdcSource for the outboxes of its slot, and notices a promotion or restore of the server.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns why the slot of one shard would not deliver a row that is inserted now, or NULL if it would deliver the row. The
-- function turns the code from outbox_slot_check into a message, for callers such as outbox_relay_obstacle and
-- outbox_cdc_check. "filter" is the row filter that the shard's publication must have, or NULL for an outbox without
-- shards.
CREATE OR REPLACE FUNCTION outbox_shard_obstacle(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(CASE outbox_home.outbox_slot_check(outbox, slot, publication, filter)
    WHEN 'slot_dropped' THEN 'slot "%1$s" has been dropped for good'
    WHEN 'slot_missing' THEN 'slot "%1$s" does not exist in database %4$I'
    WHEN 'slot_temporary' THEN 'slot "%1$s" is temporary'
    WHEN 'slot_plugin' THEN 'slot "%1$s" does not use the plugin pgoutput'
    WHEN 'slot_invalidated' THEN 'slot "%1$s" is lost: PostgreSQL has invalidated it'
    WHEN 'slot_incomplete' THEN 'slot "%1$s" is still being created'
    WHEN 'slot_undecodable' THEN 'slot "%1$s" is undecodable: a file of its WAL is missing, or it holds changes that were written while publication "%2$s" did not exist'
    WHEN 'publication_missing' THEN 'publication "%2$s" does not exist in database %4$I'
    WHEN 'publication_filter' THEN 'publication "%2$s" does not publish exactly the inserts of %3$s with %5$s'
    WHEN 'publication_incomplete' THEN 'publication "%2$s" does not publish all inserts of %3$s with all event columns, position and transient'
    WHEN 'publication_unread' THEN 'the connector reads slot "%1$s" with a publication other than "%2$s"'
    WHEN 'publication_name' THEN 'Debezium cannot read publication "%2$s", whose name has capitals, whitespace, commas, quotes or backslashes'
  END, slot, publication, outbox, current_database(), filter)
$function$;

COMMENT ON FUNCTION outbox_shard_obstacle(regclass, text, text, text) IS 'Part of outbox_relay_obstacle.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_cdc_wal_end() RETURNS pg_lsn
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_wal_end()
$function$;

COMMENT ON FUNCTION outbox_cdc_wal_end() IS 'Private: outbox_wal_end for OutboxCdcSource.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Finds a standby that has not received the WAL up to "lsn", and returns the name of its physical slot. Returns NULL if
-- there is no such standby.
--
-- The CDC relay calls this function before it sends rows from a table, and after it has stored held events. It continues
-- only when the standbys have received those rows. Otherwise, a standby's synchronized copy of the slot could move past
-- events that the standby does not have, or Kafka could get an event that a failover undoes.
--
-- The function therefore considers only the standbys that may keep a synchronized copy of the logical slot. It recognizes
-- such a standby by either of these signs:
--
-- - The standby's physical slot is active and has a catalog_xmin. A standby reports a catalog_xmin only if it has logical
--   slots.
-- - The standby's physical slot is listed in pg_failover_slots.standby_slot_names or, unless "slot" exists without the
--   failover flag, in synchronized_standby_slots. The connector creates a missing slot with that flag. A listed slot counts
--   even if it is inactive or missing, because PostgreSQL itself also waits for such a slot.
CREATE OR REPLACE FUNCTION outbox_cdc_standby_behind(slot text, lsn pg_lsn) RETURNS name
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A standby reports a catalog_xmin only if it has logical slots. The server itself waits for a listed one that is inactive or missing.
  SELECT min(coalesce(standby.slot_name::text, listed.name))::name
  FROM (SELECT * FROM pg_replication_slots WHERE slot_type = 'physical') AS standby
  FULL JOIN regexp_split_to_table(lower(concat_ws(',',
    current_setting('pg_failover_slots.standby_slot_names', true),
    (SELECT current_setting('synchronized_standby_slots', true) WHERE NOT EXISTS (
       SELECT FROM pg_replication_slots AS own WHERE own.slot_name = slot::name AND to_jsonb(own) @> '{"failover": false}')))), '[^a-z0-9_]+') AS listed (name)
    ON listed.name = standby.slot_name::text
  WHERE (restart_lsn >= lsn) IS NOT TRUE AND (active AND catalog_xmin IS NOT NULL OR listed.name <> '')
$function$;

COMMENT ON FUNCTION outbox_cdc_standby_behind(text, pg_lsn) IS
  'Private: the physical slot of a standby that may synchronize this slot and has not received an LSN, or NULL.';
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
    ('table', 'outbox_baselines', 'slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, taken_at, taken_by, order_basis, doubted_until'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_baselines', 'text, text, boolean'),
    ('function', 'outbox_cdc_bypass', 'text, boolean'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_discards_of', 'text, uuid[]'),
    ('function', 'outbox_cdc_excluded', 'text, regclass, bigint, bigint, integer'),
    ('function', 'outbox_cdc_failed_events', 'text'),
    ('function', 'outbox_cdc_has_backlog', 'text'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_begin', 'text, uuid'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_outcomes', 'text, bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_page', 'text, bigint, integer, bigint'),
    ('function', 'outbox_cdc_hold', 'text, uuid, jsonb'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_may_advance', 'text'),
    ('function', 'outbox_cdc_may_bypass', 'text'),
    ('function', 'outbox_cdc_obstacle', 'text, text'),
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
    ('function', 'outbox_cdc_wal_end', ''),
    ('function', 'outbox_cdc_writers', 'text, regclass'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_doubt', 'text, regclass'),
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
    ('function', 'outbox_create_removal_triggers', 'regclass'),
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
    ('function', 'outbox_lists_removed', 'text, regclass'),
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
    ('function', 'outbox_note_published_files', 'text'),
    ('function', 'outbox_note_removed', ''),
    ('function', 'outbox_note_spill_check', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_open_writers', 'regclass'),
    ('function', 'outbox_order_basis', 'regclass'),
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
    ('table', 'outbox_removed', 'outbox_table, position, id, lsn'),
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
    ('table', 'outbox_slots', 'slot_name, undecodable_at, relay_publication, relay_cluster, is_dropped, dropped_lsn, dropped_at, spill_checked_at, knows_moves, obstacle, published_files, file_lost_at'),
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
  SELECT 41 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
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
    RAISE WARNING 'The events in %.% may not have the order of commits. [Hint: do not make a transaction read-only after it has appended an event]', TG_TABLE_SCHEMA, TG_TABLE_NAME;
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
-- Returns the baseline of each outbox that a slot serves, and stores a new one where the stored one no longer applies. The
-- comment of the table outbox_baselines explains the values. A caller that does not stream the slot, or that has found a
-- row which the slot has missed, passes false for trusts_slot. All baselines then become NULL.
--
-- The result is one row of NULLs if the connector's publication is not the registered one, or if an adoption has yet to
-- read the slot. The relay then reads no table and repairs no slot, also in other installations.
--
-- The function takes an advisory lock that lasts until the caller disconnects, so that only one relay reads the tables.
CREATE OR REPLACE FUNCTION outbox_cdc_baselines(slot text, publication text, trusts_slot boolean)
RETURNS TABLE (schema_name text, table_name text, last_from_table bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  served record;
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS own WHERE own.publication <> outbox_cdc_baselines.publication)
     OR NOT trusts_slot AND outbox_home.outbox_takeover_problem(slot, publication) IS NOT NULL THEN
    RETURN NEXT;
    RETURN;
  END IF;
  FOR served IN SELECT * FROM outbox_home.outbox_served_by(slot) LOOP
    IF NOT pg_try_advisory_lock(hashtextextended('org.outboxconnect.cdc.' || slot, 0)) THEN
      RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another task reads the outboxes of slot "%s".', slot);
    END IF;
    PERFORM outbox_home.outbox_renew_baseline(slot, publication, served.outbox, served.row_filter, trusts_slot);
    PERFORM outbox_home.outbox_check_doubt(slot, served.outbox);
    RETURN QUERY
    SELECT served.schema_name::text, served.table_name::text, baseline FROM outbox_home.outbox_baselines
    WHERE slot_name = slot AND outbox_table = served.outbox;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_baselines(text, text, boolean) IS
  'Private: makes the caller the only reader of a slot''s outboxes, and returns their baselines.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stores a new baseline for an outbox, unless the stored one still applies.
--
-- The order of the steps matters. The function first reads the publication's entry and the slot's position, then checks
-- that both work, and only then reads the highest position. Every later row is therefore written while the slot carries it.
-- If the slot or the publication changes in between, the stored values are outdated, and the next call replaces them.
--
-- An open transaction can have written a row that the slot lacks, and can still move it beyond the highest position. The
-- table then supplies all rows, until the connector has seen those transactions end.
--
-- A baseline is replaced because the slot may have missed changes. That loses an event only if its row did not stay, so
-- the function records a possible gap if a role can delete the rows that it inserts.
CREATE OR REPLACE FUNCTION outbox_renew_baseline(slot text, publication text, outbox regclass, filter text, trusts_slot boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  published_by CONSTANT text := outbox_home.outbox_publication_entry(outbox, publication);
  confirmed CONSTANT pg_lsn := (
    SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database());
  is_usable CONSTANT boolean :=
    trusts_slot AND confirmed IS NOT NULL AND outbox_home.outbox_slot_check(outbox, slot, publication, filter) IS NULL;
  stored outbox_home.outbox_baselines;
  has_open_writers boolean;
  highest bigint;
BEGIN
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  IF FOUND AND (CASE WHEN is_usable
    THEN stored.baseline IS NOT NULL AND stored.confirmed_lsn >= confirmed
         AND (stored.system_identifier, stored.publication_entry) = (this_system, published_by)
    ELSE stored.baseline IS NULL END)
  THEN
    RETURN;
  END IF;
  IF stored.baseline IS NOT NULL THEN
    UPDATE outbox_home.outbox_registry
    SET possible_gap_at = clock_timestamp(), possible_gap = format(
      'slot "%s" may have missed changes, which loses the events that were written with INSERT and DELETE, as these roles can: %s', slot, writers)
    FROM outbox_home.outbox_direct_writers(outbox) AS writers WHERE outbox_table = outbox AND writers IS NOT NULL;
  END IF;
  IF is_usable THEN
    has_open_writers := EXISTS (SELECT FROM outbox_home.outbox_open_writers(outbox));
    highest := outbox_home.outbox_highest_position(outbox);
    IF has_open_writers AND EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND knows_moves) THEN
      highest := 9223372036854775807;
    END IF;
  END IF;
  DELETE FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  INSERT INTO outbox_home.outbox_baselines (slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, order_basis)
  VALUES (slot, outbox, highest, this_system, published_by, confirmed, outbox_home.outbox_order_basis(outbox));
END
$function$;

COMMENT ON FUNCTION outbox_renew_baseline(text, text, regclass, text, boolean) IS 'Private: part of outbox_cdc_baselines.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns those of an outbox's next pending rows that the relay of a slot must not read from the table. Such a row belongs to
-- another shard, is held or acknowledged, or comes through the slot. The range and the limit are those of outbox_cdc_waiting.
--
-- The relay calls this function in the statement that reads the rows. It is STABLE, so it has that statement's snapshot. In
-- the usual case, no row can be excluded, and it reads none.
CREATE FUNCTION outbox_cdc_excluded(slot text, outbox regclass, after_position bigint, until_position bigint, max_rows integer)
RETURNS TABLE (row_position bigint, row_id uuid)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  of_shard CONSTANT text := outbox_home.outbox_served_filter(slot, outbox);
  from_table CONSTANT text := outbox_home.outbox_table_condition(slot, outbox);
BEGIN
  IF of_shard = 'true' AND from_table = 'true' AND pg_relation_size($name$outbox_home.outbox_held$name$) = 0
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox) THEN
    RETURN;
  END IF;
  RETURN QUERY EXECUTE format(
    $query$SELECT position, id FROM (
       SELECT position, first_position, id, aggregate_id, created_at, published_at, xmin FROM %s
       WHERE published_at IS NULL AND position > $1 AND position <= $2 ORDER BY position FETCH FIRST ($3) ROWS WITH TIES) AS event
     WHERE NOT (%s AND %s AND %s)$query$,
    outbox, of_shard, from_table, outbox_home.outbox_waiting_condition(outbox))
  USING after_position, until_position, max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_excluded(text, regclass, bigint, bigint, integer) IS
  'Private: the next pending rows of an outbox that the relay of a slot must not read from the table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows whose events Kafka has acknowledged. "table_name" is the outbox as schema.table, and the three arrays
-- are parallel. The function does nothing unless the slot is the registered one.
--
-- The slot can deliver a transaction before other sessions see it, for example while its commit waits for a synchronous
-- standby. Its rows cannot be found yet, so they are recorded in outbox_unsettled, together with the transaction's ID. The
-- slot delivers only the lower 32 bits of that ID. The snapshot is taken before the rows are looked up, so a transaction
-- that is visible in it is also visible to the lookup.
CREATE OR REPLACE FUNCTION outbox_cdc_settle(slot text, table_name text, positions bigint[], ids uuid[], transaction_ids bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  snapshot CONSTANT pg_snapshot := pg_current_snapshot();
  invisible CONSTANT bigint[] := ARRAY(
    SELECT given FROM (SELECT DISTINCT unnest(array_remove(transaction_ids, 0::bigint))) AS streamed (given)
    WHERE (given - pg_snapshot_xmax(snapshot)::text::bigint) & 4294967295 < 2147483648
       OR given IN (SELECT running::text::bigint & 4294967295 FROM pg_snapshot_xip(snapshot) AS running));
  outbox regclass;
BEGIN
  FOR outbox IN
    SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served
    WHERE served.schema_name || '.' || served.table_name = outbox_cdc_settle.table_name
  LOOP
    IF cardinality(invisible) > 0 THEN
      INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, transaction_id, reason)
      SELECT outbox, given.*, 'their transaction has not finished its commit'
      FROM unnest(positions, ids, transaction_ids) AS given (position, id, transaction_id) WHERE given.transaction_id = ANY (invisible)
      ON CONFLICT DO NOTHING;
    END IF;
    PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle(text, text, bigint[], uuid[], bigint[]) IS
  'Private: deletes or marks the rows whose events Kafka has acknowledged, if the slot is the registered one.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the state of each given row, in the order of the two parallel arrays. A row that the relay still has to send is
-- "in_table" or "in_slot", depending on which of the two supplies it. A row that the slot supplies is "held_from_slot"
-- while its event is held. A row in outbox_removed is "removed". Any other row is "done" if it is published, held or
-- acknowledged, and "gone" if the table does not have it.
CREATE OR REPLACE FUNCTION outbox_cdc_states(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS SETOF text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  RETURN QUERY EXECUTE format(
    $query$SELECT coalesce((
       SELECT CASE WHEN %1$s THEN (CASE WHEN %2$s THEN 'in_table' ELSE 'in_slot' END) WHEN NOT %2$s AND %3$s THEN 'held_from_slot'
                   WHEN event.published_at IS NOT NULL AND %5$s THEN 'removed' ELSE 'done' END
       FROM %4$s AS event
       WHERE event.id = given.id AND (given.position IN (event.position, event.first_position)) IS TRUE LIMIT 1),
       CASE WHEN %5$s THEN 'removed' ELSE 'gone' END)
     FROM unnest($1, $2) WITH ORDINALITY AS given (position, id, number) ORDER BY number$query$,
    outbox_home.outbox_waiting_condition(outbox), outbox_home.outbox_table_condition(slot, outbox), outbox_home.outbox_held_condition(outbox), outbox,
    format('EXISTS (SELECT FROM %s AS listed WHERE (listed.outbox_table, listed.position, listed.id) = ($3, given.position, given.id) OFFSET 0)',
           $name$outbox_home.outbox_removed$name$))
  USING positions, ids, outbox;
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
  SELECT CASE WHEN state IN ('in_table', 'in_slot') THEN 'waiting' WHEN state IN ('gone', 'removed') THEN 'gone' ELSE 'done' END
  FROM outbox_home.outbox_cdc_states(slot, outbox, positions, ids) AS state
$function$;

COMMENT ON FUNCTION outbox_cdc_row_states(text, regclass, bigint[], uuid[]) IS 'Private: outbox_cdc_states for a connector of 0.9.0.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Examines the next pending rows of an outbox in the order of their positions, and returns those that wait for the relay of
-- a slot. The range begins after the position "after_position", and ends with "until_position". The function leaves out the
-- positions in "skipped", whose events the relay has already read.
--
-- The limit max_rows applies to the examined rows, so a call takes about the same time however many events are held.
-- scanned_until is the position up to which the result is complete. first_positions has the position with which the slot
-- names each row, and "aggregates" has the first 100 characters of each row's aggregate ID.
CREATE OR REPLACE FUNCTION outbox_cdc_waiting(
  slot text, outbox regclass, after_position bigint, until_position bigint, skipped bigint[], max_rows integer,
  OUT positions bigint[], OUT first_positions bigint[], OUT ids uuid[], OUT aggregates text[], OUT scanned_until bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  is_wanted CONSTANT text := outbox_home.outbox_served_filter(slot, outbox) || ' AND ' || outbox_home.outbox_waiting_condition(outbox);
BEGIN
  -- Two rows can share a position after the sequence was reset, so a page must not end between them.
  EXECUTE format(
    $query$SELECT coalesce(array_agg(position) FILTER (WHERE is_waiting), '{}'), coalesce(array_agg(first) FILTER (WHERE is_waiting), '{}'),
       coalesce(array_agg(id) FILTER (WHERE is_waiting), '{}'), coalesce(array_agg(aggregate) FILTER (WHERE is_waiting), '{}'),
       CASE WHEN count(*) >= $4 THEN max(position) ELSE $2 END
     FROM (
       SELECT position, coalesce(first_position, position) AS first, id, left(aggregate_id, 100) AS aggregate,
              position NOT IN (SELECT unnest($3)) AND %2$s AS is_waiting
       FROM (
         SELECT position, first_position, id, aggregate_id, published_at FROM %1$s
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
-- Lists the outboxes whose rows the connector of a slot may settle and read. Only the registered slot may do that, because
-- a second slot on the same table delivers to another destination. The outbox must also belong to the calling function's
-- owner, because the table's triggers run with that role's privileges. An outbox without a relay is listed if it is in its
-- publication. Otherwise it merely has the default slot name, and may be meant for another relay.
--
-- The relay calls this function several times for each page. PL/pgSQL keeps the plan, which costs more than the query.
CREATE OR REPLACE FUNCTION outbox_served_by(slot text)
RETURNS TABLE (outbox regclass, schema_name name, table_name name, relay text, publication text, row_filter text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan SET jit = off
AS $function$
BEGIN
  RETURN QUERY SELECT outbox_table, nspname, relname, shard.relay, publication_name, shard.row_filter
  FROM outbox_home.outbox_shards AS shard
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE slot_name = slot AND pg_has_role(relowner, 'USAGE')
    AND (shard.relay IN ('cdc', 'switching') OR shard.relay = 'unknown' AND outbox_home.outbox_is_published(outbox_table, publication_name))
  ORDER BY outbox_table;
END
$function$;

COMMENT ON FUNCTION outbox_served_by(text) IS 'Private: the outboxes whose rows the connector of a slot may settle.';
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
      PERFORM set_config('outbox.marking', 'on', true);
      EXECUTE format('DELETE FROM %s AS event WHERE transient AND %s', outbox, is_given) USING positions, ids;
      GET DIAGNOSTICS deleted = ROW_COUNT;
      PERFORM set_config('outbox.marking', '', true);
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
    PERFORM set_config('outbox.marking', 'on', true);
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s WHERE transient AND %s', outbox, is_free) USING positions, ids;
    END IF;
    IF has_retained THEN
      EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s', outbox, is_free) USING positions, ids;
    END IF;
    PERFORM set_config('outbox.marking', '', true);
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
CREATE OR REPLACE FUNCTION outbox_table_condition(slot text, outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET DateStyle = 'ISO'
AS $function$
  SELECT coalesce((
    SELECT format(
      '(event.position <= %s AND NOT (event.created_at > %L::timestamptz AND age(event.xmin) < age(%L::xid)))', baseline, taken_at, taken_by::xid)
    FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox AND baseline < 9223372036854775807), 'true')
$function$;

COMMENT ON FUNCTION outbox_table_condition(text, regclass) IS 'Private: an SQL condition for the rows that the CDC relay reads from the table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replays (publishes again) the outbox rows whose published_at this transaction has set to NULL. outbox_note_unmarked has
-- collected those rows in the table outbox_unmarked. That table has a deferred trigger, which calls this function at
-- commit, once for each collected row. The first call takes all collected rows of the outbox, and the later calls find
-- nothing to do.
--
-- The CDC relay would not notice such a row, so the function inserts a copy of it, and marks the row again.
CREATE OR REPLACE FUNCTION outbox_replay_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := NEW.outbox_table;
  ids uuid[];
  times timestamptz[];
BEGIN
  -- The first call of a transaction takes all rows.
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_unmarked WHERE outbox_table = outbox AND position = NEW.position AND id = NEW.id) THEN
    RETURN NULL;
  END IF;
  EXECUTE format(
    'WITH noted AS (DELETE FROM %s WHERE outbox_table = $1 RETURNING *)
     SELECT array_agg(id ORDER BY position) AS ids, array_agg(created_at ORDER BY position) AS times
     FROM noted, LATERAL (
       SELECT published_at FROM %s WHERE (id, created_at, position) = (noted.id, noted.created_at, noted.position) OFFSET 0) AS event
     WHERE published_at IS NULL', $name$outbox_home.outbox_unmarked$name$, outbox)
  INTO ids, times USING outbox;
  PERFORM outbox_home.outbox_replay_as_copies(outbox, ids, times, jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()));
  PERFORM set_config('outbox.marking', 'on', true);
  -- In a partitioned outbox, another pending row can have the same ID.
  EXECUTE format(
    'UPDATE %s SET published_at = clock_timestamp()
     WHERE id = ANY ($1) AND published_at IS NULL AND ((id, created_at) IN (SELECT * FROM unnest($1, $2))) IS TRUE', outbox)
  USING ids, times;
  PERFORM set_config('outbox.marking', '', true);
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_replay_unmarked() IS 'Private: replays the collected rows at commit.';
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
  SELECT slot_name, known.obstacle, baseline = 9223372036854775807 AS is_bypassed INTO stalled
  FROM outbox_home.outbox_slots AS known JOIN outbox_home.outbox_baselines USING (slot_name)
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
      'Events of %s do not arrive through slot "%s", because %s. %s The slot retains WAL meanwhile. See docs/operations/slot-recovery.md.',
      outbox, stalled.slot_name, stalled.obstacle,
      concat_ws(' ',
        CASE WHEN stalled.is_bypassed THEN 'A running connector sends them from the table, and returns to the slot by itself.' ELSE 'They wait in the table.' END,
        (outbox_home.outbox_order_problem(outbox)).message,
        CASE WHEN NOT stalled.is_bypassed AND outbox_home.outbox_lists_removed(stalled.slot_name, outbox) IS NOT TRUE THEN format(
          'The table can replace the slot only if its triggers outbox_removed_by_* have been ENABLE ALWAYS since before the stall. As the table''s owner, run SELECT %s(%L).',
          $name$outbox_home.outbox_regenerate$name$, outbox) END));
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
-- Fails if one of our new routines would make calls of a user's routine with the same name ambiguous. PostgreSQL lets you
-- create two routines that differ only in optional arguments, but then rejects a call that matches both.
--
-- scripts/migration copies this block into the installation scripts and into each migration that adds objects. It fills in
-- new_names with the names of those objects, and replaces the placeholder "part" with "outbox" or "inbox".
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_cdc_bypass, outbox_cdc_excluded, outbox_cdc_has_backlog, outbox_cdc_may_advance, outbox_cdc_may_bypass, outbox_cdc_obstacle, outbox_cdc_wal_end, outbox_check_doubt, outbox_create_removal_triggers, outbox_lists_removed, outbox_note_published_files, outbox_note_removed, outbox_order_basis, outbox_removed}';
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
  new_names CONSTANT name[] := '{outbox_cdc_bypass, outbox_cdc_excluded, outbox_cdc_has_backlog, outbox_cdc_may_advance, outbox_cdc_may_bypass, outbox_cdc_obstacle, outbox_cdc_wal_end, outbox_check_doubt, outbox_create_removal_triggers, outbox_lists_removed, outbox_note_published_files, outbox_note_removed, outbox_order_basis, outbox_removed}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_bypass", "outbox_cdc_excluded", "outbox_cdc_has_backlog", "outbox_cdc_may_advance", "outbox_cdc_may_bypass", "outbox_cdc_obstacle", "outbox_cdc_wal_end"]}';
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
