-- Makes the start of the CDC relay, and its reading of a backlog, independent of the number of held events. It also ends
-- a bypass of the slot when the table's order comes into doubt.
--
-- Run it in one transaction, in the schema of V1. It does not block writers. The relay waits while outbox_held is indexed.
ALTER TABLE outbox_held_slots ADD COLUMN sorted_places jsonb NOT NULL DEFAULT '{}';
ALTER TABLE outbox_held ADD COLUMN is_first boolean NOT NULL DEFAULT false;
CREATE INDEX outbox_held_followers ON outbox_held (slot_name, place) WHERE NOT is_first;
CREATE INDEX outbox_held_unparked ON outbox_held (slot_name, place) WHERE state <> 'parked';
CREATE INDEX outbox_held_refused ON outbox_held (slot_name, place) WHERE is_refused AND state = 'parked';
ALTER TABLE outbox_baselines ADD COLUMN held_basis text, ADD COLUMN held_until bigint, ADD COLUMN trusted_until bigint;
ALTER TABLE outbox_removed ADD COLUMN last_position bigint;
DROP FUNCTION outbox_advance_waiting_bookmark(regclass);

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
  IF outbox_home.outbox_installed_version() <> 41 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 41 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the bookmarks of a slot's outboxes forward. A "bookmark" is a stored point at which a repeated index search can
-- start (see the table outbox_bookmarks). Without it, each query of outbox_status would have to step over the dead index
-- entries of delivered events. The connector OutboxCdcSource calls this function with each heartbeat, through
-- outbox_cdc_register.
--
-- Each outbox has one bookmark for its pending rows, and one for its held events. A bookmark is moved only if its table is
-- large, because a small table is cheap to search from the beginning. The connectors of all shards share the bookmarks, so
-- a connector skips an outbox while another one holds its advisory lock.
CREATE OR REPLACE FUNCTION outbox_advance_bookmarks(slot text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  small_bytes CONSTANT bigint := 128 * 1024;
  outbox regclass;
  settled bigint;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint));
    settled := NULL;
    IF outbox_home.outbox_table_bytes(outbox) > small_bytes THEN
      settled := outbox_home.outbox_advance_waiting_bookmark(outbox);
    END IF;
    IF pg_relation_size($name$outbox_home.outbox_held$name$) > small_bytes THEN
      PERFORM outbox_home.outbox_advance_held_bookmark(outbox);
      PERFORM outbox_home.outbox_advance_held_until(slot, outbox, settled);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_advance_bookmarks(text) IS
  'Private: moves the bookmarks of a slot. OutboxCdcSource does that with each heartbeat.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the bookmark of an outbox past its published rows. The bookmark is the value of the column "position" at
