-- No statement that repeats reads a whole backlog, safety copies are restored in batches, and neither a clock that was
-- set back nor a direct write hides a gap.
--
-- It does not block writers. While it reads outbox_held for an index, the connector cannot hold or release events.
-- Run it in one transaction, in the schema of V1.

CREATE UNLOGGED TABLE outbox_bookmarks (
  subject        text        NOT NULL,
  scope          text        NOT NULL,
  basis          text        NOT NULL,
  start          numeric,
  noted_at       timestamptz NOT NULL,
  server_started timestamptz NOT NULL,
  PRIMARY KEY (subject, scope)
);

COMMENT ON TABLE outbox_bookmarks IS 'Private: where repeated scans start, so that their cost does not depend on a backlog.';
COMMENT ON COLUMN outbox_bookmarks.scope IS 'The outbox, shard or slot.';
COMMENT ON COLUMN outbox_bookmarks.basis IS 'A value that changes when rows may have been added before start, which voids the bookmark.';
COMMENT ON COLUMN outbox_bookmarks.noted_at IS 'Ten minutes later, the relay scans from the beginning again.';
COMMENT ON COLUMN outbox_bookmarks.server_started IS 'Voids the bookmark in a dump that is restored on another server.';

ALTER FUNCTION outbox_read_status() RENAME TO outbox_read_status_v24;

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
  IF outbox_home.outbox_installed_version() <> 24 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 24 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_advance_bookmarks(slot text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  has_held_many CONSTANT boolean := outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_held$name$::regclass);
  served outbox_home.outbox_shards;
BEGIN
  FOR served IN SELECT * FROM outbox_home.outbox_shards WHERE slot_name = slot AND outbox_home.outbox_is_owned(outbox_table) LOOP
    PERFORM outbox_home.outbox_advance_flag_bookmark(served.outbox_table, served.shards, served.shard);
    -- The connectors of all shards share the others.
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', served.outbox_table::oid::bigint));
    PERFORM outbox_home.outbox_check_missed(served.outbox_table, true);
    IF has_held_many THEN
      PERFORM outbox_home.outbox_advance_held_bookmark(served.outbox_table, 'held'::text, '{parked, queued, topic_denied, topic_missing}'::text[]);
      PERFORM outbox_home.outbox_advance_held_bookmark(served.outbox_table, 'spilled'::text, '{spilled}'::text[]);
    END IF;
  END LOOP;
  IF has_held_many THEN
    PERFORM outbox_home.outbox_set_bookmark(
      'spilled places'::text, slot, outbox_home.outbox_held_basis(true), coalesce(outbox_home.outbox_first_spilled(slot), 0)::numeric, false);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_advance_bookmarks(text) IS
  'Private: moves the bookmarks of a slot. OutboxCdcSource does that with each heartbeat.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_advance_held_bookmark(outbox regclass, of_subject text, states text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  basis CONSTANT text := outbox_home.outbox_held_basis(of_subject = 'spilled');
  start numeric := outbox_home.outbox_bookmark(of_subject, outbox::oid::text, basis, false);
BEGIN
  IF start IS NULL THEN
    start := '-infinity'; -- while events are still being added, a scan would be wasted
  ELSE
    -- The margin covers the rounding of to_timestamp.
    SELECT coalesce(extract(epoch FROM min(committed_at)) - 0.001, 'infinity') INTO start
    FROM unnest(states) AS kind, LATERAL (
      SELECT committed_at FROM outbox_home.outbox_held
      WHERE outbox_table = outbox AND state = kind AND committed_at >= to_timestamp(start) ORDER BY committed_at LIMIT 1) AS oldest;
  END IF;
  PERFORM outbox_home.outbox_set_bookmark(of_subject, outbox::oid::text, basis, start, false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_bookmark(regclass, text, text[]) IS
  'Private: part of outbox_advance_bookmarks.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Delivery relies on these bookmarks, so each is proven. A writer locks outbox_fallback before it reads the LSN of its
-- flag, and keeps the lock until its commit is visible. If nobody has that lock, every flag below an LSN that was read
-- beforehand is therefore visible to the next statement: that LSN is settled.
CREATE FUNCTION outbox_advance_flag_bookmark(outbox regclass, shards integer, shard integer) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
  scope CONSTANT text := concat_ws(' ', outbox::oid, shards, shard);
  basis CONSTANT text := outbox_home.outbox_flag_basis(outbox, shards, shard);
  start CONSTANT pg_lsn := '0/0'::pg_lsn + coalesce(outbox_home.outbox_bookmark('flags'::text, scope, basis, true), 0);
  wal_end CONSTANT numeric := outbox_home.outbox_wal_end() - '0/0';
  was_settled CONSTANT numeric := outbox_home.outbox_bookmark('settled flags'::text, scope, basis, true);
  settled numeric := was_settled;
  first_flag numeric;
BEGIN
  IF NOT outbox_home.outbox_needs_bookmarks(flags) OR current_setting('transaction_isolation') <> 'read committed' THEN
    RETURN;
  ELSIF NOT EXISTS (
    SELECT FROM pg_locks
    WHERE relation = flags AND mode = 'RowExclusiveLock' AND pid IS DISTINCT FROM pg_backend_pid()
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
  THEN
    settled := wal_end;
  END IF;

  SELECT lsn - '0/0' INTO first_flag FROM outbox_home.outbox_fallback
  WHERE outbox_table = outbox AND lsn >= start AND mod(shard_hash, shards) = shard ORDER BY lsn LIMIT 1;
  IF first_flag IS NULL AND start - '0/0' = was_settled THEN
    PERFORM FROM outbox_home.outbox_fallback WHERE outbox_table = outbox AND lsn >= start ORDER BY lsn LIMIT 1;
    IF NOT FOUND THEN
      RETURN; -- no shard has got a flag since the previous call
    END IF;
  END IF;
  IF settled IS NOT NULL THEN
    PERFORM outbox_home.outbox_set_bookmark('settled flags'::text, scope, basis, settled, true);
  END IF;
  PERFORM outbox_home.outbox_set_bookmark('flags'::text, scope, basis, least(first_flag, coalesce(settled, start - '0/0')), false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_flag_bookmark(regclass, integer, integer) IS
  'Private: moves the bookmark of a shard past its delivered fallback rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- A bookmark expires first for the relay that maintains it, so that readers never have to scan from the beginning.
CREATE FUNCTION outbox_bookmark(of_subject text, of_scope text, current_basis text, to_maintain boolean) RETURNS numeric
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  lifetime CONSTANT interval := CASE WHEN to_maintain THEN interval '10 minutes' ELSE interval '15 minutes' END;
BEGIN
  IF pg_is_in_recovery() THEN
    RETURN NULL; -- a standby cannot read an unlogged table
  END IF;
  RETURN (
    SELECT start FROM outbox_home.outbox_bookmarks
    WHERE subject = of_subject AND scope = of_scope AND basis = current_basis AND server_started = pg_postmaster_start_time()
      AND noted_at BETWEEN now() - lifetime AND clock_timestamp());
END
$function$;

COMMENT ON FUNCTION outbox_bookmark(text, text, text, boolean) IS
  'Private: where a scan can start, or NULL if it has to start at the beginning.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Call it in the statement that reads the flags, so that both have one snapshot.
CREATE FUNCTION outbox_first_flag(outbox regclass, shards integer, shard integer) RETURNS pg_lsn
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN '0/0'::pg_lsn + coalesce(outbox_home.outbox_bookmark(
    'flags'::text, concat_ws(' ', outbox::oid, shards, shard), outbox_home.outbox_flag_basis(outbox, shards, shard), false), 0);
END
$function$;

COMMENT ON FUNCTION outbox_first_flag(regclass, integer, integer) IS
  'Private: an LSN below which a shard has no fallback row.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_first_held(outbox regclass, state text) RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(to_timestamp(outbox_home.outbox_bookmark(
    CASE state WHEN 'spilled' THEN 'spilled' ELSE 'held' END::text, outbox::oid::text, outbox_home.outbox_held_basis(state = 'spilled'), false)), '-infinity');
END
$function$;

COMMENT ON FUNCTION outbox_first_held(regclass, text) IS
  'Private: a time before which no held event in this state was committed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_first_spilled(slot text) RETURNS bigint
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
  SELECT place FROM outbox_home.outbox_held
  WHERE slot_name = slot AND place < 0 AND place >= (
    SELECT coalesce(outbox_home.outbox_bookmark('spilled places'::text, slot, outbox_home.outbox_held_basis(true), false), -9223372036854775807)::bigint)
  ORDER BY place LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_first_spilled(text) IS 'Private: the place of the first spilled event of a slot, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Only recovery adds flags with old LSNs, and it calls outbox_void_flag_bookmarks in the same transaction.
