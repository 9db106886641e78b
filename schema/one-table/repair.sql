-- Sets up or repairs the publication and the replication slot of a one-table setup, and sends the rows
-- that stayed in the table. See docs/guides/one-table.md#repair-the-setup.
--
-- Services can keep writing. The file changes nothing in a healthy setup, never drops a usable slot, and
-- continues where an interrupted run has stopped. It reads all WAL that the slot retains, to see that the
-- slot works.
--
-- Run it on the primary, as a role that owns the table and the publication and has REPLICATION. It
-- commits its own steps, so it cannot run inside a transaction. These settings change the names:
--
--   outbox.table_name        the default is outbox, on the search path
--   outbox.publication_name  the default is outbox
--   outbox.slot_name         the default is the publication's name
--
--   psql -v ON_ERROR_STOP=1 -c "SET outbox.table_name = 'billing.outbox'" \
--     -c "SET outbox.publication_name = 'billing'" -f repair.sql
--
-- Each pass of the loop is one transaction, which reads the whole state and takes the first step that is
-- due. The order of events rests on one rule: OutboxWriter keeps its rows while the publication does not
-- list the table. So the table leaves the publication before a slot is created, and returns in the
-- transaction that sends the last of those rows.

DO $repair$
DECLARE
  given_table CONSTANT text := nullif(current_setting('outbox.table_name', true), '');
  publication CONSTANT text := coalesce(nullif(current_setting('outbox.publication_name', true), ''), 'outbox');
  slot        CONSTANT text := coalesce(nullif(current_setting('outbox.slot_name', true), ''), publication);
  slot_copy   CONSTANT name := 'outbox_repair_' || pg_backend_pid();
  version     CONSTANT int := current_setting('server_version_num');

  batch_rows  CONSTANT int := 10000;         -- how many rows are sent under one table lock
  scan_rows   CONSTANT int := 1000000;       -- how many rows one scan of the table puts in order
  lock_wait   CONSTANT text := '500ms';      -- how long writers may queue behind a request for that lock
  vacuum_wait CONSTANT text := '5s';         -- exceeds deadlock_timeout, after which autovacuum gives way
  patience    CONSTANT interval := '2 min';  -- how long the repair waits for one thing

  -- In these minor versions, a slot can keep an outdated view of a publication after it has changed.
  has_stale_cache CONSTANT boolean := version < 140018 OR version BETWEEN 150000 AND 150012
    OR version BETWEEN 160000 AND 160008 OR version BETWEEN 170000 AND 170004;

  -- The writer marks a row with one of these times, plus its position in the WAL as microseconds.
  stayed          CONSTANT timestamptz := '3000-01-01 00:00:00+00';
  stayed_retained CONSTANT timestamptz := '4000-01-01 00:00:00+00';
  in_order        CONSTANT text := format(
    'published_at - CASE WHEN published_at < %2$L THEN %1$L::timestamptz ELSE %2$L::timestamptz END', stayed, stayed_retained);

  -- The notes in the publication's comment, one on each line.
  first_note    CONSTANT text := 'Outbox Connect: the first slot is still to come';
  gap_note      CONSTANT text := 'Outbox Connect: possible gap until ';
  start_note    CONSTANT text := 'Outbox Connect: the new slot starts at ';
  progress_note CONSTANT text := 'Outbox Connect: repair in progress ';

  -- The state, which each pass reads again.
  pub          record;
  the_slot     record;
  outbox       record;
  lines        text[];
  is_first     boolean;     -- whether no slot has existed yet
  is_replacing boolean;     -- whether a gap is open, because a lost slot or a faulty entry is being replaced
  taken_out    jsonb;       -- the tables that the repair must add again, each with its column list
  old_notes    jsonb;
  named        regclass;
  is_joining   boolean;     -- whether the named table would join other outboxes in the publication
  outboxes     regclass[];
  listed       regclass[];
  faulty       regclass[];  -- those that are listed, but whose rows the slot may omit
  markable     regclass[];  -- those that have the column published_at
  needs_proof  boolean;

  -- What this run has done.
  is_read      boolean := false;
  read_error   text;            -- why the slot's WAL cannot be read
  is_proven    boolean := false;
  horizon      xid8;
  proof_lsn    pg_lsn;
  finished     regclass[] := '{}';
  queued       uuid[] := '{}';  -- the rows that the last scan has found and no step has sent, oldest first
  queued_in    regclass;
  was_first    boolean := false;
  added        regclass[] := '{}';
  added_by     xid;
  as_added     text[] := '{}';  -- the versions of the publication and of each entry that this run has added
  added_since  xid;
  has_changed  boolean := false;
  waiting_for  text;
  last_wait    text;
  wait_began   timestamptz;

  target       regclass;
  unlogged     regclass;
  extends_gap  boolean;
  new_start    pg_lsn;
  has_room     boolean;
  has_rows     boolean;
  is_last      boolean;
  is_carried   boolean;
  oldest       text;
  ids          uuid[];
  to_delete    uuid[];
  sent         bigint;
  deleted      bigint;
  columns      text;