-- which the search for unpublished rows starts. Both relays call this function when they renew their registration.
--
-- Rows can commit out of the order of their positions. Suppose that row 11 has been published while row 10 is still
-- uncommitted. If the bookmark moved past row 11, the search would miss row 10. The bookmark therefore moves only past
-- "settled" positions. A position is settled when no further row can appear at or below it.
--
-- A writer locks the outbox before it gets a position, and keeps the lock until its commit is visible. The function uses
-- these locks to find a settled position:
-- 1. It reads the last position that was handed out, and then lists the transactions that have a writer's lock.
-- 2. It returns if the database has a transaction that is prepared for two-phase commit. When a transaction is prepared,
--    its locks change their holder. A listed writer could thus seem to have ended, although it has not committed.
-- 3. If the list is empty, the last position is settled. Otherwise, the function stores the last position together with the
--    list. Later calls keep that stored position and list until all listed transactions have ended. The stored position is
--    then settled.
-- 4. If a position is settled, the function scans for the first unpublished row. It moves the bookmark to that row, or to
--    just after the settled position, whichever is lower.
--
-- The scan of step 4 normally starts at the bookmark, so it misses an earlier row that someone has marked as unpublished
-- again. To find such a row, the relay treats the bookmark as expired every 10 minutes (see outbox_bookmark). The scan then
-- starts at the beginning of the outbox.
--
-- The function does nothing unless the isolation level is READ COMMITTED. It returns the settled position, if it has one.
CREATE FUNCTION outbox_advance_waiting_bookmark(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  of_outbox CONSTANT text := outbox::oid;
  current_basis CONSTANT text := outbox_home.outbox_waiting_basis(outbox);
  last_position CONSTANT bigint := outbox_home.outbox_last_position(outbox);
  writers CONSTANT text[] := ARRAY(
    SELECT virtualtransaction FROM pg_locks
    WHERE relation = outbox AND mode = 'RowExclusiveLock' AND granted AND pid IS DISTINCT FROM pg_backend_pid()
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database()));
  noted outbox_home.outbox_bookmarks;
  settled bigint;
  resumed bigint;
  first_waiting bigint;
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed'
    OR EXISTS (SELECT FROM pg_prepared_xacts WHERE database = current_database()) -- its locks change their holder
  THEN
    RETURN NULL;
  END IF;

  SELECT * INTO noted FROM outbox_home.outbox_bookmarks
  WHERE subject = 'waiting writers' AND scope = of_outbox AND server_started = pg_postmaster_start_time()
    AND starts_with(basis, current_basis || ':') AND start <= last_position;
  IF writers = '{}' THEN
    settled := last_position;
  ELSIF writers && string_to_array(split_part(noted.basis, ':', 2), ' ') THEN
    RETURN NULL;
  ELSE
    settled := noted.start;
    PERFORM outbox_home.outbox_set_bookmark(
      'waiting writers'::text, of_outbox, current_basis || ':' || array_to_string(writers, ' '), last_position::numeric, true);
  END IF;
  IF settled IS NULL THEN
    RETURN NULL;
  END IF;

  -- Once the bookmark has expired for the relay, this scan also finds a row that someone has marked as unpublished.
  IF outbox_home.outbox_bookmark('waiting'::text, of_outbox, current_basis, true) IS NOT NULL THEN
    resumed := outbox_home.outbox_first_waiting(outbox);
  END IF;
  EXECUTE format('SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT 1', outbox)
  INTO first_waiting USING coalesce(resumed, -9223372036854775807);
  PERFORM outbox_home.outbox_set_bookmark('waiting'::text, of_outbox, current_basis, least(first_waiting, settled + 1)::numeric, false);
  RETURN settled;
END
$function$;

COMMENT ON FUNCTION outbox_advance_waiting_bookmark(regclass) IS
  'Private: moves the bookmark of an outbox past its published rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lets the tables supply all rows of a slot's outboxes although the slot stays where it is, or ends that. The baselines stay
-- valid meanwhile, so the slot later passes over what the tables have supplied, and no gap is reported.
CREATE OR REPLACE FUNCTION outbox_cdc_bypass(slot text, is_on boolean) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A doubt that has just begun ends the bypass at an earlier position.
  SELECT outbox_home.outbox_check_doubt(slot, outbox) FROM outbox_home.outbox_served_by(slot) WHERE NOT is_on;
  UPDATE outbox_home.outbox_baselines
  SET baseline = CASE WHEN is_on THEN 9223372036854775807 ELSE outbox_home.outbox_highest_position(outbox_table) END,
      trusted_until = CASE WHEN is_on THEN outbox_home.outbox_last_position(outbox_table) END,
      taken_at = clock_timestamp(), taken_by = pg_current_xact_id()
  WHERE slot_name = slot AND is_on <> (baseline = 9223372036854775807)
    AND outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
$function$;

COMMENT ON FUNCTION outbox_cdc_bypass(text, boolean) IS 'Private: makes the CDC relay read the tables instead of its slot, or return to the slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether so many rows wait for a slot that reading them from the table is worth a switch. It examines only the
-- newest positions, and those only if an older one of them is pending, so a call without a backlog is cheap.
CREATE OR REPLACE FUNCTION outbox_cdc_has_backlog(slot text) RETURNS boolean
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
         SELECT FROM %1$s AS event WHERE published_at IS NULL AND position > greatest($1 - 4 * $2, $4) AND %2$s AND %3$s LIMIT $2) AS waiting) END$query$,
      served.outbox, coalesce(served.row_filter, 'true'), outbox_home.outbox_waiting_condition(served.outbox))
    INTO has_backlog USING outbox_home.outbox_last_position(served.outbox), min_rows, (outbox_home.outbox_entry(served.outbox)).shards,
      (outbox_home.outbox_stored_held_until(slot, served.outbox)).stored;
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
-- Returns whether rows wait for a slot that were written while the table's order may have been wrong. Whenever the basis of
-- the order has changed, all rows so far are in doubt, until none of them waits any more. The relay calls this function with
-- each heartbeat, so a doubt has normally ended long before the answer is needed.
--
-- During a bypass, each call notes in trusted_until how far the rows have the right order. A doubt makes that position the
-- baseline, so that the slot supplies the later rows. It repeats those of them that the table has already supplied.
CREATE OR REPLACE FUNCTION outbox_check_doubt(slot text, outbox regclass) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  checked_at CONSTANT timestamptz := clock_timestamp();
  last_position CONSTANT bigint := outbox_home.outbox_last_position(outbox);
  basis CONSTANT text := outbox_home.outbox_order_basis(outbox);
  stored outbox_home.outbox_baselines;
  is_in_doubt boolean;