CREATE FUNCTION outbox_flag_basis(outbox regclass, shards integer, shard integer) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
BEGIN
  IF pg_is_in_recovery() THEN
    RETURN NULL;
  END IF;
  RETURN (
    SELECT coalesce(string_agg(basis, ' ' ORDER BY scope), '') FROM outbox_home.outbox_bookmarks
    WHERE subject = 'old flags' AND starts_with(scope, outbox::oid || ' ')
      -- Only another shard of the same division cannot have added flags for this one.
      AND (scope = concat_ws(' ', outbox::oid, shards, shard) OR split_part(scope, ' ', 2) <> shards::text));
END
$function$;

COMMENT ON FUNCTION outbox_flag_basis(regclass, integer, integer) IS 'Private: the basis of the bookmarks in outbox_fallback.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Every event that is held or spilled takes a new place. A change of state keeps its time and its kind.
CREATE FUNCTION outbox_held_basis(is_spilled boolean) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', CASE WHEN is_spilled
    THEN (SELECT sum(last_place) FROM outbox_home.outbox_spills)
    ELSE (SELECT sum(last_place) FROM outbox_home.outbox_held_slots) END)
$function$;

COMMENT ON FUNCTION outbox_held_basis(boolean) IS 'Private: the basis of the bookmarks in outbox_held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_needs_bookmarks(scanned regclass) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN pg_relation_size(scanned) > 128 * 1024;
END
$function$;

COMMENT ON FUNCTION outbox_needs_bookmarks(regclass) IS
  'Private: false for a table that is cheap to read, together with its deleted rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- It writes only a change, because a long snapshot would keep every version of the row.
CREATE FUNCTION outbox_set_bookmark(of_subject text, of_scope text, current_basis text, new_start numeric, renews boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  previous CONSTANT numeric := outbox_home.outbox_bookmark(of_subject, of_scope, current_basis, true);
BEGIN
  IF previous = new_start AND NOT renews THEN
    RETURN;
  END IF;
  INSERT INTO outbox_home.outbox_bookmarks AS known (subject, scope, basis, start, noted_at, server_started)
  VALUES (of_subject, of_scope, current_basis, new_start, now(), pg_postmaster_start_time())
  ON CONFLICT (subject, scope) DO UPDATE
  SET basis = excluded.basis, start = excluded.start, server_started = excluded.server_started,
      noted_at = CASE WHEN renews OR previous IS NULL THEN excluded.noted_at ELSE known.noted_at END;
END
$function$;

COMMENT ON FUNCTION outbox_set_bookmark(text, text, text, numeric, boolean) IS
  'Private: moves a bookmark. Read its basis before the scan that finds its start. Unless it is renewed, it keeps its expiry.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_void_flag_bookmarks(outbox regclass, shards integer, shard integer) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_set_bookmark(
    'old flags'::text, concat_ws(' ', outbox::oid, shards, shard), gen_random_uuid()::text, NULL::numeric, true)
$function$;

COMMENT ON FUNCTION outbox_void_flag_bookmarks(regclass, integer, integer) IS
  'Private: makes the next search for fallback rows start at the beginning. With 0 shards, that goes for all.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
  PERFORM outbox_home.outbox_forget_future_times(slot);
  -- After the clock was set back, the slot first has to confirm a heartbeat with the new time.
  IF EXISTS (
    SELECT FROM outbox_home.outbox_copying WHERE slot_name = slot AND acknowledged_at = '-infinity' AND (read_until >= enabled_at) IS NOT TRUE)
  THEN
    acknowledged := NULL;
  END IF;
  IF declared_age IS NOT NULL THEN
    PERFORM outbox_home.outbox_note_acknowledged(slot, declared_age, CASE WHEN acknowledged <= clock_timestamp() THEN acknowledged END);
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

COMMENT ON FUNCTION outbox_beat(text, timestamp with time zone) IS
  'Writes a heartbeat for a slot and prunes the older confirmed ones. OutboxCdcSource calls it; with Debezium''s own class, call it from heartbeat.action.query. A heartbeat counts as delivered once the slot has confirmed it, after the worker''s next offset flush. OutboxCdcSource also passes `acknowledged`, the time up to which Kafka has acknowledged every record. outbox_status uses it, and it tells writers when to store safety copies.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_delivered(outbox regclass, lsns pg_lsn[], positions bigint[], ids uuid[])
RETURNS void
LANGUAGE plpgsql
SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  -- The triggers of any other table would run with this function's privileges.
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox of %I.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;
  -- Each row is looked up by its key. With a join, outdated statistics can make the planner read the whole backlog.
  EXECUTE format(
    'WITH unflagged AS (
       DELETE FROM %1$s WHERE ctid = ANY (ARRAY(
         SELECT flag.ctid FROM unnest($2, $3, $4) AS given (lsn, position, id), LATERAL (
           SELECT ctid FROM %1$s WHERE (outbox_table, lsn, position, id) = ($1, given.lsn, given.position, given.id) OFFSET 0) AS flag))
       RETURNING position, id, retained),
     marked AS (
       UPDATE %2$s AS event SET published_at = now()
       WHERE id = ANY (ARRAY(SELECT id FROM unflagged WHERE retained)) AND num_nulls(published_at) = 1
         AND ((id, position) IN (SELECT id, position FROM unflagged WHERE retained)) IS TRUE
         AND NOT EXISTS (
           SELECT FROM %3$s AS held
           WHERE held.event_id = event.id AND held.outbox_table::oid::bigint = $1::oid::bigint AND held.place + 0 > 0 OFFSET 0))
     DELETE FROM %2$s
     WHERE id = ANY (ARRAY(SELECT id FROM unflagged WHERE NOT retained))
       AND ((id, position) IN (SELECT id, position FROM unflagged WHERE NOT retained)) IS TRUE',
    $name$outbox_home.outbox_fallback$name$, outbox, $name$outbox_home.outbox_held$name$)
  USING outbox, lsns, positions, ids;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_delivered(regclass, pg_lsn[], bigint[], uuid[]) IS
  'Private: deletes fallback rows that Kafka has acknowledged or that are held, or marks them if they are retained and not held. It never changes an unflagged row.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_fallback(slot text, publication text, max_rows integer)
RETURNS TABLE (schema_name name, table_name name, flag_lsn pg_lsn, row_position bigint, row_id uuid)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET plan_cache_mode = force_generic_plan
SET jit = off
AS $function$
DECLARE
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
BEGIN
  -- The connector calls this before it hands over new changes, and there is almost never a flag.
  IF NOT outbox_home.outbox_needs_bookmarks(flags) THEN
    PERFORM FROM outbox_home.outbox_fallback LIMIT 1;
    IF NOT FOUND THEN
      RETURN;
    END IF;
  END IF;
  RETURN QUERY
  SELECT home.nspname, class.relname, flag.lsn, flag.position, flag.id
  FROM outbox_home.outbox_shards AS served
  JOIN pg_class AS class ON class.oid = served.outbox_table
  JOIN pg_namespace AS home ON home.oid = class.relnamespace,
  outbox_home.outbox_next_flags(served.outbox_table, served.shards, served.shard, max_rows) AS flag
  WHERE served.slot_name = slot AND served.relay <> 'polling' AND pg_has_role(class.relowner, 'USAGE')
    AND outbox_home.outbox_is_published(served.outbox_table, publication)
  ORDER BY flag.lsn, flag.position LIMIT max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_fallback(text, text, integer) IS
  'Private: the oldest fallback rows that the connector of a slot has to publish.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Statistics from before an outage show an empty table, and the planner would then sort the whole backlog.
CREATE FUNCTION outbox_next_flags(outbox regclass, shards integer, shard integer, max_rows integer) RETURNS SETOF outbox_fallback
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_sort = off
AS $function$
BEGIN
  RETURN QUERY
  SELECT * FROM outbox_home.outbox_fallback
  WHERE outbox_table = outbox AND lsn >= (SELECT outbox_home.outbox_first_flag(outbox, shards, shard)) AND mod(shard_hash, shards) = shard
  ORDER BY outbox_table, lsn, position LIMIT max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_next_flags(regclass, integer, integer, integer) IS 'Private: part of outbox_cdc_fallback.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_register(slot text, publication text, messages boolean, carries_bytes boolean DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  cluster CONSTANT text := outbox_home.outbox_cluster();
  this_system CONSTANT bigint := (SELECT system_identifier FROM pg_control_system());
  entry outbox_home.outbox_registry;
  published_by text;
  -- A bookmark shows that this server has examined the flags before.
  may_have_inherited_flags CONSTANT boolean :=
    NOT outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_fallback$name$::regclass)
    OR outbox_home.outbox_bookmark('inherited flags'::text, slot, cluster, false) IS NULL;
