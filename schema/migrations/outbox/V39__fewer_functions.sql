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
  IF outbox_home.outbox_installed_version() <> 38 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 38 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Refuses to adopt the table of a one-table setup (docs/guides/one-table.md) while the adoption would hide a loss:
--
-- - A row has "stayed" if no slot would have carried it. The writer marks such a row with a published_at in the far future,
--   so the adoption would take it for a published row.
-- - The setup's repair notes a possible gap in the publication's comment, which the full installation does not read.
--
-- outbox_plan_adoption calls this function. The step "start" of outbox_adoption_step calls it again while the table is
-- locked, because rows can stay until the trigger exists.
CREATE OR REPLACE FUNCTION outbox_check_one_table(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  is_new CONSTANT boolean := (outbox_home.outbox_adoption_of(source)).id IS NULL;
  stayed bigint;
  noted record;
BEGIN
  IF outbox_home.outbox_is_forwarded(source) OR (
    SELECT count(*) < 6 FROM pg_attribute
    WHERE attrelid = source AND (attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'headers')
      OR attname = 'id' AND atttypid = 'uuid'::regtype OR attname = 'published_at' AND atttypid = 'timestamptz'::regtype))
  THEN
    RETURN;
  END IF;
  EXECUTE format('SELECT count(*) FROM %s WHERE published_at >= ''3000-01-01 00:00:00+00''', source) INTO stayed;
  IF stayed > 0 THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('%s of its rows have stayed because no slot would have carried them, and the adoption would skip them', stayed),
      CASE WHEN is_new THEN 'Send them with schema/one-table/repair.sql, and try again (docs/guides/one-table.md#rows-that-stay).'
           ELSE 'Their published_at is in the year 3000 or later. Set it to NULL, and give send_unpublished => true.' END);
  END IF;

  -- The times have one format, so they can be compared as text.
  SELECT pubname, max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap') AS gap_until INTO noted
  FROM pg_publication AS publication JOIN pg_publication_rel ON prpubid = publication.oid,
    regexp_matches(obj_description(publication.oid, 'pg_publication'), '^Outbox Connect: (possible gap|gaps acknowledged) until (\S+)', 'gn') AS note
  WHERE prrelid = source AND NOT puballtables AND is_new
  GROUP BY pubname
  HAVING max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap')
       > coalesce(max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'gaps acknowledged'), '');
  IF FOUND THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('publication "%s" notes a possible gap until %s, which the full installation would not report', noted.pubname, noted.gap_until),
      'Deal with that gap, acknowledge it with schema/one-table/acknowledge.sql, and try again (docs/guides/one-table.md#a-possible-gap).');
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_one_table(outbox_adoptions) IS
  'Private: refuses to adopt a table of the one-table setup that has rows that stayed, or a possible gap.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a publication publishes the inserts into a table, either because it lists the table or because it is FOR
-- ALL TABLES and does not exclude it. The connector's functions use it to find the tables that a slot carries. Despite
-- the argument's name, the table does not have to be an outbox.
--
-- The entries that pg_publication_rel has for a publication FOR ALL TABLES are the tables of its EXCEPT clause.
CREATE OR REPLACE FUNCTION outbox_is_published(outbox regclass, publication text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_publication AS p
    WHERE p.pubname = publication::name AND p.pubinsert
      AND CASE WHEN p.puballtables
        THEN NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid IN (outbox, pg_partition_root(outbox)))
        ELSE EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = outbox)
      END)
$function$;

COMMENT ON FUNCTION outbox_is_published(regclass, text) IS 'Private: whether a publication contains a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks whether a slot would deliver a row that is inserted into the given table now. It returns NULL if so, and otherwise
-- a code such as slot_missing, which outbox_shard_obstacle turns into a message. "filter" is the row filter that the
-- publication of a shard must have, or NULL for an outbox without shards.
--
-- The query reads the columns prqual and prattrs of pg_publication_rel, which PostgreSQL 14 lacks. There, these names
-- resolve to the subquery postgres_14.
CREATE OR REPLACE FUNCTION outbox_slot_check(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT CASE
      WHEN known.is_dropped THEN 'slot_dropped'
      WHEN s.slot_name IS NULL THEN 'slot_missing'
      WHEN s.temporary THEN 'slot_temporary'
      WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
      WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
      WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
      WHEN p.oid IS NULL THEN 'publication_missing'
      WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
      WHEN NOT outbox_home.outbox_is_plain_name(publication) THEN 'publication_name'
      WHEN filter IS NOT NULL AND outbox_home.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
        THEN 'publication_filter'
      WHEN NOT outbox_home.outbox_is_published(outbox, publication) OR NOT p.puballtables AND NOT EXISTS (
        SELECT FROM pg_publication_rel
        WHERE prpubid = p.oid AND prrelid = outbox AND (filter IS NOT NULL OR prqual IS NULL)
          AND (prattrs IS NULL OR prattrs::smallint[] @> ARRAY(
            SELECT attnum FROM pg_attribute
            WHERE attrelid = outbox
              AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))))
        THEN 'publication_incomplete'
      WHEN known.relay_publication <> publication THEN 'publication_unread'
    END
    FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
    LEFT JOIN pg_publication AS p ON p.pubname = publication::name
    LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot);
END
$function$;

COMMENT ON FUNCTION outbox_slot_check(regclass, text, text, text) IS
  'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the current end of the WAL. Callers such as outbox_cdc_hold store this LSN as a boundary. Everything that
-- has already been written lies before the boundary, and later changes that a slot reads lie after it.
--
-- On Aurora, pg_current_wal_insert_lsn() raises an error while logical decoding is off. The function then returns the LSN
-- of the last checkpoint instead.
--
-- Before PostgreSQL 19, that LSN is good enough as a boundary. Turning decoding on or off takes a restart, which writes a
-- checkpoint. The last checkpoint therefore lies after all WAL that an earlier logical slot has read, and before all WAL
-- that a future one will read. From 19 on, dropping the last logical slot turns decoding off without a checkpoint. So
-- even then, the function uses the checkpoint only if the server refuses the call.
CREATE OR REPLACE FUNCTION outbox_wal_end() RETURNS pg_lsn
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF coalesce(current_setting('effective_wal_level', true), current_setting('wal_level')) = 'logical' THEN
    RETURN pg_current_wal_insert_lsn();
  ELSIF current_setting('server_version_num')::integer >= 190000 THEN
    BEGIN
      RETURN pg_current_wal_insert_lsn();
    EXCEPTION WHEN object_not_in_prerequisite_state THEN
      NULL;
    END;
  END IF;
  RETURN (pg_control_checkpoint()).checkpoint_lsn;
END
$function$;

COMMENT ON FUNCTION outbox_wal_end() IS
  'Private: an LSN that separates what has been written from what a logical slot reads later.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the schema's version, which is the number of its last outbox migration. scripts/migration writes that number into
-- the body. Our tools also read the number from the function's source text in pg_proc, because their role may lack the
-- privilege to call the function. The line with the number, including its comment, must therefore keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 39 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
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
-- 4. Whether the CDC relay's publications include the heartbeat table.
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
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot use its slot, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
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

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.