BEGIN
  UPDATE outbox_home.outbox_baselines SET baseline = trusted_until, trusted_until = NULL
  WHERE slot_name = slot AND outbox_table = outbox AND trusted_until IS NOT NULL AND (order_basis <> basis OR last_position < trusted_until);
  UPDATE outbox_home.outbox_baselines SET trusted_until = last_position, taken_at = checked_at, taken_by = pg_current_xact_id()
  WHERE slot_name = slot AND outbox_table = outbox AND trusted_until < last_position;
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
-- Returns a value that changes when an outbox's sequence is altered, one of its triggers is turned off or on, a move fails,
-- or a connector that knows moves takes the place of one that does not.
CREATE OR REPLACE FUNCTION outbox_order_basis(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ',
    pg_relation_filenode(pg_get_serial_sequence(outbox::text, 'position')::regclass),
    (SELECT string_agg(xmin::text, ' ' ORDER BY tgname) FROM pg_trigger
     WHERE tgrelid = outbox AND (tgname = 'outbox_order' OR starts_with(tgname, 'outbox_removed_by_'))),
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
CREATE OR REPLACE FUNCTION outbox_note_removed() RETURNS trigger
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
    -- An older snapshot hides the rows that have committed since, and TRUNCATE removes them too.
    INSERT INTO outbox_home.outbox_removed
    SELECT outbox, -9223372036854775808, gen_random_uuid(), outbox_home.outbox_wal_end(), outbox_home.outbox_last_position(outbox)
    WHERE current_setting('transaction_isolation') IN ('repeatable read', 'serializable');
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
-- Returns whether outbox_removed lists every removed row whose change is still in a slot. The triggers must have been on since
-- before the slot's oldest transaction, whose ID is at least its catalog_xmin. An ID that is old enough to wrap around can
-- only make the answer false. A partition's triggers may be newer if they were created with it.
CREATE OR REPLACE FUNCTION outbox_lists_removed(slot text, outbox regclass) RETURNS boolean
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT (outbox_home.outbox_entry(outbox)).relay = 'cdc' AND count(*) FILTER (WHERE tgrelid = outbox) = 4
     AND bool_and(tgenabled = 'A' AND (age(pg_trigger.xmin) > age(s.catalog_xmin) OR pg_trigger.xmin = pg_inherits.xmin) IS TRUE)
  FROM pg_trigger LEFT JOIN pg_inherits ON inhrelid = tgrelid, pg_replication_slots AS s
  WHERE s.slot_name = slot AND starts_with(tgname, 'outbox_removed_by_')
    AND tgrelid IN (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox))
$function$;

COMMENT ON FUNCTION outbox_lists_removed(text, regclass) IS 'Private: whether outbox_removed is complete for a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the parked events of a slot that have "failed a task": Kafka, an SMT or a converter raised an error for the event,
-- and that error caused the Kafka Connect task to fail. The column outbox_held.is_refused marks these events. The CDC relay
-- calls this function to schedule automatic retries for some of them.
--
-- In the result, place is the event's sequence number in outbox_held, and aggregate_hash identifies its aggregate. attempts
-- counts the event's failures since an operator last retried it.
CREATE OR REPLACE FUNCTION outbox_cdc_failed_events(slot text) RETURNS TABLE (place bigint, aggregate_hash bigint, reason text, attempts integer)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT held.place, held.aggregate_hash, coalesce(held.reason, ''), held.attempts
  FROM (SELECT * FROM outbox_home.outbox_held WHERE slot_name = slot AND is_refused AND state = 'parked' OFFSET 0) AS held
  WHERE held.outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_registry)
  ORDER BY held.place
$function$;