BEGIN
  -- An outbox that was never given a slot takes the one that reads it.
  FOR entry IN
    UPDATE outbox_home.outbox_registry SET slot_name = slot, publication_name = publication
    WHERE relay = 'unknown' AND slot_name = 'outbox' AND shards = 1 AND slot <> 'outbox'
      AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots AS known WHERE known.slot_name = 'outbox')
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = 'outbox' AND s.database = current_database())
      AND outbox_home.outbox_is_owned(outbox_table)
      AND outbox_home.outbox_slot_check(outbox_table, slot, publication, NULL::text) IS NULL
    RETURNING *
  LOOP
    PERFORM outbox_home.outbox_regenerate(entry.outbox_table);
  END LOOP;

  IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> cluster) THEN
    PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
  END IF;
  PERFORM outbox_home.outbox_note_slot_skip(slot);
  PERFORM outbox_home.outbox_prove_slot(slot, publication, false);
  INSERT INTO outbox_home.outbox_slots AS known (slot_name, relay_publication, relay_cluster, relay_lsn)
  SELECT slot, publication, cluster, confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot
  ON CONFLICT (slot_name) DO UPDATE
  SET relay_publication = publication, relay_cluster = cluster, relay_lsn = excluded.relay_lsn
  WHERE (known.relay_publication, known.relay_cluster) IS DISTINCT FROM (publication, cluster) OR known.relay_lsn IS NULL;

  -- The rows of a restored dump or an upgraded cluster are older than everything in this WAL. They keep their order.
  IF may_have_inherited_flags THEN
    UPDATE outbox_home.outbox_fallback AS flag SET lsn = '0/0'::pg_lsn + inherited.rank, system_identifier = this_system
    FROM (
      SELECT outbox_table, position, id, dense_rank() OVER (ORDER BY lsn) AS rank FROM outbox_home.outbox_fallback
      WHERE system_identifier <> this_system OR lsn > (SELECT pg_current_wal_insert_lsn())) AS inherited
    WHERE (flag.outbox_table, flag.position, flag.id) = (inherited.outbox_table, inherited.position, inherited.id);
    IF FOUND THEN
      PERFORM outbox_home.outbox_void_flag_bookmarks(outbox_table, 0, 0) FROM outbox_home.outbox_registry;
    END IF;
    IF outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_fallback$name$::regclass) THEN
      PERFORM outbox_home.outbox_set_bookmark('inherited flags'::text, slot, cluster, 0::numeric, true);
    END IF;
  END IF;

  FOR entry IN
    SELECT registered.* FROM outbox_home.outbox_registry AS registered JOIN outbox_home.outbox_shards AS shard USING (outbox_table)
    WHERE shard.slot_name = slot AND outbox_home.outbox_is_owned(outbox_table)
    ORDER BY outbox_table
  LOOP
    published_by := outbox_home.outbox_publication_entry(entry.outbox_table, entry.publication_name::name, entry.shards);
    IF entry.publication_entry <> published_by THEN
      UPDATE outbox_home.outbox_registry
      SET publication_entry = published_by, possible_gap_at = clock_timestamp(),
          possible_gap = format('publication "%s" was changed or recreated, which events written at that moment can miss', publication)
      WHERE outbox_table = entry.outbox_table;
    END IF;
    CONTINUE WHEN NOT outbox_home.outbox_is_published(entry.outbox_table, publication);

    IF entry.relay IN ('unknown', 'polling') OR entry.relay = 'cdc' AND messages <> (entry.messages_until = 'infinity') THEN
      -- The other kind of relay may be registering at the same time.
      PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
      PERFORM outbox_home.outbox_set_relay(
        CASE WHEN (outbox_home.outbox_entry(entry.outbox_table)).relay IN ('unknown', 'cdc') THEN 'cdc' ELSE 'switching' END::text,
        messages, entry.outbox_table);
    END IF;
    PERFORM outbox_home.outbox_note_payloads(entry.outbox_table, slot, carries_bytes);
    UPDATE outbox_home.outbox_registry SET publication_entry = published_by
    WHERE outbox_table = entry.outbox_table AND publication_entry IS NULL;
    -- From here on, outbox_status can count the rows that the slot has missed.
    IF outbox_home.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards) IS NULL
       AND outbox_home.outbox_relay_obstacle(entry.outbox_table, NULL::name, NULL::name, NULL::integer) IS NULL THEN
      PERFORM outbox_home.outbox_start_marks(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards);
    END IF;
  END LOOP;
  PERFORM outbox_home.outbox_advance_bookmarks(slot);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_register(text, text, boolean, boolean) IS
  'Private: registers OutboxCdcSource for the outboxes of its slot, and records what has changed behind its back.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_flag_fallback(
  outbox regclass, positions bigint[], ids uuid[], aggregate_ids text[], is_retained boolean
) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  after_insert pg_lsn;
BEGIN
  LOCK TABLE outbox_home.outbox_fallback IN ROW EXCLUSIVE MODE; -- before the LSN, as outbox_advance_flag_bookmark explains
  after_insert := outbox_home.outbox_wal_end();
  INSERT INTO outbox_home.outbox_fallback (outbox_table, lsn, position, id, shard_hash, system_identifier, retained)
  SELECT outbox, after_insert, event.position, event.id, hashtextextended(event.aggregate_id, 0) & 9223372036854775807,
         server.system_identifier, is_retained
  FROM unnest(positions, ids, aggregate_ids) AS event (position, id, aggregate_id), pg_control_system() AS server
  ON CONFLICT (outbox_table, position, id) DO UPDATE SET lsn = excluded.lsn, retained = excluded.retained;
END
$function$;

COMMENT ON FUNCTION outbox_flag_fallback(regclass, bigint[], uuid[], text[], boolean) IS
  'Private: flags rows that were just inserted as fallback rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_settle_copies(slot text, max_rows integer, OUT restored bigint, OUT deleted bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  position_now record;
  passed_from pg_lsn;
  served outbox_home.outbox_shards;
  scope text;
  start pg_lsn;
  batch record;
BEGIN
  restored := outbox_home.outbox_restore_copies(slot, max_rows);
  -- A transaction that wrote before restart_lsn has committed before confirmed_flush_lsn. The slot is read first, so
  -- that the next statement notices if it was recreated.
  SELECT restart_lsn, confirmed_flush_lsn INTO position_now FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';
  SELECT read_from INTO passed_from FROM outbox_home.outbox_copying JOIN outbox_home.outbox_slots USING (slot_name) JOIN pg_control_system() USING (system_identifier)
  WHERE slot_name = slot AND relay_lsn >= position_now.confirmed_flush_lsn;

  deleted := 0;
  FOR served IN SELECT * FROM outbox_home.outbox_shards WHERE slot_name = slot AND passed_from IS NOT NULL LOOP
    scope := concat_ws(' ', served.outbox_table::oid, served.shards, served.shard);
    start := greatest(passed_from, '0/0'::pg_lsn + outbox_home.outbox_bookmark('passed copies'::text, scope, passed_from::text, true));
    WITH passed AS (
      DELETE FROM outbox_home.outbox_copies WHERE ctid = ANY (ARRAY(
        SELECT row_id FROM outbox_home.outbox_next_copies(served.outbox_table, served.shards, served.shard, start, position_now.restart_lsn, max_rows)))
      RETURNING lsn)
    SELECT count(*) AS copies, max(lsn) AS last_lsn INTO batch FROM passed;
    deleted := deleted + batch.copies;
    IF restored = 0 AND outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_copies$name$::regclass) THEN
      start := greatest(start, coalesce(batch.last_lsn, position_now.restart_lsn));
      PERFORM outbox_home.outbox_set_bookmark('passed copies'::text, scope, passed_from::text, start - '0/0', false);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle_copies(text, integer) IS
  'Private: restores a batch of the safety copies that a slot has lost, and deletes one of those that it has passed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_copies_since(outbox regclass) RETURNS timestamptz
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT min(written_at) FROM outbox_home.outbox_shards AS served LEFT JOIN outbox_home.outbox_copying USING (slot_name),
    outbox_home.outbox_bookmark('passed copies'::text, concat_ws(' ', outbox::oid, shards, shard), read_from::text, false) AS start,
    outbox_home.outbox_next_copies(outbox, shards, shard, '0/0'::pg_lsn + coalesce(start, 0), 'FFFFFFFF/FFFFFFFF'::pg_lsn, 1)
  WHERE served.outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_copies_since(regclass) IS
  'Returns when the event of the oldest safety copy was written, or NULL if the outbox has no copies.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Otherwise they would look like progress once the clock has reached them. With acknowledged_at at -infinity, writers