BEGIN
  IF pg_is_in_recovery() THEN
    RAISE EXCEPTION 'This server is a standby.' USING HINT = 'Run the repair on the primary.';
  ELSIF current_setting('wal_level') = 'minimal' OR current_setting('wal_level') = 'replica' AND version < 190000 THEN
    RAISE EXCEPTION 'wal_level is %, but a slot needs logical.', current_setting('wal_level')
      USING HINT = 'Set wal_level = logical, restart the server, and run the repair again.';
  ELSIF slot !~ '^[a-z0-9_]{1,63}$' OR octet_length(publication) > 63 THEN
    RAISE EXCEPTION 'Slot % or publication % has an invalid name.', slot, publication
      USING HINT = 'Use at most 63 lower-case letters, digits and underscores in outbox.slot_name and outbox.publication_name.';
  END IF;

  LOOP
    COMMIT; -- If this fails, run the file outside a transaction: without psql's -1, and with auto-commit.
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;

    IF waiting_for IS NOT NULL THEN
      IF waiting_for IS DISTINCT FROM last_wait THEN
        RAISE NOTICE 'Waiting for %.', waiting_for;
        wait_began := clock_timestamp();
      ELSIF clock_timestamp() > wait_began + patience THEN
        RAISE EXCEPTION 'The repair is not finished: it has waited too long for %.', waiting_for
          USING HINT = 'Remove the cause, and run the repair again. It continues from here.';
      END IF;
      PERFORM pg_sleep(0.5);
    END IF;
    last_wait := waiting_for;
    waiting_for := NULL;
    extends_gap := false;
    new_start := NULL;

    -- Two repairs take turns, step by step. Row-level security must fail a query, not hide rows from it.
    SET LOCAL lock_timeout = 0;
    SET LOCAL row_security = off;
    PERFORM pg_advisory_xact_lock(hashtextextended('Outbox Connect: publication ' || publication, 0));

    ---- Read the state.

    SELECT oid, xmin, * INTO pub FROM pg_publication WHERE pubname = publication;
    SELECT s.*, datname, coalesce((to_jsonb(s) ->> 'failover')::boolean, false) AS has_failover INTO the_slot
    FROM pg_get_replication_slots() AS s LEFT JOIN pg_database ON oid = datoid WHERE slot_name = slot;
    has_room := (SELECT count(*) FROM pg_get_replication_slots()) < current_setting('max_replication_slots')::int;

    lines := coalesce(string_to_array(obj_description(pub.oid, 'pg_publication'), E'\n'), '{}');
    is_first := first_note = ANY (lines);
    was_first := was_first OR is_first;
    SELECT coalesce(progress -> 'gap' = 'true', false), coalesce(progress -> 'tables', '{}') INTO is_replacing, taken_out
    FROM (SELECT (SELECT substr(line, length(progress_note) + 1)::jsonb FROM unnest(lines) AS line
                  WHERE starts_with(line, progress_note) LIMIT 1)) AS noted (progress);
    old_notes := jsonb_build_array(is_first, is_replacing, taken_out);
    taken_out := taken_out - ARRAY(SELECT name FROM jsonb_object_keys(taken_out) AS name WHERE to_regclass(name) IS NULL);

    -- PostgreSQL 14 has neither row filters nor column lists, so those are read through to_jsonb.
    SELECT coalesce(array_agg(prrelid), '{}'), coalesce(array_agg(prrelid) FILTER (WHERE to_jsonb(entry) ->> 'prqual' IS NOT NULL), '{}')
    INTO listed, faulty
    FROM pg_publication_rel AS entry
    WHERE prpubid = pub.oid AND NOT pub.puballtables -- The entries of FOR ALL TABLES are its exceptions.
      AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = prrelid AND attname IN ('aggregate_type', 'aggregate_id'));
    outboxes := listed || ARRAY(SELECT to_regclass(name) FROM jsonb_object_keys(taken_out) AS name);

    -- The default name does not stand for the table of another service.
    named := to_regclass(coalesce(given_table, 'outbox'));
    IF given_table IS NULL AND named <> ALL (outboxes) AND EXISTS (
      SELECT FROM pg_publication AS other
      WHERE pubname <> publication AND (
        pubname = 'outbox' AND (pg_identify_object('pg_class'::regclass, named, 0)).schema = 'public'
        OR pubname IN (SELECT slot_name FROM pg_get_replication_slots()) AND NOT puballtables
          AND EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = other.oid AND prrelid = named)))
    THEN
      named := NULL;
    END IF;
    is_joining := outboxes <> '{}' AND (named <> ALL (outboxes)) IS TRUE;
    outboxes := ARRAY(SELECT DISTINCT member FROM unnest(outboxes || named) AS member WHERE member IS NOT NULL ORDER BY 1);
    markable := ARRAY(SELECT attrelid FROM pg_attribute WHERE attrelid = ANY (outboxes) AND attname = 'published_at');

    -- A listed table with rows that stayed may have been added by hand, which such a slot can overlook.
    FOR target IN
      SELECT member FROM unnest(listed) AS member
      WHERE has_stale_cache AND member = ANY (markable) AND member <> ALL (added || faulty)
        AND has_table_privilege(member, 'SELECT') AND NOT row_security_active(member)
    LOOP
      EXECUTE format('SELECT EXISTS (SELECT FROM %s WHERE published_at >= $1)', target) INTO has_rows USING stayed;
      faulty := faulty || CASE WHEN has_rows THEN ARRAY[target] END;
    END LOOP;

    -- Before PostgreSQL 18, a slot cannot decode a change from a time when the publication did not exist.
    needs_proof := version < 180000 AND NOT is_proven AND the_slot.slot_name IS NOT NULL
      AND (pub.oid IS NULL OR age(pub.xmin) <= age(the_slot.catalog_xmin)) IS TRUE;

    ---- Refuse. The first pass gets here before it has changed anything.

    IF named IS NULL AND (given_table IS NOT NULL OR outboxes = '{}') THEN
      RAISE EXCEPTION 'Found no table % for publication % in database %.', coalesce(given_table, 'outbox'), publication, current_database()
        USING HINT = 'Check the settings outbox.table_name and outbox.publication_name, or create the table with schema/one-table/outbox.sql.';
    ELSIF is_joining AND given_table IS NOT NULL AND coalesce(current_setting('outbox.publication_name', true), '') = '' AND EXISTS (
      SELECT FROM pg_replication_slots WHERE database = current_database() AND plugin = 'pgoutput' AND slot_name <> slot)
    THEN
      RAISE EXCEPTION 'Table % may belong to another service, because database % has several slots.', named, current_database()
        USING HINT = 'Name its publication with the setting outbox.publication_name, even if that is outbox.';
    END IF;
    FOR outbox IN SELECT oid::regclass AS name, * FROM pg_class WHERE oid = ANY (outboxes) LOOP
      SELECT oid INTO unlogged FROM pg_class WHERE relkind = 'r' AND relpersistence = 'u' AND pg_partition_root(oid) = outbox.oid;
      IF EXISTS (SELECT FROM pg_proc WHERE pronamespace = outbox.relnamespace AND proname = outbox.relname || '_append')
        AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox.oid AND attname = 'position' AND attidentity <> '')
        OR EXISTS (SELECT FROM pg_trigger WHERE tgrelid = outbox.oid AND tgname = 'outbox_forward')
      THEN
        RAISE EXCEPTION 'Table % belongs to a full installation, or has been adopted by one.', outbox.name
          USING HINT = 'This file is only for the one-table setup. Run outboxctl doctor instead.';
      ELSIF outbox.relkind NOT IN ('r', 'p') OR outbox.relpersistence <> 'p' OR 6 > (
        SELECT count(*) FROM pg_attribute
        WHERE attrelid = outbox.oid AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers'))
      THEN
        RAISE EXCEPTION '% is not a logged table with the columns of an outbox.', outbox.name
          USING HINT = 'Define it as in schema/one-table/outbox.sql.';
      ELSIF unlogged IS NOT NULL THEN
        RAISE EXCEPTION 'Table % has the unlogged partition %, whose events no slot carries.', outbox.name, unlogged
          USING HINT = format('Run ALTER TABLE %s SET LOGGED.', unlogged);
      ELSIF NOT pg_has_role(outbox.relowner, 'USAGE') OR NOT has_schema_privilege(outbox.relnamespace, 'USAGE') THEN
        RAISE EXCEPTION 'Role % does not own table %, or cannot use its schema.', current_user, outbox.name
          USING ERRCODE = 'insufficient_privilege', HINT = format('Run the repair as a member of %s.', outbox.relowner::regrole);
      ELSIF row_security_active(outbox.oid) THEN
        RAISE EXCEPTION 'Row-level security could hide rows of table % from role %.', outbox.name, current_user
          USING ERRCODE = 'insufficient_privilege', HINT = 'Run the repair as a role that has BYPASSRLS.';
      END IF;
    END LOOP;
    IF pub.puballtables THEN
      RAISE EXCEPTION 'Publication % is FOR ALL TABLES, so it cannot list the outbox by name.', publication
        USING HINT = 'Choose another outbox.publication_name. Give it to the connector too, and to oneTable(slot, publication) in every service before you repair, or their events are sent twice.';
    ELSIF NOT pg_has_role(pub.pubowner, 'USAGE') THEN
      RAISE EXCEPTION 'Role % does not own publication %.', current_user, publication
        USING ERRCODE = 'insufficient_privilege', HINT = format('Run the repair as a member of %s.', pub.pubowner::regrole);
    ELSIF pub.oid IS NULL AND NOT has_database_privilege(current_database(), 'CREATE') THEN
      RAISE EXCEPTION 'Role % cannot create publication %.', current_user, publication
        USING ERRCODE = 'insufficient_privilege', HINT = 'Run the repair as a role that has CREATE on the database.';
    ELSIF the_slot.slot_name IS NOT NULL
      AND (the_slot.datname = current_database() AND the_slot.plugin = 'pgoutput' AND NOT the_slot.temporary) IS NOT TRUE
    THEN
      RAISE EXCEPTION 'Slot % exists, but is not a permanent pgoutput slot of database %.', slot, current_database()
        USING HINT = 'Check the database. If the slot is another reader''s, choose another outbox.publication_name or outbox.slot_name.';
    ELSIF the_slot.two_phase AND the_slot.wal_status <> 'lost' THEN
      RAISE EXCEPTION 'Slot % has the option two_phase, so it carries events that can still be rolled back.', slot
        USING HINT = format('Replace it with a copy, which keeps its events and lacks that option: SELECT pg_copy_logical_replication_slot(%1$L, %2$L, true), pg_drop_replication_slot(%1$L), pg_copy_logical_replication_slot(%2$L, %1$L, false), pg_drop_replication_slot(%2$L); then run the repair again.', slot, 'outbox_copy');
    ELSIF the_slot.slot_name IS NULL AND NOT has_room THEN
      RAISE EXCEPTION 'The server has no room for slot %.', slot
        USING HINT = 'Drop a slot that is no longer used, or raise max_replication_slots.';
    ELSIF NOT EXISTS (
      SELECT FROM pg_roles
      WHERE rolname = current_user AND (rolsuper OR rolreplication) OR rolname = 'rds_replication' AND pg_has_role(oid, 'USAGE'))
    THEN
      RAISE EXCEPTION 'Role % cannot create or check slot %.', current_user, slot
        USING ERRCODE = 'insufficient_privilege', HINT = 'Run the repair as a role that also has REPLICATION.';
    END IF;

    ---- Take one step.

    IF pub.oid IS NULL THEN
      EXECUTE format('CREATE PUBLICATION %I WITH (publish = ''insert'', publish_via_partition_root = %s)',
        publication, EXISTS (SELECT FROM pg_class WHERE oid = ANY (outboxes) AND relkind = 'p')::text);
      RAISE NOTICE 'Created publication %.', publication;
      is_first := the_slot.slot_name IS NULL;
      has_changed := true;

    ELSIF is_first AND the_slot.slot_name IS NOT NULL
      AND (the_slot.confirmed_flush_lsn IS NOT NULL OR the_slot.wal_status = 'lost')
    THEN
      is_first := false;

    ELSIF the_slot.wal_status = 'lost' THEN
      BEGIN
        PERFORM pg_drop_replication_slot(slot);
        RAISE NOTICE 'Dropped slot %, which PostgreSQL had invalidated.', slot;
      EXCEPTION WHEN object_in_use THEN
        waiting_for := format('the reader of the invalidated slot %s to disconnect', slot);
      END;

    ELSIF the_slot.confirmed_flush_lsn IS NOT NULL AND NOT is_read THEN
      -- Read the slot's WAL, because PostgreSQL does not notice that a tool has removed a file of it.
      BEGIN
        IF has_room THEN
          -- Advancing a copy decodes no rows, waits for no standby, and leaves the slot to the connector.
          PERFORM pg_copy_logical_replication_slot(slot, slot_copy, true);
          PERFORM pg_replication_slot_advance(slot_copy, pg_current_wal_flush_lsn());
        ELSE
          PERFORM count(*) FROM pg_logical_slot_peek_binary_changes(
            slot, NULL, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication));
        END IF;
      EXCEPTION
        WHEN undefined_file OR data_corrupted OR internal_error THEN
          read_error := SQLERRM;
        WHEN object_in_use THEN
          RAISE NOTICE 'Did not read slot %: its connector is reading it, and max_replication_slots leaves no room for a copy.', slot;
        WHEN undefined_object THEN
          -- Only decoding needs the publication, and a slot that cannot be decoded is lost.
          PERFORM pg_drop_replication_slot(slot);
          RAISE NOTICE 'Dropped slot %, which cannot decode the changes from the time without publication %.', slot, publication;
      END;
      PERFORM pg_drop_replication_slot(slot_name) FROM pg_get_replication_slots() WHERE slot_name = slot_copy;
      is_read := true;

    ELSIF read_error IS NOT NULL AND listed = '{}' THEN
      RAISE EXCEPTION 'Slot % cannot be read: %. OutboxWriter now keeps new events in the table.', slot, read_error
        USING HINT = format('Restore the missing or damaged files of pg_wal from the archive. Or replace the slot, which loses the events that wait in it: SELECT pg_drop_replication_slot(%L); then run the repair again in either case.', slot);

    ELSIF the_slot.slot_name IS NULL AND (listed <> '{}' OR NOT is_first AND NOT is_replacing)
      OR read_error IS NOT NULL OR NOT pub.pubinsert OR faulty <> '{}'
    THEN
      -- Take the tables out. The lock waits for the writers that have already deleted a row.
      IF the_slot.slot_name IS NOT NULL AND read_error IS NULL AND pub.pubinsert THEN
        listed := faulty;
      END IF;
      BEGIN
        PERFORM set_config('lock_timeout', vacuum_wait, true);
        IF listed <> '{}' THEN
          EXECUTE format('LOCK %s IN SHARE UPDATE EXCLUSIVE MODE', array_to_string(listed, ', '));
          PERFORM set_config('lock_timeout', lock_wait, true);
          EXECUTE format('LOCK %s IN EXCLUSIVE MODE', array_to_string(listed, ', '));
          SELECT taken_out || jsonb_object_agg((pg_identify_object('pg_class'::regclass, prrelid, 0)).identity, ARRAY(
            SELECT attname FROM pg_attribute WHERE attrelid = prrelid AND to_jsonb(entry) -> 'prattrs' @> to_jsonb(attnum)))
          INTO taken_out FROM pg_publication_rel AS entry WHERE prpubid = pub.oid AND prrelid = ANY (listed);
          EXECUTE format('ALTER PUBLICATION %I DROP TABLE ONLY %s', publication, array_to_string(listed, ', ONLY '));
          IF NOT is_first THEN
            RAISE NOTICE 'Took % out of publication %, so that new events wait behind those that stayed.',
              array_to_string(listed, ', '), publication;
          END IF;
        END IF;
        IF NOT pub.pubinsert THEN
          EXECUTE format('ALTER PUBLICATION %I SET (publish = %L)', publication, concat_ws(', ', 'insert',
            CASE WHEN pub.pubupdate THEN 'update' END, CASE WHEN pub.pubdelete THEN 'delete' END,
            CASE WHEN pub.pubtruncate THEN 'truncate' END));
          RAISE NOTICE 'Publication % now publishes inserts.', publication;
        END IF;
        is_replacing := NOT is_first;
        extends_gap := is_replacing;
        finished := '{}';
        IF the_slot.slot_name IS NULL AND NOT is_first THEN
          RAISE WARNING 'Slot % is lost, and so are the events that it had not delivered.', slot
            USING HINT = 'The monitor reports a possible gap until you acknowledge it. See docs/guides/one-table.md#a-possible-gap.';
        END IF;
        has_changed := true;
      EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
        waiting_for := format('the open transactions that have locked %s', array_to_string(listed, ', '));
      END;

    ELSIF the_slot.slot_name IS NULL THEN
      RAISE NOTICE 'Creating slot %. This waits for the open write transactions of the whole server.', slot;
      EXECUTE format('SELECT lsn FROM pg_create_logical_replication_slot($1, ''pgoutput''%s)',
        CASE WHEN version >= 170000 THEN ', failover => true' END) INTO new_start USING slot::name;
      -- A connector that finds the slot at its noted start ends its own possible gap with this repair's,
      -- so one acknowledgement covers both.
      extends_gap := is_replacing;
      is_read := true;
      is_proven := true;
      has_changed := true;

    ELSIF the_slot.confirmed_flush_lsn IS NULL THEN
      waiting_for := format('process %s to finish creating slot %s', the_slot.active_pid, slot);

    ELSIF needs_proof AND horizon IS NULL THEN
      horizon := pg_current_xact_id();

    ELSIF needs_proof AND proof_lsn IS NULL THEN
      IF pg_snapshot_xmin(pg_current_snapshot()) <= horizon THEN
        waiting_for := format('the write transactions that may be older than publication %s', publication);
      ELSE
        -- A slot reads only flushed WAL, and an asynchronous commit is flushed within three of these delays.
        IF pg_current_wal_flush_lsn() < pg_current_wal_insert_lsn() THEN
          PERFORM pg_sleep_for(3 * current_setting('wal_writer_delay')::interval);
        END IF;
        proof_lsn := pg_current_wal_flush_lsn();
      END IF;

    ELSIF needs_proof THEN
      -- Either the slot's reader gets past those transactions, or the repair decodes them itself.
      PERFORM pg_stat_clear_snapshot();
      is_proven := proof_lsn <= greatest(
        the_slot.confirmed_flush_lsn, (SELECT sent_lsn FROM pg_stat_replication WHERE pid = the_slot.active_pid));
      IF NOT is_proven THEN
        BEGIN
          IF the_slot.active THEN
            RAISE object_in_use;
          END IF;
          PERFORM count(*) FROM pg_logical_slot_peek_binary_changes(
            slot, proof_lsn, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication));
          is_proven := true;
        EXCEPTION
          WHEN object_in_use THEN
            waiting_for := format('the connector to read slot %s up to %s, or to stop', slot, proof_lsn);
          WHEN undefined_object THEN
            PERFORM pg_drop_replication_slot(slot);
            RAISE NOTICE 'Dropped slot %, which cannot decode the changes from the time without publication %.', slot, publication;
        END;
      END IF;

    ELSIF NOT outboxes <@ finished THEN
      -- Add one table, and send its oldest rows.
      SELECT member INTO target FROM unnest(outboxes) AS member WHERE member <> ALL (finished) LIMIT 1;
      SELECT (pg_identify_object('pg_class'::regclass, oid, 0)).identity AS name, relnamespace INTO outbox FROM pg_class WHERE oid = target;
      oldest := format('SELECT ARRAY(SELECT id FROM %s WHERE published_at >= %L ORDER BY %s LIMIT $1)', target, stayed, in_order);
      ids := '{}';
      IF target = ANY (markable) THEN
        -- A scan for every batch would take quadratic time. A short batch needs a new scan, because it may
        -- be the last one, or another repair may have sent its rows.
        EXECUTE format('SELECT ARRAY(SELECT id FROM %s WHERE id = ANY ($1) AND published_at >= $2)', target)
        INTO ids USING queued[:batch_rows], stayed;
        IF queued_in IS DISTINCT FROM target OR cardinality(ids) < batch_rows THEN
          EXECUTE oldest INTO queued USING scan_rows;
          queued_in := target;
          ids := queued[:batch_rows];
        END IF;
      END IF;
      is_last := cardinality(ids) < batch_rows;

      -- Once this run has added the table, the slot carries even the rows that stay. That holds while the
      -- slot is the same, and the publication and its entry are unchanged.
      is_carried := age(the_slot.catalog_xmin) >= age(added_since) AND EXISTS (
        SELECT FROM pg_publication_rel WHERE prpubid = pub.oid AND prrelid = target AND concat(pub.xmin, '/', oid) = ANY (as_added));

      BEGIN
        PERFORM set_config('lock_timeout', vacuum_wait, true);
        IF target <> ALL (listed) THEN
          EXECUTE format('LOCK %s IN SHARE UPDATE EXCLUSIVE MODE', target);
          PERFORM set_config('lock_timeout', lock_wait, true);
          -- Under the lock, every row that has stayed is visible, and no writer can overtake it.
          EXECUTE format('LOCK %s IN EXCLUSIVE MODE', target);
          IF is_last AND target = ANY (markable) THEN
            EXECUTE oldest INTO ids USING NULL::int;
          END IF;
          SELECT '(' || string_agg(quote_ident(name), ', ') || ')' INTO columns
          FROM jsonb_array_elements_text(taken_out -> outbox.name) AS name;
          EXECUTE format('ALTER PUBLICATION %I ADD TABLE ONLY %s %s', publication, target, columns);
          IF has_stale_cache AND NOT was_first THEN
            -- This changes nothing, but makes the slot read the publication again.
            EXECUTE format('ALTER PUBLICATION %I SET (publish_via_partition_root = %s)', publication, pub.pubviaroot::text);
          END IF;
          -- If somebody else has taken out a table that was in use, the slot has skipped the events of
          -- the transactions that were open then.
          is_replacing := is_replacing OR NOT was_first AND taken_out -> outbox.name IS NULL AND EXISTS (
            SELECT FROM pg_class WHERE oid = target AND (relkind = 'p' OR pg_relation_size(oid) > 0));
        END IF;

        IF ids <> '{}' AND is_carried THEN
          -- Sending these rows again would put them behind later events of their keys.
          EXECUTE format('DELETE FROM %s WHERE id = ANY ($1) AND published_at < $2', target) USING ids, stayed_retained;
          EXECUTE format('UPDATE %s SET published_at = NULL WHERE id = ANY ($1)', target) USING ids;
        ELSIF ids <> '{}' THEN
          SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
          WHERE attrelid = target AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attname <> 'published_at';
          EXECUTE format(
            'WITH old AS (DELETE FROM %1$s WHERE id = ANY ($1) AND published_at >= $2 RETURNING *),
               new AS (INSERT INTO %1$s (%2$s, published_at) OVERRIDING SYSTEM VALUE SELECT %2$s, NULL FROM old ORDER BY %3$s RETURNING 1)
             SELECT (SELECT count(*) FROM new), ARRAY(SELECT id FROM old WHERE published_at < $3)', target, columns, in_order)
          INTO sent, to_delete USING ids, stayed, stayed_retained;
          EXECUTE format('DELETE FROM %s WHERE id = ANY ($1)', target) USING to_delete;
          GET DIAGNOSTICS deleted = ROW_COUNT;
          IF sent <> cardinality(ids) OR deleted <> cardinality(to_delete) THEN
            RAISE EXCEPTION 'A trigger, a rule or another session has skipped, kept or deleted a row of table %.', target
              USING HINT = 'The rows of this step are unchanged. Remove the cause, and run the repair again.';
          END IF;
          RAISE NOTICE 'Sent % rows that were waiting in table %.', sent, target;
          IF target = ANY (listed) THEN
            RAISE WARNING 'Table % was already in publication %, so later events may have overtaken those rows.', target, publication
              USING HINT = 'Check the consumers that depend on order. Next time, let the repair restore the slot and the publication.';
          END IF;
          has_changed := true;
        END IF;

        IF target <> ALL (listed) AND NOT is_last THEN
          -- The slot sees the table in the publication during this transaction, but writers never do.
          EXECUTE format('ALTER PUBLICATION %I DROP TABLE ONLY %s', publication, target);
        ELSIF is_last THEN
          IF target <> ALL (listed) THEN
            IF NOT was_first THEN
              RAISE NOTICE 'Added table % to publication %.', target, publication;
            END IF;
            added := added || target;
            added_by := pg_current_xact_id()::xid;
            added_since := coalesce(added_since, added_by);
            as_added := as_added || ARRAY(
              SELECT concat(pub.xmin, '/', oid) FROM pg_publication_rel WHERE prpubid = pub.oid AND prrelid = target);
            has_changed := true;
            -- A writer that never keeps its rows, such as that of 0.8.0, has lost events until now.
            extends_gap := is_replacing;
          END IF;
          taken_out := taken_out - outbox.name;
          finished := finished || target;
        END IF;
        queued := queued[batch_rows + 1:];
      EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
        waiting_for := format('the open transactions that have locked %s', target);
      END;

    ELSIF added_by IS NOT NULL THEN
      -- A writer whose snapshot is older still keeps its rows, although the slot carries them. Give such
      -- writers five seconds, and then look at the tables again.
      FOR attempt IN 1..100 LOOP
        PERFORM pg_stat_clear_snapshot();
        EXIT WHEN NOT EXISTS (
          SELECT FROM pg_stat_activity
          WHERE datname = current_database() AND usename IS NOT NULL AND age(backend_xmin) >= age(added_by)
            AND pid <> pg_backend_pid() AND pg_backend_pid() <> ALL (pg_blocking_pids(pid)));
        PERFORM pg_sleep(0.05);
      END LOOP;
      added_by := NULL;
      finished := '{}';

    ELSIF is_replacing THEN
      is_replacing := false;

    ELSE
      EXIT;
    END IF;

    ---- Commit the notes together with the step.

    IF extends_gap OR old_notes <> jsonb_build_array(is_first, is_replacing, taken_out) THEN
      lines := ARRAY(
        SELECT line FROM unnest(lines) AS line
        WHERE line <> first_note AND NOT starts_with(line, progress_note) AND NOT (extends_gap AND starts_with(line, gap_note))
          AND NOT (new_start IS NOT NULL AND starts_with(line, start_note)));
      EXECUTE format('COMMENT ON PUBLICATION %I IS %L', publication, array_to_string(lines || ARRAY[
        CASE WHEN is_first THEN first_note END,
        CASE WHEN extends_gap THEN gap_note || to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') END,
        start_note || new_start,
        CASE WHEN is_replacing OR taken_out <> '{}' THEN progress_note || jsonb_build_object('gap', is_replacing, 'tables', taken_out) END
      ], E'\n'));
    END IF;
  END LOOP;

  ---- Let the monitor count the rows that stay, and report what the repair cannot change.

  FOR outbox IN SELECT oid::regclass AS name, relnamespace FROM pg_class WHERE oid = ANY (outboxes) LOOP
    IF outbox.name <> ALL (markable) THEN
      RAISE WARNING 'Table % has no column published_at, so a write fails while no slot would carry it.', outbox.name
        USING HINT = format('Run ALTER TABLE %s ADD published_at timestamptz, and then the repair.', outbox.name);
      CONTINUE;
    END IF;
    SELECT string_agg(attname, ', ') INTO columns FROM pg_attribute
    WHERE attrelid = outbox.name AND attname IN ('created_at', 'published_at')
      AND NOT has_column_privilege('pg_monitor', attrelid, attnum, 'SELECT');
    IF columns IS NOT NULL THEN
      EXECUTE format('GRANT SELECT (%s) ON %s TO pg_monitor', columns, outbox.name);
      RAISE NOTICE 'Granted SELECT (%) on table % to pg_monitor.', columns, outbox.name;
      has_changed := true;
    END IF;
    IF NOT has_schema_privilege('pg_monitor', outbox.relnamespace, 'USAGE') THEN
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO pg_monitor', outbox.relnamespace::regnamespace);
      has_changed := true;
    END IF;
    EXECUTE format('SELECT EXISTS (SELECT FROM %s WHERE published_at >= $1)', outbox.name) INTO has_rows USING stayed;
    IF has_rows THEN
      RAISE WARNING 'New rows have stayed in table %, although slot % carries them.', outbox.name, slot
        USING HINT = 'Run the repair again. If that does not help, the writer expects another slot or publication; see its log.';
    END IF;
  END LOOP;
  FOR target IN
    SELECT attrelid FROM pg_attribute JOIN pg_class ON oid = attrelid
    WHERE attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'published_at')
      AND relkind IN ('r', 'p') AND NOT relispartition
      AND oid NOT IN (SELECT prrelid FROM pg_publication_rel JOIN pg_publication AS other ON other.oid = prpubid WHERE NOT puballtables)
      AND has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(oid, 'SELECT') AND NOT row_security_active(oid)
    GROUP BY 1 HAVING count(*) = 6
  LOOP
    EXECUTE format('SELECT EXISTS (SELECT FROM %s WHERE published_at >= %L)', target, stayed) INTO has_rows;
    IF has_rows THEN
      RAISE WARNING 'Rows have also stayed in table %, which no publication lists.', target
        USING HINT = format('Run the repair again after SET outbox.table_name = %L, with the name of its publication in outbox.publication_name.', target);
    END IF;
  END LOOP;
  IF slot <> publication THEN
    RAISE NOTICE 'The slot and the publication have different names, so build the writer with oneTable("%", "%").', slot, publication;
  END IF;
  IF version >= 170000 AND NOT the_slot.has_failover THEN
    RAISE NOTICE 'Slot % lacks the failover flag, so a standby cannot synchronize it. See docs/operations/failover.md.', slot;
  END IF;
  RAISE NOTICE 'Slot % and publication % carry the events of %.%', slot, publication, array_to_string(outboxes, ', '),
    CASE WHEN has_changed THEN '' ELSE ' Nothing had to be repaired.' END;
END
$repair$;