COMMENT ON FUNCTION outbox_cdc_failed_events(text) IS
  'Private: the events of a slot that were parked after they had failed a task. The relay retries some of them by itself.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Reports whether an operator has acted on a held event of the slot since the CDC relay last called this function. A held
-- event is one that the relay cannot send yet, and has stored in outbox_held. The actions that count are a retry, a
-- discard, and a correction with outbox_correct_pending.
--
-- Each such action of an operator increments the counter outbox_held_slots.operator_changes, and "known" is the value that
-- the relay saw last. If the counter still has that value, the function returns no row.
--
-- If the counter has changed, the function returns its new value as "changes", and two lists of topics whose events have to
-- wait. missing_topics are the topics that do not exist. parked_topics are the topics that are blocked by a parked event.
--
-- An event is parked if the relay has failed to send it, for example because it is too large. A parked event normally
-- blocks only its own aggregate, but it blocks its whole topic if its column holds_topic is true. That column is set after
-- a repeated failure. Suppose that event A makes the Connect task fail, and is parked. Within ten minutes, while A is still
-- parked, event B of the same topic also makes the task fail. holds_topic is then set for B.
CREATE OR REPLACE FUNCTION outbox_cdc_held_changes(slot text, known bigint, OUT changes bigint, OUT missing_topics text[], OUT parked_topics text[])
RETURNS SETOF record
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT operator_changes,
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'topic_missing'),
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'parked' AND holds_topic)
  FROM outbox_home.outbox_held_slots WHERE slot_name = slot AND operator_changes <> known
$function$;

COMMENT ON FUNCTION outbox_cdc_held_changes(text, bigint) IS
  'Private: the topics that wait, unless no operator has retried or discarded an event since `known`.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the next page of a slot's events in outbox_held, so that the CDC relay can send them. That table has the events
-- that the relay could not send when they arrived.
--
-- The column "place" is an event's sequence number. The page begins with the first event that is not parked, and whose
-- place is greater than the argument "after". is_last is true for the slot's last event.
--
-- The "content" of an event is its outbox row, which is returned in the arrays column_names, column_types and column_texts.
-- The page has at most max_rows events, and ends earlier once the returned content has reached max_bytes.
--
-- The three arrays are NULL for an event that the relay must not send yet. There are two such cases:
-- - The event is parked, which means that an attempt to send it has failed, for example because it is too large.
-- - outbox_held still has an event of the same aggregate whose place lies before this page. That earlier event must be sent
--   first.
--
-- The subquery "oldest" finds the first event of an aggregate. Its unusual conditions and its ORDER BY force the planner to
-- use the index outbox_held_aggregate. With plain equalities, the planner could scan the primary key instead. The header of
-- outbox_cdc_held_among has the details.
CREATE OR REPLACE FUNCTION outbox_cdc_held_page(slot text, after bigint, max_rows integer, max_bytes bigint)
RETURNS TABLE (place bigint, is_last boolean, aggregate_hash bigint, topic text, state text, schema_name name, table_name name,
               column_names text[], column_types text[], column_texts text[])
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $function$
  WITH start AS MATERIALIZED (
    SELECT place FROM outbox_home.outbox_held WHERE slot_name = slot AND place > after AND state <> 'parked' ORDER BY place LIMIT 1),
  page AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_held WHERE slot_name = slot AND place >= (TABLE start) ORDER BY place LIMIT max_rows),
  behind AS MATERIALIZED (
    SELECT hash FROM (SELECT DISTINCT aggregate_hash FROM page) AS aggregates (hash),
    LATERAL (
      SELECT place FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
      ORDER BY aggregate_hash, slot_name, place LIMIT 1) AS oldest -- as in outbox_cdc_held_among
    WHERE oldest.place < (TABLE start)),
  sized AS (
    SELECT page.*, is_free, sum(bytes * is_free::integer) OVER (ORDER BY place ROWS UNBOUNDED PRECEDING) - bytes * is_free::integer AS bytes_before
    FROM page, LATERAL (SELECT state <> 'parked' AND aggregate_hash NOT IN (TABLE behind)) AS verdict (is_free))
  SELECT place, place = (SELECT max(place) FROM outbox_home.outbox_held WHERE slot_name = slot), aggregate_hash, topic, state,
         coalesce(home.nspname, 'public'), coalesce(class.relname, 'outbox'),
         CASE WHEN is_free THEN column_names END, CASE WHEN is_free THEN column_types END, CASE WHEN is_free THEN column_texts END
  FROM sized LEFT JOIN pg_class AS class ON class.oid = outbox_table LEFT JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE bytes_before < max_bytes
  ORDER BY place