-- copy every event, and outbox_beat distrusts the connector, which can still report times of the former clock.
CREATE FUNCTION outbox_forget_future_times(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH future AS (DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = slot AND beat_at > (SELECT clock_timestamp()) RETURNING 1)
  UPDATE outbox_home.outbox_copying AS state
  SET enabled_at = clock_timestamp(), acknowledged_at = '-infinity', forced_at = NULL, spilled_at = NULL
  WHERE slot_name = slot AND (outbox_home.outbox_has_future_times(state) OR EXISTS (TABLE future))
$function$;

COMMENT ON FUNCTION outbox_forget_future_times(text) IS
  'Private: discards the times of a slot that were stored before the clock was set back.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- outboxctl spill sets forced_at one second ahead.
CREATE FUNCTION outbox_has_future_times(state outbox_copying) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(
    greatest(state.enabled_at, state.acknowledged_at, state.spilled_at, state.forced_at - interval '1 second') > clock_timestamp(), false);
END
$function$;

COMMENT ON FUNCTION outbox_has_future_times(outbox_copying) IS
  'Private: whether the server''s clock has been set back since these times were stored. They then prove nothing.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_has_lost_copies(slot text) RETURNS boolean
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM outbox_home.outbox_shards AS served
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database() AND s.wal_status <> 'lost'
    LEFT JOIN outbox_home.outbox_copying AS state ON state.slot_name = slot AND s.slot_name IS NOT NULL AND outbox_home.outbox_slot_skip(slot) IS NULL,
    outbox_home.outbox_next_copies(
      outbox_table, shards, shard, '0/0'::pg_lsn, coalesce(state.read_from, s.confirmed_flush_lsn, 'FFFFFFFF/FFFFFFFF'), 1)
    WHERE served.slot_name = slot)
$function$;

COMMENT ON FUNCTION outbox_has_lost_copies(text) IS
  'Private: whether a missing or moved slot has left safety copies to restore. It changes nothing.';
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
    CONTINUE WHEN state.healthy_age IS NULL;
    -- A writer keeps the answer for a second.
    CONTINUE WHEN NOT outbox_home.outbox_has_future_times(state)
      AND (clock_timestamp() + interval '1 second' >= outbox_home.outbox_copying_starts(state, copy_after)) IS NOT TRUE;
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_next_copies(outbox regclass, of_shards integer, of_shard integer, start pg_lsn, before pg_lsn, max_rows integer)
RETURNS TABLE (row_id tid, lsn pg_lsn, written_at timestamptz, bytes integer)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
  SELECT ctid, lsn, written_at, pg_column_size(event) FROM outbox_home.outbox_copies
  WHERE outbox_table = outbox AND shards = of_shards AND shard = of_shard AND lsn >= start AND lsn < before
  ORDER BY lsn, tiebreaker LIMIT max_rows
$function$;

COMMENT ON FUNCTION outbox_next_copies(regclass, integer, integer, pg_lsn, pg_lsn, integer) IS
  'Private: the first safety copies of a shard between two LSNs, read by the index whatever the statistics say.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_note_acknowledged(slot text, declared_age interval, acknowledged timestamptz) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  state outbox_home.outbox_copying;
  open_at_new_rule text[];
BEGIN
  PERFORM outbox_home.outbox_track_copies(slot);
  SELECT * INTO state FROM outbox_home.outbox_copying WHERE slot_name = slot FOR UPDATE;
  -- Until the first acknowledgment, writers have counted from enabled_at. An older one starts their copies only now.
  IF state.acknowledged_at IS NULL AND acknowledged < state.enabled_at THEN
    state.enabled_at := clock_timestamp();
  END IF;
  -- A restarted task first reports the old heartbeats that its slot repeats.
  state.acknowledged_at := greatest(state.acknowledged_at, acknowledged);

  SELECT basis::text[] INTO open_at_new_rule FROM outbox_home.outbox_bookmarks WHERE subject = 'open at new rule' AND scope = slot;
  IF FOUND AND state.acknowledged_at >= state.enabled_at THEN
    state.enabled_at := clock_timestamp();
    DELETE FROM outbox_home.outbox_bookmarks
    WHERE subject = 'open at new rule' AND scope = slot AND NOT open_at_new_rule && outbox_home.outbox_open_transactions();
  END IF;

  UPDATE outbox_home.outbox_copying
  SET healthy_age = declared_age, relay_cluster = outbox_home.outbox_cluster(), enabled_at = state.enabled_at, acknowledged_at = state.acknowledged_at
  WHERE slot_name = slot;
  IF state.healthy_age IS DISTINCT FROM declared_age THEN
    PERFORM outbox_home.outbox_note_new_rule(slot);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_note_acknowledged(text, interval, timestamp with time zone) IS
  'Private: the part of outbox_beat that decides when writers store safety copies.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- A transaction that is open when the rule for copying changes can have events without copies. outbox_beat therefore
-- postpones enabled_at until these have ended. A crash ends them too, so the list needs no logged table.
CREATE FUNCTION outbox_note_new_rule(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_copying SET enabled_at = clock_timestamp() WHERE slot_name = slot;
  SELECT outbox_home.outbox_set_bookmark('open at new rule'::text, slot, open::text, NULL::numeric, true)
  FROM outbox_home.outbox_open_transactions() AS open WHERE cardinality(open) > 0;
$function$;

COMMENT ON FUNCTION outbox_note_new_rule(text) IS 'Private: records that the rule for copying has changed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_open_transactions() RETURNS text[]
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT ARRAY(
    SELECT backend_xid::text FROM pg_stat_activity
    WHERE datname = current_database() AND backend_xid IS NOT NULL AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
    UNION ALL
    SELECT transaction::text FROM pg_prepared_xacts WHERE database = current_database())
$function$;

COMMENT ON FUNCTION outbox_open_transactions() IS
  'Private: the other transactions of this database that have written something.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_restore_copies(slot text, max_rows integer) RETURNS bigint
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
    WHERE outbox_table = served.outbox_table AND shards = ANY (ARRAY(SELECT generate_series(1, 64) EXCEPT SELECT served.shards));
    IF FOUND THEN
      DELETE FROM outbox_home.outbox_bookmarks WHERE subject IN ('restored copies', 'passed copies');
    END IF;
    -- The events of a restored dump or an upgraded cluster are older than everything in this WAL.
    restored := restored + outbox_home.outbox_restore_shard(
      slot, served.outbox_table, served.shards, served.shard, due_before, max_rows,
      CASE WHEN state.system_identifier <> this_system THEN '0/1'::pg_lsn END);
  END LOOP;

  IF state.system_identifier <> this_system AND (max_rows IS NULL OR restored = 0) THEN
    DELETE FROM outbox_home.outbox_copying WHERE slot_name = slot;
  END IF;
  IF restored > 0 THEN -- recovery reports the total of its session
    PERFORM set_config(
      'outbox.restored_copies', (coalesce(nullif(current_setting('outbox.restored_copies', true), '')::bigint, 0) + restored)::text, false);
  END IF;
  RETURN restored;
END
$function$;

COMMENT ON FUNCTION outbox_restore_copies(text, integer) IS
  'Private: turns the safety copies that a slot has not provably delivered, and no longer can, into fallback rows. Without max_rows, it takes all.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_secured_until(slot text) RETURNS timestamptz
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT greatest(
    (SELECT max(acknowledged) FROM outbox_home.outbox_heartbeat WHERE slot_name = slot AND beat_at <= clock_timestamp()),
    (SELECT spilled_at FROM outbox_home.outbox_copying WHERE slot_name = slot AND spilled_at <= clock_timestamp()))
$function$;

COMMENT ON FUNCTION outbox_secured_until(text) IS
  'Private: the time up to which the events of a slot are delivered or stored.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_set_copy_after(after text, outbox regclass DEFAULT 'outbox') RETURNS void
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
    PERFORM outbox_home.outbox_forget_future_times(slot_name) FROM outbox_home.outbox_shards WHERE outbox_table = outbox;
    PERFORM outbox_home.outbox_note_new_rule(slot_name) FROM outbox_home.outbox_shards WHERE outbox_table = outbox;
  END IF;
  PERFORM outbox_home.outbox_regenerate(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_set_copy_after(text, regclass) IS
  'Sets how long Kafka may acknowledge nothing before writers also store a safety copy of each transient event: an interval, `never`, or `default`. That is 30 seconds, or longer if the connector reports less often. With `0s`, every event is copied. It needs OutboxCdcSource 0.6.0 or later.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_held_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT 'held_stranded', format(
    'Events of %s are held for slot "%s", but no connector releases them, and later events of their aggregates can pass them. Run OutboxCdcSource with on.violation=park on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM outbox_home.outbox_held_slots
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM outbox_home.outbox_held WHERE slot_name = known.slot_name AND place > 0 AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT 'held_stranded', format(
    'Events of %s were spilled from slot "%s", but no connector sends them, and later events can pass them. Run OutboxCdcSource 0.5.0 or later on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM outbox_home.outbox_spills
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM outbox_home.outbox_held WHERE slot_name = known.slot_name AND place < 0 AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT waiting.state, format(waiting.text || ' If the topic is a mistake, correct or discard them by ID; the oldest is %s.', outbox, held.topic, held.event_id)
  FROM (VALUES
    ('topic_denied', 'Events of %s are held, because the connector may not write to topic "%s". Grant its producer Write on that topic; they then follow in order.'),
    ('topic_missing', 'Events of %s are held, because topic "%s" does not exist and nothing creates it. Create it; they then follow in order.')
  ) AS waiting (state, text),
  outbox_home.outbox_oldest_held(outbox, waiting.state) AS held
  UNION ALL
  SELECT 'topic_held', format(
    'All events of %s for topic "%s" are held, because several have failed with %s. They follow when event %s is retried or discarded.',
    outbox, topic, reason, event_id)
  FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = 'parked' AND holds_topic
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_held_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- scripts/migration writes the list. It is not a table, because tests truncate tables and a dump can omit their rows.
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
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_align_owners', ''),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_headroom', 'jsonb, jsonb'),
    ('function', 'outbox_await_slot', 'text'),
    ('function', 'outbox_await_transactions', 'text'),
    ('function', 'outbox_await_writers', 'regclass[]'),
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
    ('function', 'outbox_cdc_probe', 'text, regclass'),
    ('function', 'outbox_cdc_probe_lost', 'text, regclass, text'),
    ('function', 'outbox_cdc_register', 'text, text, boolean, boolean'),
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
    ('function', 'outbox_create_function', 'regclass, text, regtype, text, text, text, text, regprocedure, text'),
    ('function', 'outbox_create_overload', 'regclass, text, text, text, text, text, text'),
    ('function', 'outbox_create_partitioned', 'text, text, integer, text, text, integer'),
    ('function', 'outbox_create_partitions', 'regclass, integer, date'),
    ('function', 'outbox_create_polling', 'regclass'),
    ('function', 'outbox_create_replay_trigger', 'regclass'),
    ('function', 'outbox_create_table', 'regclass, text, text'),
    ('function', 'outbox_create_wrapper', 'regclass, text, text, text, text, text'),
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_direct_writers', 'regclass'),
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('function', 'outbox_discard_stale_marks', 'regclass'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass, name[]'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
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
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_first_flag', 'regclass, integer, integer'),
    ('function', 'outbox_first_held', 'regclass, text'),
    ('function', 'outbox_first_spilled', 'text'),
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
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, transaction_id, relation, change'),
    ('function', 'outbox_held_basis', 'boolean'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, session_place, operator_changes'),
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
    ('table', 'outbox_slots', 'slot_name, decodable_with, undecodable_at, in_repair, relay_publication, relay_cluster, relay_lsn'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('table', 'outbox_spills', 'slot_name, relay_session, is_served, obstacle, checked_at, last_place, last_lsn, last_transaction, last_micros, offset_micros, system_identifier, inherited_place'),
    ('function', 'outbox_start_marks', 'regclass, name, name, integer'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, messages, max_event_age, fallback_rows, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, fallback_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, fallback_rows_estimated, parked_events_estimated, unfinished_check'),
    ('function', 'outbox_take_slot', 'outbox_adoptions'),
    ('function', 'outbox_takeover_problem', 'text, text'),
    ('function', 'outbox_template_append', 'regclass, text, regproc'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_call', 'regclass, text'),
    ('function', 'outbox_template_copy', 'regclass, text'),
    ('function', 'outbox_template_copy_setting', 'regclass'),
    ('function', 'outbox_template_emit', 'regclass, text, regproc, regproc'),
    ('function', 'outbox_template_emit_refusal', 'regclass'),
    ('function', 'outbox_template_events', ''),
    ('function', 'outbox_template_fallback', 'regclass'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_refusal', 'regclass, regproc, text'),
    ('function', 'outbox_template_relay', 'regclass, text[], text[], text[]'),
    ('function', 'outbox_template_topics', 'regclass'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_template_write', 'regclass, text, regproc'),
    ('function', 'outbox_topic_condition', 'regclass'),
    ('function', 'outbox_track_copies', 'text'),
    ('function', 'outbox_try_adoption', 'outbox_adoptions, integer, interval, interval'),
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_uuidv7', ''),
    ('function', 'outbox_void_flag_bookmarks', 'regclass, integer, integer'),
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
-- scripts/migration sets the number. Roles without privileges read it from pg_proc, so that line must keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 25 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
    PERFORM outbox_home.outbox_set_relay(CASE registered WHEN 'cdc' THEN 'switching' ELSE 'polling' END::text, false, outbox);
  END IF;
  PERFORM outbox_home.outbox_note_payloads(outbox, 'polling relay'::text, carries_bytes);
  PERFORM outbox_home.outbox_prune_polled_flags(outbox);
  RETURN outbox_home.outbox_relay_problem(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_polling_register(regclass, boolean) IS
  'Private: registers the polling relay, and returns a warning for its log or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- It stops after a page whose rows are all still waiting, and the next call continues behind that page.
CREATE FUNCTION outbox_prune_polled_flags(outbox regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  page CONSTANT integer := 1000;
  max_pages CONSTANT integer := 300;
  resumed CONSTANT bigint := outbox_home.outbox_bookmark('polled flags'::text, outbox::oid::text, ''::text, true);
  after bigint := coalesce(resumed, -9223372036854775807);
  examined bigint;
  pruned bigint;
BEGIN
  IF NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint)) THEN
    RETURN; -- another task is doing it
  END IF;
  FOR number IN 1 .. max_pages LOOP
    EXECUTE format(
      'WITH page AS (SELECT ctid, position, id FROM %1$s WHERE outbox_table = $1 AND position > $2 ORDER BY position LIMIT $3),
       pruned AS (
         DELETE FROM %1$s WHERE ctid = ANY (ARRAY(
           SELECT ctid FROM page
           WHERE NOT EXISTS (SELECT FROM %2$s WHERE id = page.id AND position = page.position AND published_at IS NULL OFFSET 0)))
         RETURNING 1)
       SELECT count(*), max(position), (SELECT count(*) FROM pruned) FROM page', $name$outbox_home.outbox_fallback$name$, outbox)
    INTO examined, after, pruned USING outbox, after, page;
    EXIT WHEN examined < page OR pruned = 0;
  END LOOP;
  IF examined = page OR resumed IS NOT NULL THEN
    PERFORM outbox_home.outbox_set_bookmark('polled flags'::text, outbox::oid::text, ''::text, CASE WHEN examined = page THEN after END::numeric, true);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_prune_polled_flags(regclass) IS 'Private: outbox_prune_flags for a caller that repeats.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Restoring writes WAL, which every slot of the server has to retain. A slot whose reader runs releases it after a while.
-- One that has not moved by the deadline is not waited for again, and a slow one gives up half of what it has left.
-- "reserves" has the bytes to leave to each such slot, or null for one that is ignored.
CREATE FUNCTION outbox_await_headroom(INOUT reserves jsonb, INOUT waiting jsonb)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  reserve CONSTANT bigint := pg_size_bytes(current_setting('max_slot_wal_keep_size')) / 2;
  patience CONSTANT interval := coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '2 minutes');
  endangered CONSTANT jsonb := (
    SELECT jsonb_object_agg(slot_name, restart_lsn) FROM pg_replication_slots
    WHERE safe_wal_size < CASE WHEN reserves ? slot_name THEN (reserves ->> slot_name)::bigint ELSE reserve END);
  least_reserve CONSTANT bigint := pg_size_bytes('4MB'); -- about one batch
  slot record;
BEGIN
  IF endangered IS NULL THEN
    waiting := NULL;
  ELSIF waiting IS NULL THEN
    waiting := jsonb_build_object('until', clock_timestamp() + patience, 'slots', endangered);
    RAISE NOTICE 'Waiting up to % for these slots to release WAL, because restoring more could invalidate them: %.',
      patience, (SELECT string_agg(name, ', ') FROM jsonb_object_keys(endangered) AS name);
  ELSIF clock_timestamp() < (waiting ->> 'until')::timestamptz THEN
    PERFORM pg_sleep(0.25);
  ELSE
    FOR slot IN SELECT * FROM pg_replication_slots WHERE endangered ? slot_name LOOP
      IF to_jsonb(slot.restart_lsn) IS DISTINCT FROM waiting -> 'slots' -> slot.slot_name AND slot.safe_wal_size / 2 >= least_reserve THEN
        reserves := reserves || jsonb_build_object(slot.slot_name, slot.safe_wal_size / 2);
      ELSE
        reserves := reserves || jsonb_build_object(slot.slot_name, NULL);
        RAISE WARNING 'Slot "%" has released too little WAL within %, so the restore continues, and may invalidate it.', slot.slot_name, patience
          USING HINT = 'To keep that slot, interrupt this, start its reader or raise max_slot_wal_keep_size, and repeat the recovery.';
      END IF;
    END LOOP;
    waiting := NULL;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_await_headroom(jsonb, jsonb) IS
  'Private: one step of waiting until the other slots have half of their WAL limit left. Repeat it with its results until waiting is NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- The slot is now either decodable or gone.
CREATE OR REPLACE FUNCTION outbox_end_repair(slot text, publication text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  is_gone CONSTANT boolean := NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot);
BEGIN
  IF is_gone THEN
    PERFORM outbox_home.outbox_note_slot_gone(slot::name, 1); -- admin/3_slot.sql restores the copies, in batches
  ELSE
    PERFORM outbox_home.outbox_note_slot_skip(slot);
    INSERT INTO outbox_home.outbox_slots (slot_name, decodable_with)
    VALUES (slot, (SELECT oid FROM pg_publication WHERE pubname = publication))
    ON CONFLICT (slot_name) DO UPDATE SET decodable_with = excluded.decodable_with, undecodable_at = NULL, in_repair = false;
  END IF;
  -- Without OutboxCdcSource, nothing shows that a slot was recreated by hand. With no marks, every unpublished row is resent.
  DELETE FROM outbox_home.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot AND (is_gone OR relay <> 'cdc'));
END
$function$;

COMMENT ON FUNCTION outbox_end_repair(text, text) IS 'Private: part of the files in recovery/.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_note_slot_gone(slot name, shards integer) RETURNS boolean
LANGUAGE plpgsql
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
  DELETE FROM outbox_home.outbox_marks AS mark WHERE mark.slot_name = slot AND mark.shards = outbox_note_slot_gone.shards;
  RETURN FOUND OR was_known;
END
$function$;

COMMENT ON FUNCTION outbox_note_slot_gone(name, integer) IS
  'Private: outbox_slot_gone without restoring, so that the gap can be committed first.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_record_gap(slot text, reason text, is_slot_loss boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  noted CONSTANT timestamptz := clock_timestamp();
  entry outbox_home.outbox_registry;
  copied_since timestamptz;
  direct_writers text;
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
      AND NOT outbox_home.outbox_has_future_times(state)
      -- The migration may have been unable to regenerate the write functions.
      AND EXISTS (
        SELECT FROM pg_class JOIN pg_proc ON pronamespace = relnamespace AND proname = (relname || '_write')::name
        WHERE pg_class.oid = entry.outbox_table AND strpos(prosrc, outbox_home.outbox_template_copy_setting(entry.outbox_table)) > 0);
    direct_writers := CASE WHEN copied_since IS NOT NULL THEN outbox_home.outbox_direct_writers(entry.outbox_table) END;
    IF direct_writers IS NOT NULL THEN
      copied_since := NULL;
    END IF;
    CONTINUE WHEN copied_since <= outbox_home.outbox_secured_until(slot);

    UPDATE outbox_home.outbox_registry
    SET possible_gap = concat(reason, ', and events have no safety copies if they were written with INSERT and DELETE, as these roles can: ' || direct_writers),
        possible_gap_at = noted
    WHERE outbox_table = entry.outbox_table;
    INSERT INTO outbox_home.outbox_gap_starts (outbox_table, since)
    SELECT entry.outbox_table, min(secured) FROM outbox_home.outbox_shards, outbox_home.outbox_secured_until(slot_name) AS secured
    WHERE outbox_table = entry.outbox_table AND entry.possible_gap IS NULL AND outbox_home.outbox_is_plain_name(entry.publication_name)
    HAVING count(secured) = count(*) AND count(*) > 0
    ON CONFLICT DO NOTHING;
    DELETE FROM outbox_home.outbox_gap_starts WHERE outbox_table = entry.outbox_table AND since > clock_timestamp(); -- of a former clock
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Membership counts even without inheritance, because of SET ROLE. A superuser can bypass every check of ours, so one
-- counts only through the roles that were granted to it.
CREATE FUNCTION outbox_direct_writers(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH RECURSIVE acting (login, role) AS (
    SELECT oid, oid FROM pg_roles WHERE rolcanlogin
    UNION
    SELECT login, roleid FROM acting JOIN pg_auth_members AS membership ON member = role
    -- From PostgreSQL 16 on, the creator of a role is a member that can only administer it.
    WHERE NOT to_jsonb(membership) @> '{"inherit_option": false, "set_option": false}'),
  writers (name) AS (
    SELECT login::regrole::text FROM acting JOIN pg_roles ON pg_roles.oid = role WHERE NOT rolsuper
    GROUP BY login HAVING bool_or(has_any_column_privilege(role, outbox, 'INSERT')) AND bool_or(has_table_privilege(role, outbox, 'DELETE'))
    UNION
    SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END FROM pg_class, aclexplode(relacl)
    WHERE oid = outbox AND privilege_type = 'DELETE' AND grantee <> relowner AND pg_get_userbyid(grantee) !~ '^outbox_housekeeper(_|$)')
  SELECT string_agg(name, ', ' ORDER BY name) FROM writers
$function$;

COMMENT ON FUNCTION outbox_direct_writers(regclass) IS
  'Private: the roles that can write transient events without the write functions, and so without safety copies. NULL if there is none.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_restore_shard(
  slot text, outbox regclass, of_shards integer, of_shard integer, before pg_lsn, max_rows integer, flag_lsn pg_lsn) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  scope CONSTANT text := concat_ws(' ', outbox::oid, of_shards, of_shard);
  keeps_bookmark CONSTANT boolean :=
    max_rows IS NOT NULL AND flag_lsn IS NULL AND outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_copies$name$::regclass);
  basis text;
  batch tid[];
  reached pg_lsn := '0/0';
  restored bigint := 0;
BEGIN
  IF keeps_bookmark THEN
    basis := outbox_home.outbox_restore_basis(scope, before);
    reached := reached + coalesce(outbox_home.outbox_bookmark('restored copies'::text, scope, basis, true), 0);
  END IF;
  LOOP
    -- max_rows also limits the bytes, and so the WAL of one call.
    SELECT array_agg(row_id), coalesce(max(lsn), reached) INTO batch, reached
    FROM (
      SELECT row_id, lsn, sum(bytes) OVER (ORDER BY ordinality) - bytes AS bytes_before
      FROM outbox_home.outbox_next_copies(outbox, of_shards, of_shard, reached, before, least(max_rows, 10000)) WITH ORDINALITY) AS due
    WHERE max_rows IS NULL OR bytes_before < max_rows * 2048::bigint;
    EXIT WHEN batch IS NULL;
    IF outbox_home.outbox_restore_batch(outbox_home.outbox_entry(outbox), batch, flag_lsn) > 0 THEN
      PERFORM outbox_home.outbox_note_gap(slot, format('recovery dropped events of %s that repeat the ID of another event with different content', outbox));
    END IF;
    restored := restored + cardinality(batch);
    EXIT WHEN max_rows IS NOT NULL;
  END LOOP;

  IF restored > 0 THEN
    PERFORM outbox_home.outbox_void_flag_bookmarks(outbox, of_shards, of_shard);
  END IF;
  IF keeps_bookmark THEN
    reached := CASE WHEN restored = 0 THEN least(before, outbox_home.outbox_wal_end()) ELSE reached END;
    PERFORM outbox_home.outbox_set_bookmark('restored copies'::text, scope, basis, reached - '0/0', false);
  END IF;
  RETURN restored;
END
$function$;

COMMENT ON FUNCTION outbox_restore_shard(text, regclass, integer, integer, pg_lsn, integer, pg_lsn) IS
  'Private: restores the copies of one shard before an LSN, oldest first. Each row is due at flag_lsn, or else where it was written.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_restore_batch(entry outbox_registry, copies tid[], flag_lsn pg_lsn) RETURNS bigint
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
        SELECT (restored).*, number + $5 AS outbox_position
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
  INTO repeats USING entry.outbox_table, copies, flag_lsn, entry.relay <> 'polling', outbox_home.outbox_last_restored_position(entry.outbox_table);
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_last_restored_position(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  last_position bigint;
BEGIN
  EXECUTE format('SELECT position FROM %s WHERE published_at IS NULL AND position < 0 ORDER BY position DESC LIMIT 1', outbox) INTO last_position;
  RETURN coalesce(last_position, -4611686018427387904);
END
$function$;

COMMENT ON FUNCTION outbox_last_restored_position(regclass) IS 'Private: part of outbox_restore_batch.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- A transaction that was open at the first pass can add a copy before the bookmark, so their end causes a second pass.
CREATE FUNCTION outbox_restore_basis(scope text, before pg_lsn) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  first_pass CONSTANT numeric := coalesce(
    outbox_home.outbox_bookmark('first restore'::text, scope, before::text, true), pg_current_xact_id()::text::numeric);
BEGIN
  PERFORM outbox_home.outbox_set_bookmark('first restore'::text, scope, before::text, first_pass, false);
  RETURN concat_ws(' ', before, pg_snapshot_xmin(pg_current_snapshot())::text::numeric >= first_pass);
END
$function$;

COMMENT ON FUNCTION outbox_restore_basis(text, pg_lsn) IS 'Private: part of outbox_restore_shard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_slot_gone(slot name DEFAULT 'outbox', shards integer DEFAULT 1) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  gone text;
  was_known boolean := outbox_home.outbox_note_slot_gone(slot, shards);
BEGIN
  -- Before a new slot exists, which would deliver the restored rows again and have to retain their WAL.
  FOR gone IN SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard LOOP
    IF outbox_home.outbox_has_copies(gone) THEN
      PERFORM outbox_home.outbox_restore_copies(gone, NULL::integer);
      was_known := true;
    END IF;
  END LOOP;
  RETURN was_known;
END
$function$;

COMMENT ON FUNCTION outbox_slot_gone(name, integer) IS
  'For a missing or invalidated slot, restores the safety copies and discards what outbox_mark_published has recorded. Returns whether there was anything. If you create a slot without admin/3_slot.sql, call it and commit beforehand.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_spill_reader(slot text, session uuid, refusal text, stored_micros bigint,
  OUT is_offset_stale boolean, OUT inherited_until bigint, OUT end_lsn bigint, OUT transaction_id bigint, OUT micros bigint)
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  INSERT INTO outbox_home.outbox_spills AS known (slot_name, relay_session, obstacle)
  SELECT slot, session, refusal
  WHERE session IS NOT NULL OR NOT EXISTS (SELECT FROM outbox_home.outbox_spills WHERE slot_name = slot AND obstacle IS NOT DISTINCT FROM refusal)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = coalesce(session, known.relay_session), is_served = true, obstacle = refusal;
  UPDATE outbox_home.outbox_spills AS known
  SET offset_micros = CASE WHEN outbox_home.outbox_first_spilled(slot) IS NOT NULL THEN stored_micros ELSE offset_micros END,
      inherited_place = CASE WHEN known.system_identifier <> server.system_identifier THEN last_place ELSE inherited_place END,
      system_identifier = server.system_identifier
  FROM pg_control_system() AS server WHERE slot_name = slot AND session IS NOT NULL;
  SELECT offset_micros = stored_micros, inherited_place,
         CASE WHEN last_lsn <= pg_current_wal_insert_lsn() - '0/0' THEN last_lsn END, last_transaction, last_micros
  FROM outbox_home.outbox_spills WHERE slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_spill_reader(text, uuid, text, bigint) IS
  'Private: declares whether OutboxCdcSource wants spilled events. A session becomes their only reader, and learns the last spilled transaction.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_spill_state(slot text, is_check boolean,
  OUT first_place bigint, OUT end_lsn bigint, OUT transaction_id bigint, OUT micros bigint)
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  UPDATE outbox_home.outbox_spills SET checked_at = now()
  WHERE slot_name = (SELECT slot_name FROM outbox_home.outbox_spills WHERE slot_name = slot AND is_check FOR UPDATE SKIP LOCKED);
  SELECT outbox_home.outbox_first_spilled(slot),
         CASE WHEN last_lsn <= pg_current_wal_insert_lsn() - '0/0' THEN last_lsn END, last_transaction, last_micros
  FROM outbox_home.outbox_spills WHERE slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_spill_state(text, boolean) IS
  'Private: the first spilled event of a slot, and the last spilled transaction.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Examines the next 1,000 of the rows that outbox_missed_rows counts from. Behind a backlog, the relay moves a bookmark
-- past those that are flagged or held, so that a missed row is found even if the backlog does not shrink.
CREATE FUNCTION outbox_check_missed(outbox regclass, advances boolean, OUT missed bigint, OUT is_finished boolean)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  page CONSTANT integer := 1000;
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  baseline CONSTANT bigint := outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards);
  basis CONSTANT text := concat_ws(' ', baseline, pg_relation_filenode(outbox), pg_relation_filenode(flags));
  start CONSTANT bigint := outbox_home.outbox_bookmark('missed'::text, outbox::oid::text, basis, advances);
  first_missed bigint;
  last_examined bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*) FILTER (WHERE is_missed), count(*) < $4, min(position) FILTER (WHERE is_missed), max(position)
     FROM (
       SELECT position,
         NOT EXISTS (SELECT FROM %2$s AS flag WHERE (flag.outbox_table, flag.position, flag.id) = ($1, event.position, event.id) OFFSET 0)
         AND NOT EXISTS (SELECT FROM %3$s AS held WHERE held.event_id = event.id AND held.outbox_table::oid::bigint = $1::oid::bigint OFFSET 0)
       FROM %1$s AS event WHERE published_at IS NULL AND position BETWEEN $2 AND $3 ORDER BY position LIMIT $4
     ) AS examined (position, is_missed)', outbox, flags, $name$outbox_home.outbox_held$name$)
  INTO missed, is_finished, first_missed, last_examined
  USING outbox, coalesce(start, -9223372036854775807), baseline, page;

  IF advances AND baseline IS NOT NULL AND (start IS NOT NULL OR NOT is_finished OR outbox_home.outbox_needs_bookmarks(flags)) THEN
    PERFORM outbox_home.outbox_set_bookmark(
      'missed'::text, outbox::oid::text, basis,
      coalesce(first_missed, CASE WHEN is_finished THEN baseline ELSE last_examined END + 1)::numeric, missed > 0 OR NOT is_finished);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_missed(regclass, boolean) IS
  'Private: outbox_missed_rows for callers that repeat. Unless it is finished, the number is a lower bound.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- A flag can outlive its row, so it looks up the rows of the first flags.
CREATE FUNCTION outbox_count_fallback(outbox regclass, shards integer, OUT events bigint, OUT oldest timestamptz)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
BEGIN
  EXECUTE format(
    'SELECT count(*), min(created_at) FROM (
       SELECT created_at
       FROM (
         SELECT position, id FROM %1$s
         WHERE outbox_table = $1 AND lsn >= (SELECT min(%3$s($1, $2, shard)) FROM generate_series(0, $2 - 1) AS shard)
         ORDER BY lsn, position OFFSET 0) AS flag,
       LATERAL (SELECT position, created_at, published_at FROM %2$s WHERE id = flag.id OFFSET 0) AS event
       WHERE event.position = flag.position AND published_at IS NULL LIMIT 10001) AS first_rows',
    flags, outbox, $name$outbox_home.outbox_first_flag$name$)
  INTO events, oldest USING outbox, shards;
  IF events > 10000 THEN
    events := greatest(events, outbox_home.outbox_estimate(flags, outbox, 'true'::text));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_count_fallback(regclass, integer) IS
  'Private: part of outbox_status. A number above 10,000 is an estimate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_count_held(outbox regclass, states text[]) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  counted CONSTANT bigint := (
    SELECT count(*) FROM (
      SELECT FROM unnest(states) AS kind, outbox_home.outbox_first_held(outbox, kind) AS start, LATERAL (
        SELECT FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = kind AND committed_at >= start OFFSET 0) AS held
      LIMIT 10001) AS found);
BEGIN
  IF counted <= 10000 THEN
    RETURN counted;
  END IF;
  RETURN greatest(counted, outbox_home.outbox_estimate($name$outbox_home.outbox_held$name$::regclass, outbox, format('state = ANY (%L)', states)));
END
$function$;

COMMENT ON FUNCTION outbox_count_held(regclass, text[]) IS
  'Private: the held events in these states. A number above 10,000 is an estimate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- A sample of evenly spaced pages needs no statistics, which trail a growing backlog and know nothing of a single outbox.
CREATE FUNCTION outbox_estimate(counted regclass, outbox regclass, condition text) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  pages CONSTANT bigint := pg_relation_size(counted) / current_setting('block_size')::integer;
  step CONSTANT bigint := pages / 200 + 1;
  in_sample bigint;
BEGIN
  EXECUTE format(
    $sample$SELECT sum(found) FROM generate_series($2 / 2, $3, $2) AS page, LATERAL (
      SELECT count(*) FILTER (WHERE outbox_table = $1 AND %s) FROM %s
      WHERE ctid > concat('(', page, ',0)')::tid AND ctid < concat('(', page + 1, ',0)')::tid) AS on_page (found)$sample$, condition, counted)
  INTO in_sample USING outbox, step, pages;
  RETURN in_sample * step;
END
$function$;

COMMENT ON FUNCTION outbox_estimate(regclass, regclass, text) IS
  'Private: about how many rows of one outbox a table has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_find_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
  is_used boolean;
  examined record;
BEGIN
  SELECT * INTO code, message FROM outbox_home.outbox_adoption_problem(outbox);
  IF code IS NOT NULL THEN
    RETURN;
  ELSIF entry.relay = 'switching' THEN
    code := 'relay_switching';
    message := format('%s is switching between relays, so writers keep every row. End the switch with outbox_set_relay (docs/operations/switching-relays.md).', outbox);
    RETURN;
  ELSIF entry.relay = 'polling' THEN
    SELECT 'polled_with_slot',
           format('%s is polled, but slot "%s" still retains WAL for it, and may hold events that polling cannot see. Follow docs/operations/switching-relays.md.', outbox, slot_name)
    INTO code, message
    FROM outbox_home.outbox_shards AS shard
    WHERE outbox_table = outbox AND outbox_home.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
    RETURN;
  ELSIF entry.retired_after IS NOT NULL THEN
    code := 'slot_retired';
    message := format('Events of %s stay in the table, because its slot has been retired. Run admin/2_publication.sql and admin/3_slot.sql for it to resume CDC.', outbox);
    RETURN;
  END IF;

  -- Slots are not transactional, so the two calls can disagree. The second one is the newer.
  SELECT checked, outbox_home.outbox_shard_obstacle(outbox, slot_name, publication_name, row_filter) INTO code, obstacle
  FROM outbox_home.outbox_shards, outbox_home.outbox_slot_check(outbox, slot_name, publication_name, row_filter) AS checked
  WHERE outbox_table = outbox AND checked IS NOT NULL ORDER BY shard LIMIT 1;
  IF obstacle IS NOT NULL THEN
    -- The migrations always create table outbox, also where only other outboxes are used.
    EXECUTE format('SELECT (SELECT min(position) FROM %s WHERE published_at IS NULL) IS NOT NULL', outbox) INTO is_used;
    IF is_used OR entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = outbox) THEN
      message := format('Events of %s stay in the table, because %s. Follow docs/operations/slot-recovery.md.', outbox, obstacle);
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot run, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSE
    code := 'rows_missed';
    SELECT * INTO examined FROM outbox_home.outbox_check_missed(outbox, false);
    message := CASE WHEN examined.missed > 0 THEN format(
      '%s has %s%s unpublished rows that its slot may have missed. Resend them (docs/operations/slot-recovery.md).',
      outbox, CASE WHEN NOT examined.is_finished THEN 'at least ' END, examined.missed) END;
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_find_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Unpublished rows up to the baseline were written before the slot could see them.
CREATE OR REPLACE FUNCTION outbox_missed_rows(outbox regclass)
RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  missed bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*) FROM (
       SELECT id, position FROM %s AS event
       WHERE published_at IS NULL AND position <= $1 AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $2))
       EXCEPT ALL SELECT id, position FROM %s WHERE outbox_table = $2) AS missed',
    outbox, $name$outbox_home.outbox_held$name$, $name$outbox_home.outbox_fallback$name$)
  INTO missed
  USING outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards), outbox;
  RETURN missed;