$function$;

COMMENT ON FUNCTION outbox_cdc_held_page(text, bigint, integer, bigint) IS
  'Private: the next held events of a slot. Those that are parked, or wait for an event before the page, come without their columns.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a position up to which no row of an outbox waits for the relay of a slot, so that a new session need not examine
-- the rows of all held events again. outbox_advance_held_until stores that position.
--
-- A row that is loaded with a lower position is found only by the relay's next search of the whole table. The result
-- therefore lies before all rows unless it saves much work, and none of the oldest rows contradicts it.
CREATE FUNCTION outbox_cdc_held_until(slot text, outbox regclass) RETURNS bigint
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
         SELECT position, first_position, id, aggregate_id, published_at FROM %s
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
CREATE FUNCTION outbox_advance_held_until(slot text, outbox regclass, settled bigint) RETURNS void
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
  UPDATE outbox_home.outbox_baselines SET held_until = NULL
  WHERE slot_name = slot AND outbox_table = outbox AND held_until IS NOT NULL AND stored IS NULL;
  IF settled IS NULL OR settled <= stored OR outbox_home.outbox_sequence_fault(outbox) IS NOT NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$SELECT coalesce((
       SELECT position - 1 FROM (
         SELECT position, first_position, id, aggregate_id, published_at, row_number() OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS number
         FROM %s WHERE published_at IS NULL AND position > $1 AND position <= $2 ORDER BY position OFFSET 0) AS event
       WHERE number = $3 OR %s AND %s ORDER BY position LIMIT 1), $2)$query$,
    outbox, outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox))
  INTO reached USING coalesce(stored, -9223372036854775807), settled, max_rows;
  UPDATE outbox_home.outbox_baselines SET held_basis = basis, held_until = reached
  WHERE slot_name = slot AND outbox_table = outbox AND reached IS DISTINCT FROM stored;
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_until(text, regclass, bigint) IS 'Private: part of outbox_advance_bookmarks.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the stored position, or NULL if rows may have begun to wait before it. The basis changes when the outbox or
-- outbox_held is truncated, the sequence is altered, or the shards change.
CREATE FUNCTION outbox_stored_held_until(slot text, outbox regclass, OUT basis text, OUT stored bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  basis := concat_ws(' ', outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_basis(outbox),
                     pg_relation_filenode($name$outbox_home.outbox_held$name$));
  SELECT held_until INTO stored FROM outbox_home.outbox_baselines
  WHERE slot_name = slot AND outbox_table = outbox AND held_basis = basis AND held_until <= outbox_home.outbox_last_position(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_stored_held_until(text, regclass) IS 'Private: part of outbox_cdc_held_until.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Appends the events that the CDC relay cannot send yet to outbox_held. "events" is a JSON array with one object for each
-- event. Each event gets the next sequence number, which is called its "place". The function returns the last place that
-- was assigned before this call.
--
-- An event that has come through the slot has an LSN. An event that the relay has read from the outbox table has none.
--
-- 1. The function reserves the places. "session" identifies the relay's current connection to the slot. The relay has
--    registered that session with outbox_cdc_held_begin. The call fails if another session has since registered for the
--    slot.
-- 2. The function finds each event's outbox by the table name in the event. It uses default_outbox if that table has been
--    renamed or dropped.
-- 3. If an event is already stored, the function moves it to its new place at the end, to keep the events in the order of
--    the slot. Suppose that event A is still in flight to Kafka when the later event B is stored, and that the relay then
--    restarts. The slot sends ("repeats") A and B again. If A has to be stored this time, it gets a place after B. Moving B
--    to the end puts B behind A again. An event that was stored from the table keeps its place.
-- 4. The function inserts the events that are not stored yet, except those that an operator has discarded. The relay
--    checks outbox_held_discards itself, but an operator can discard an event between that check and this call.
CREATE OR REPLACE FUNCTION outbox_cdc_hold(slot text, session uuid, events jsonb) RETURNS bigint
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  place_before bigint;
  -- For the events of an outbox that was renamed or dropped.
  default_outbox CONSTANT regclass := coalesce(
    (SELECT min(outbox_table) FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'))::regclass,
    (SELECT min(outbox_table) FROM outbox_home.outbox_registry)::regclass);
BEGIN
  UPDATE outbox_home.outbox_held_slots SET last_place = last_place + jsonb_array_length(events)
  WHERE slot_name = slot AND relay_session = session
  RETURNING last_place - jsonb_array_length(events) INTO place_before;
  IF NOT FOUND THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another session has taken over slot "%s".', slot);
  END IF;

  WITH outboxes AS MATERIALIZED (
    SELECT outbox_table, nspname || '.' || relname AS table_name
    FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace),
  given AS MATERIALIZED (
    SELECT event.*, named.outbox, place_before + event.ordinality AS new_place,
           row_number() OVER (PARTITION BY event.hash ORDER BY event.ordinality) AS number_in_aggregate,
           (SELECT place FROM outbox_home.outbox_held AS held
            WHERE held.event_id = event.id AND held.slot_name || '' = slot AND (held.aggregate_hash = event.hash) IS TRUE
              AND CASE WHEN event.lsn IS NULL THEN held.outbox_table = named.outbox AND held.row_position = event.position
                       ELSE held.lsn = event.lsn AND coalesce(held.row_position = event.position, true) END LIMIT 1) AS old_place
    FROM ROWS FROM (jsonb_to_recordset(events) AS (
      id uuid, table_name text, lsn pg_lsn, micros bigint, hash bigint, topic text, state text, reason text,
      names text[], types text[], texts text[], position bigint)) WITH ORDINALITY AS event,
    LATERAL (SELECT coalesce(min(outbox_table)::regclass, default_outbox) FROM outboxes WHERE outboxes.table_name = event.table_name) AS named (outbox)),
  known AS MATERIALIZED (SELECT outbox_home.outbox_cdc_held_among(slot, ARRAY(SELECT hash FROM given WHERE number_in_aggregate = 1))),
  moved AS (
    UPDATE outbox_home.outbox_held AS held
    SET place = given.new_place, lsn = given.lsn, row_position = given.position, is_first = false,
        stored_lsn = CASE WHEN given.lsn IS NULL THEN outbox_home.outbox_wal_end() END FROM given
    WHERE given.old_place IS NOT NULL AND (held.slot_name, held.place) = (slot, given.old_place) AND held.lsn IS NOT NULL)
  INSERT INTO outbox_home.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts,
    column_names, column_types, column_texts, bytes, stored_lsn, row_position, is_first)
  SELECT slot, new_place, outbox, id, lsn, least(now(), to_timestamp(micros / 1e6)), hash, topic, state, reason, (state = 'parked')::integer,
         names, types, texts, (SELECT coalesce(sum(octet_length(value)), 0) FROM unnest(texts) AS value),
         CASE WHEN lsn IS NULL THEN outbox_home.outbox_wal_end() END, position,
         (number_in_aggregate = 1 AND hash NOT IN (TABLE known)) IS TRUE
  FROM given
  WHERE old_place IS NULL
    -- A discard settles its row, so a pending row that the relay has read from the table is another event.
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held_discards AS discard
      WHERE discard.event_id = given.id AND discard.slot_name || '' = slot
        AND CASE WHEN discard.table_of IS NULL THEN given.lsn = discard.lsn ELSE discard.table_of = given.outbox AND given.lsn < discard.lsn END);
  RETURN place_before;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_hold(text, uuid, jsonb) IS
  'Private: appends events to outbox_held, and returns the place before the first.';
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
--
-- Only an event that is stored behind another one can spoil the order. The function therefore checks only the aggregates that
-- have got such an event since its last call.
CREATE OR REPLACE FUNCTION outbox_cdc_sort_held(slot text, session uuid, outbox regclass, baseline bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  place_before CONSTANT bigint := outbox_home.outbox_cdc_hold(slot, session, '[]'::jsonb);
  sorted_place CONSTANT bigint := (SELECT (sorted_places ->> outbox::text)::bigint FROM outbox_home.outbox_held_slots WHERE slot_name = slot);
  moved bigint;
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  IF outbox_home.outbox_sequence_fault(outbox) IS NOT NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$WITH changed AS MATERIALIZED (
       SELECT DISTINCT aggregate_hash AS hash FROM %1$s WHERE slot_name = $1 AND place > $5 AND NOT is_first),
     own AS (
       SELECT place, aggregate_hash, event_id, row_position, count(*) OVER alike > 1 AND min(row_position) OVER alike <= $3 AS may_change
       FROM changed, LATERAL (SELECT * FROM %1$s WHERE aggregate_hash = hash OFFSET 0) AS held
       WHERE slot_name = $1 AND outbox_table = $2 WINDOW alike AS (PARTITION BY aggregate_hash)),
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
  USING slot, outbox, baseline, place_before, coalesce(sorted_place, 0);
  GET DIAGNOSTICS moved = ROW_COUNT;
  UPDATE outbox_home.outbox_held_slots
  SET last_place = last_place + moved, sorted_places = sorted_places || jsonb_build_object(outbox::text, last_place + moved) WHERE slot_name = slot;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sort_held(text, uuid, regclass, bigint) IS
  'Private: orders the held events up to a baseline by their positions.';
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
    ('table', 'outbox_baselines', 'slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, taken_at, taken_by, order_basis, doubted_until, held_basis, held_until, trusted_until'),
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
    ('function', 'outbox_cdc_held_until', 'text, regclass'),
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
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, stored_lsn, row_position, is_first'),
    ('function', 'outbox_held_basis', ''),
    ('function', 'outbox_held_condition', 'regclass'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, table_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, operator_changes, sorted_places'),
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
    ('table', 'outbox_removed', 'outbox_table, position, id, lsn, last_position'),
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
    ('function', 'outbox_stored_held_until', 'text, regclass'),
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
  SELECT 42 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the state of each given row, in the order of the two parallel arrays. A row that the relay still has to send is
-- "in_table" or "in_slot", depending on which of the two supplies it. A row that the slot supplies is "held_from_slot"
-- while its event is held. A row in outbox_removed is "removed", and so is a missing row that an entry for unknown
-- rows covers. Any other row is "done" if it is published, held or acknowledged, and "gone" if the table does not have it.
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
       CASE WHEN %5$s OR given.position <= (
         SELECT max(last_position) FROM %6$s WHERE outbox_table = $3 AND position = -9223372036854775808
           AND lsn >= (SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = $4)) THEN 'removed' ELSE 'gone' END)
     FROM unnest($1, $2) WITH ORDINALITY AS given (position, id, number) ORDER BY number$query$,
    outbox_home.outbox_waiting_condition(outbox), outbox_home.outbox_table_condition(slot, outbox), outbox_home.outbox_held_condition(outbox), outbox,
    format('EXISTS (SELECT FROM %s AS listed WHERE (listed.outbox_table, listed.position, listed.id) = ($3, given.position, given.id) OFFSET 0)',
           $name$outbox_home.outbox_removed$name$),
    $name$outbox_home.outbox_removed$name$)
  USING positions, ids, outbox, slot;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_states(text, regclass, bigint[], uuid[]) IS
  'Private: whether each of the given rows still waits for the CDC relay.';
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
--
-- The function fails if a doubt about the order has begun during a bypass. The relay then connects again, and
-- outbox_check_doubt ends the bypass.
CREATE OR REPLACE FUNCTION outbox_table_condition(slot text, outbox regclass) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET DateStyle = 'ISO'
AS $function$
DECLARE
  stored outbox_home.outbox_baselines;
BEGIN
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  IF stored.baseline < 9223372036854775807 THEN
    RETURN format(
      '(event.position <= %s AND NOT (event.created_at > %L::timestamptz AND age(event.xmin) < age(%L::xid)))',
      stored.baseline, stored.taken_at, stored.taken_by::xid);
  ELSIF stored.trusted_until IS NULL THEN
    RETURN 'true';
  ELSIF stored.order_basis <> outbox_home.outbox_order_basis(outbox) OR outbox_home.outbox_last_position(outbox) < stored.trusted_until THEN
    RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The sequence or a trigger of %s has changed, so slot "%s" has to supply its events again.', outbox, slot);
  END IF;
  RETURN 'true';
END
$function$;

COMMENT ON FUNCTION outbox_table_condition(text, regclass) IS 'Private: an SQL condition for the rows that the CDC relay reads from the table.';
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
  new_names CONSTANT name[] := '{outbox_advance_held_until, outbox_advance_waiting_bookmark, outbox_cdc_held_until, outbox_stored_held_until}';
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
  new_names CONSTANT name[] := '{outbox_advance_held_until, outbox_advance_waiting_bookmark, outbox_cdc_held_until, outbox_stored_held_until}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_held_until"]}';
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

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.