END
$function$;

COMMENT ON FUNCTION outbox_missed_rows(regclass) IS 'Private: the exact number, for recovery. It reads every unpublished row.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_oldest_held(outbox regclass, of_state text)
RETURNS TABLE (committed_at timestamptz, event_id uuid, topic text, reason text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
  SELECT committed_at, event_id, topic, reason FROM outbox_home.outbox_held
  WHERE outbox_table = outbox AND state = of_state AND committed_at >= (SELECT outbox_home.outbox_first_held(outbox, of_state))
  ORDER BY committed_at LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_oldest_held(regclass, text) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, messages boolean, max_event_age interval, fallback_rows bigint, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, fallback_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, fallback_rows_estimated boolean, parked_events_estimated boolean, unfinished_check text)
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
    unfinished_check := NULL;
    IF NOT outbox_home.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_find_problem(entry.outbox_table);
      IF problem IS NULL AND entry.relay <> 'polling' AND NOT (outbox_home.outbox_check_missed(entry.outbox_table, false)).is_finished THEN
        unfinished_check := 'rows_missed';
      END IF;
      SELECT * INTO fallback_rows, oldest_fallback FROM outbox_home.outbox_count_fallback(entry.outbox_table, entry.shards);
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
        FROM outbox_home.outbox_heartbeat AS beat
        WHERE beat.slot_name = shard.slot_name AND beat_at <= clock_timestamp()) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(outbox_home.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' AND entry.relay_since <= clock_timestamp() THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := relayed_until;
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           outbox_home.outbox_count_held(entry.outbox_table, '{parked}'::text[]) AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing, spilled}'::text[]) AS kind, outbox_home.outbox_oldest_held(entry.outbox_table, kind) AS oldest;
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
      SELECT format('; this affects every transaction that was open in that period (between %s and %s)',
                    to_char(since AT TIME ZONE 'UTC', iso), to_char((ends + '1 s') AT TIME ZONE 'UTC', iso))
      FROM outbox_home.outbox_gap_starts, (VALUES ('YYYY-MM-DD"T"HH24:MI:SS"Z"')) AS utc (iso),
      LATERAL (SELECT CASE WHEN noted_at = possible_gap_at THEN until ELSE possible_gap_at END) AS period (ends)
      WHERE outbox_table = entry.outbox_table), '');
    fallback_rows_estimated := coalesce(fallback_rows > 10000, false);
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
CREATE OR REPLACE FUNCTION outbox_read_until(slot text) RETURNS timestamptz
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT max(beat.beat_at)
  FROM outbox_home.outbox_heartbeat AS beat
  JOIN pg_control_system() AS server USING (system_identifier)
  JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database()
  WHERE beat.slot_name = slot AND beat.lsn <= s.confirmed_flush_lsn - '0/0' AND beat.beat_at <= clock_timestamp()
$function$;

COMMENT ON FUNCTION outbox_read_until(text) IS 'Private: the time of the newest heartbeat that a slot has confirmed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- PostgreSQL accepts two routines that differ only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_advance_bookmarks, outbox_advance_flag_bookmark, outbox_advance_held_bookmark, outbox_await_headroom, outbox_bookmark, outbox_bookmarks, outbox_check_missed, outbox_count_fallback, outbox_count_held, outbox_direct_writers, outbox_estimate, outbox_first_flag, outbox_first_held, outbox_first_spilled, outbox_flag_basis, outbox_forget_future_times, outbox_has_future_times, outbox_has_lost_copies, outbox_held_basis, outbox_last_restored_position, outbox_needs_bookmarks, outbox_next_copies, outbox_next_flags, outbox_note_acknowledged, outbox_note_new_rule, outbox_note_slot_gone, outbox_oldest_held, outbox_open_transactions, outbox_prune_polled_flags, outbox_read_status, outbox_restore_basis, outbox_set_bookmark, outbox_void_flag_bookmarks}';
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
-- The owner and the first privileges of new objects. admin/1_roles.sql decides what each role may do.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_advance_bookmarks, outbox_advance_flag_bookmark, outbox_advance_held_bookmark, outbox_await_headroom, outbox_bookmark, outbox_bookmarks, outbox_check_missed, outbox_count_fallback, outbox_count_held, outbox_direct_writers, outbox_estimate, outbox_first_flag, outbox_first_held, outbox_first_spilled, outbox_flag_basis, outbox_forget_future_times, outbox_has_future_times, outbox_has_lost_copies, outbox_held_basis, outbox_last_restored_position, outbox_needs_bookmarks, outbox_next_copies, outbox_next_flags, outbox_note_acknowledged, outbox_note_new_rule, outbox_note_slot_gone, outbox_oldest_held, outbox_open_transactions, outbox_prune_polled_flags, outbox_read_status, outbox_restore_basis, outbox_set_bookmark, outbox_void_flag_bookmarks}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_count_held", "outbox_read_status"], "poller": ["outbox_count_held", "outbox_read_status"], "monitor": ["outbox_count_held", "outbox_read_status"], "housekeeper": ["outbox_count_held", "outbox_read_status"]}';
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

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

DO $block$
DECLARE
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
  grantee text;
BEGIN
  FOR grantee IN
    SELECT CASE privilege.grantee WHEN 0::oid THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END
      || CASE WHEN is_grantable THEN ' WITH GRANT OPTION' ELSE '' END
    FROM pg_catalog.pg_proc, pg_catalog.aclexplode(proacl) AS privilege WHERE pg_proc.oid = 'outbox_read_status_v24()'::regprocedure::oid
  LOOP
    EXECUTE pg_catalog.concat('GRANT EXECUTE ON FUNCTION outbox_read_status(), outbox_count_held(regclass, text[]) TO ', grantee);
  END LOOP;

  -- Readers of the view queue behind each attempt. Before PostgreSQL 16, pg_dump keeps the view locked.
  SET LOCAL lock_timeout = '200ms';
  FOR attempts_left IN REVERSE 85 .. 0 LOOP
    BEGIN
      CREATE OR REPLACE VIEW outbox_status AS SELECT * FROM outbox_read_status();
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      IF attempts_left = 0 THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = 'Cannot replace outbox_status, because other transactions have kept it locked for a minute.',
          HINT = 'Run the migration again when no long transaction, such as pg_dump, uses the view.';
      END IF;
      PERFORM pg_catalog.pg_sleep(0.5);
    END;
  END LOOP;

  SET LOCAL lock_timeout = '3s'; -- long enough for autovacuum to yield
  CREATE INDEX outbox_held_topic_holders ON outbox_held (outbox_table) WHERE holds_topic AND state = 'parked';
  PERFORM pg_catalog.set_config('lock_timeout', callers_timeout, true);
END
$block$;

DROP FUNCTION outbox_read_status_v24();

COMMENT ON COLUMN outbox_status.fallback_rows_estimated IS
  'Whether fallback_rows is an estimate, which it is above 10,000. Zero always means none.';
COMMENT ON COLUMN outbox_status.parked_events_estimated IS 'Whether parked_events is an estimate, which it is above 10,000 under CDC.';
COMMENT ON COLUMN outbox_status.unfinished_check IS
  'The problem code that a backlog has kept from being ruled out so far, or NULL. It is rows_missed while OutboxCdcSource examines 1,000 more rows with each heartbeat. It needs no action.';
