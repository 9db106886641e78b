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
  IF outbox_home.outbox_installed_version() <> 32 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 32 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Runs one step of outbox_adopt, and returns the next step. Each step is one transaction. outbox_adopt adopts an
-- application's existing table, which means that a trigger forwards the table's inserts to an outbox. The "previous relay"
-- is the program that published the table before the adoption.
--
-- 1. "start" locks the table against writers, and creates the trigger. At first, the trigger writes new events to a queue,
--    the table outbox_adoption_queue.
-- 2. "queue" finds the events that the previous relay has not published, and adds them to the front of the queue.
-- 3. "drain" moves events from the queue to the outbox. This step is repeated until the queue is nearly empty.
-- 4. "finish" locks the table against writers again, moves the remaining events to the outbox, and changes the trigger to
--    write directly to the outbox.
--
-- If a step does not get a lock, the function returns the same step, and outbox_adopt retries it. After the deadline, every
-- step except "drain" raises an error instead. max_pause limits how long writers wait behind one attempt to lock the table.
--
-- The step "queue" may read the previous relay's replication slot, and a slot shows only the commits that have been flushed
-- to disk. The step "start" therefore commits synchronously, which also flushes all earlier commits.
--
-- The adopted table may have a column that records whether a row is published. The steps "drain" and "finish" can "mark"
-- each forwarded row by setting that column. Marking waits for row locks, and so can deadlock with a writer. PostgreSQL
-- might choose the writer as the victim of the deadlock, and abort the writer's transaction. These two steps therefore use
-- a short lock_timeout, so that they give up before PostgreSQL chooses a victim.
CREATE OR REPLACE FUNCTION outbox_adoption_step(INOUT adoption outbox_adoptions, INOUT step text, max_pause interval, deadline timestamptz)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = 0
AS $function$
DECLARE
  given CONSTANT outbox_home.outbox_adoptions := adoption;
  stored outbox_home.outbox_adoptions;
  result record;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_adopt', 0));
  stored := outbox_home.outbox_adoption_of(adoption.source_table);
  IF stored.id <> adoption.id OR step <> 'start' AND (stored.state IS DISTINCT FROM adoption.state OR NOT outbox_home.outbox_adoption_has_triggers(stored)) THEN
    PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, 'another session has changed its adoption or its triggers', 'Wait for that session, and try again.');
  ELSIF step IN ('start', 'finish') AND NOT outbox_home.outbox_pause_writers(adoption.source_table, max_pause, deadline) THEN
    RETURN;
  ELSIF step IN ('drain', 'finish') THEN
    -- Marking waits for row locks. It yields before a writer could be chosen as the victim of a deadlock.
    PERFORM set_config('lock_timeout', CASE step WHEN 'drain' THEN '500' ELSE greatest(1, ceil(1000 * extract(epoch FROM max_pause)))::text END, true);
  END IF;

  CASE step
    WHEN 'start' THEN
      PERFORM outbox_home.outbox_check_one_table(adoption);
      -- The slot shows only flushed commits, so this commit has to flush the earlier ones.
      PERFORM set_config('synchronous_commit', 'local', true);
      adoption.state := 'queueing';
      PERFORM outbox_home.outbox_save_adoption(adoption);
      step := 'queue';
    WHEN 'queue' THEN
      RAISE NOTICE 'Found % unpublished events of %.', outbox_home.outbox_queue_backlog(adoption), adoption.source_table;
      IF adoption.presumed_sent IS NOT NULL THEN
        PERFORM outbox_home.outbox_list_adopted(adoption, format('%s AND %s', outbox_home.outbox_template_waiting(adoption), adoption.presumed_sent));
      END IF;
      DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id AND fingerprint IS NULL;
      UPDATE outbox_home.outbox_adoptions SET state = 'draining', presumed_sent = NULL, has_gap = NULL WHERE id = adoption.id RETURNING * INTO adoption;
      step := 'drain';
    WHEN 'drain' THEN
      result := outbox_home.outbox_adoption_forward(adoption);
      adoption := result.adoption;
      UPDATE outbox_home.outbox_adoptions SET tracking = adoption.tracking WHERE id = adoption.id;
      step := CASE WHEN result.forwarded < 250 THEN 'finish' ELSE 'drain' END;
    WHEN 'finish' THEN
      PERFORM outbox_home.outbox_queue_held(adoption);
      LOOP
        result := outbox_home.outbox_adoption_forward(adoption);
        adoption := result.adoption;
        EXIT WHEN result.forwarded = 0;
      END LOOP;
      adoption.state := 'done';
      PERFORM outbox_home.outbox_create_aliases(adoption);
      PERFORM outbox_home.outbox_report_adoption(adoption);
      PERFORM outbox_home.outbox_save_adoption(adoption);
      step := 'done';
  END CASE;
EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
  IF step <> 'drain' AND clock_timestamp() > deadline THEN
    PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, 'other transactions have kept its rows locked', 'Try again when they have ended.');
  END IF;
  adoption := given;
  PERFORM pg_sleep_for(max_pause);
END
$function$;

COMMENT ON FUNCTION outbox_adoption_step(outbox_adoptions, text, interval, timestamp with time zone) IS
  'Private: one transaction of outbox_adopt. It returns the same step if it did not get its lock.';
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
CREATE FUNCTION outbox_check_one_table(adoption outbox_adoptions) RETURNS void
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
  WHERE prrelid = source AND is_new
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
-- Hands the events that an adoption has not yet forwarded back to the previous relay. outbox_end_adoption calls it. There
-- are two kinds of such events. A "queued" event waits in outbox_adoption_queue. A "held" event is an inserted row that the
-- trigger could not convert to an outbox event, and has copied to outbox_adoption_held instead.
--
-- The work depends on adoption.backlog, which says where the previous relay finds its unsent events:
--
-- - In a replication slot. If the adoption has not yet read that slot (state "queueing"), the slot still has all the queued
--   events. The function then only deletes them from the queue, unless the slot is lost or the table has left the
--   publication.
-- - In the application's table. The previous relay can send an event only if the event's row still exists in that table,
--   and is not marked as published. The adoption's trigger may have marked a row without forwarding it: it marks the rows
--   of held events, and a trigger from before schema version V13 also marks the rows of queued events. The function first
--   removes these marks. For each row that still exists, it then deletes the event from outbox_adoption_queue or
--   outbox_adoption_held.
--
-- If any of this work fails, the function only warns, and the events stay queued or held.
CREATE OR REPLACE FUNCTION outbox_adoption_hand_back(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  id CONSTANT text := adoption.columns ->> 'id';
  marker CONSTANT text := adoption.columns ->> 'published_at';
  pending CONSTANT text := format(
    'SELECT coalesce(headers ->> ''__outbox.id'', event_id::text) FROM %s WHERE adoption_id = $1
     UNION SELECT source_row ->> %L FROM %s WHERE adoption_id = $1 AND NOT is_update',
    $name$outbox_home.outbox_adoption_queue$name$, id, $name$outbox_home.outbox_adoption_held$name$);
BEGIN
  IF adoption.backlog = 'slot' AND adoption.state = 'queueing' AND outbox_home.outbox_is_published(source, adoption.publication_name)
     AND EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = adoption.slot_name AND wal_status <> 'lost') THEN
    DELETE FROM outbox_home.outbox_adoption_queue WHERE adoption_id = adoption.id; -- the slot has them all
  END IF;
  IF adoption.backlog <> 'table' OR NOT EXISTS (SELECT FROM outbox_home.outbox_adoption_queue WHERE adoption_id = adoption.id)
                                AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id) THEN
    RETURN;
  END IF;
  -- Held rows are marked, and so are the rows that a trigger from before V13 has queued.
  IF adoption.tracking = 'marker' AND outbox_home.outbox_column_type(source, marker) IS NOT NULL THEN
    EXECUTE format('UPDATE %s AS new SET %I = %s WHERE NOT %s AND new.%I::text IN (%s)', source, marker,
                   CASE outbox_home.outbox_column_type(source, marker) WHEN 'bool'::regtype THEN 'false' ELSE 'NULL' END,
                   outbox_home.outbox_template_waiting(adoption), id, pending)
    USING adoption.id;
  END IF;
  EXECUTE format(
    'WITH present AS (SELECT new.%2$I::text AS id FROM %1$s AS new WHERE new.%2$I::text IN (%3$s)),
     queued AS (DELETE FROM %4$s WHERE adoption_id = $1 AND coalesce(headers ->> ''__outbox.id'', event_id::text) IN (SELECT id FROM present))
     DELETE FROM %5$s WHERE adoption_id = $1 AND NOT is_update AND source_row ->> %2$L IN (SELECT id FROM present)',
    source, id, pending, $name$outbox_home.outbox_adoption_queue$name$, $name$outbox_home.outbox_adoption_held$name$)
  USING adoption.id;
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING 'The queued events of % could not be returned to it: %.', source, SQLERRM;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_hand_back(outbox_adoptions) IS
  'Private: removes the queued and held events that the previous relay can still send.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks the arguments of outbox_adopt, and returns the adoption with its plan filled in. This function changes nothing in
-- the database.
--
-- outbox_adopt makes a trigger forward the inserts of an existing table to an outbox. An operator can call outbox_adopt
-- again for the same table, to resume or repair the adoption, or to change the mapping from the table's columns to the
-- fields of an event. The variable "stored" holds the settings that an earlier call has saved.
--
-- These terms are used below:
-- - The previous relay is the program that published the table before the adoption. A row is "waiting" if that relay would
--   send it. The operator can give an SQL condition for the waiting rows, which is stored in adoption.waiting.
-- - The marker is the column in which the table records that a row is published. A row is "unmarked" if its marker is not
--   set.
-- - The list is the table outbox_adoption_rows. It holds the IDs of rows that count as forwarded.
-- - adoption.backlog says where the existing unsent events are: in the "table" or in a "slot". It is "none" if no existing
--   row is to be sent.
-- - adoption.tracking says how forwarded rows are recognized: by their "marker", or by the "list". It is "none" if they
--   cannot be recognized.
-- - A gap (has_gap) means that the trigger was missing or disabled for a while, or that the table was replaced.
-- - An open question is a doubt about the table that the operator has to resolve, usually by giving outbox_adopt a further
--   argument.
--
-- The function takes these steps:
-- 1. It sets adoption.state. A state of NULL tells outbox_adopt to start from the beginning, and to examine the existing
--    rows for unsent events. A new adoption has the state NULL. An earlier adoption is reset to NULL if its rows have to be
--    examined again, for example after a gap.
-- 2. It chooses the tracking.
-- 3. It decides which waiting rows are to be treated as already sent, and stores an SQL condition for those rows in
--    adoption.presumed_sent. outbox_adopt later adds them to the list without sending them. For example, if the tracking is
--    "list" and no existing row is to be sent, the condition matches every row.
-- 4. It collects all open questions, and refuses the adoption with one error if there are any. Most questions come from the
--    function outbox_adoption_findings. A call that only changes the mapping must not fail because of a question that was
--    already open before that call. Such a call therefore ignores the results of outbox_adoption_findings. If the
--    adoption has finished, there are two exceptions: "bypass" (rows can be inserted without firing the trigger) and
--    "waiting-index" (forwarded rows would stay in a unique index that is meant for unsent rows).
-- 5. It changes the backlog of a new adoption from "none" to "table" if the table has no unsent row. The change sends
--    nothing, but helps a later repair. Suppose that the repair finds an unmarked row. With the backlog "none", that could
--    be an old row that the adoption skipped on purpose. With the backlog "table", no row was skipped, so the trigger must
--    have missed the row. The function makes this change only if the tracking is "marker", and no other column seems to
--    decide which rows are waiting.
CREATE OR REPLACE FUNCTION outbox_plan_adoption(INOUT adoption outbox_adoptions, slot text, publication text, send_unpublished boolean)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  stored CONSTANT outbox_home.outbox_adoptions := outbox_home.outbox_adoption_of(source);
  marker CONSTANT text := adoption.columns ->> 'published_at';
  is_tracked CONSTANT boolean := stored.tracking = 'list' OR stored.tracking = 'marker' AND stored.backlog = 'table' AND marker IS NOT NULL;
  has_gap CONSTANT boolean := stored.id IS NOT NULL AND (stored.source_table <> source OR NOT outbox_home.outbox_adoption_has_triggers(stored));
  is_new_condition CONSTANT boolean := adoption.waiting IS NOT NULL AND stored.waiting IS NULL;
  obstacle text;
  rows record;
  questions record;
BEGIN
  PERFORM outbox_home.outbox_check_one_table(adoption);
  adoption.has_gap := has_gap OR stored.has_gap;
  -- From here on, a state of NULL means that existing rows are examined.
  IF stored.state = 'draining' AND adoption.waiting IS DISTINCT FROM stored.waiting AND NOT has_gap THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, 'its waiting rows have already been selected', 'Finish the adoption without waiting, or end it first.');
  ELSIF stored.state <> 'done' THEN
    adoption.state := CASE WHEN stored.state = 'draining' AND NOT has_gap THEN 'draining' END;
    adoption.backlog := CASE WHEN NOT send_unpublished AND stored.backlog = 'table' THEN 'none' ELSE stored.backlog END;
  ELSIF stored.id IS NULL OR has_gap OR is_new_condition AND NOT is_tracked THEN
    IF NOT is_tracked AND send_unpublished IS NULL AND slot IS NULL AND NOT (has_gap AND is_new_condition) THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source, CASE WHEN has_gap THEN 'its trigger was removed or disabled, and nothing shows which rows were inserted since'
                     ELSE 'nothing shows which of its waiting rows have been forwarded' END,
        'Give send_unpublished => true to send all waiting rows, including old ones, or send_unpublished => false to send none.'
        || CASE WHEN has_gap THEN ' To send only new rows, give a condition such as waiting => $$created_at >= ''<time>''$$.' ELSE '' END);
    END IF;
    SELECT NULL, slot, publication INTO adoption.state, adoption.slot_name, adoption.publication_name;
    adoption := outbox_home.outbox_plan_backlog(adoption, coalesce(send_unpublished, CASE WHEN is_tracked THEN true END));
  ELSE
    adoption.backlog := CASE WHEN is_tracked OR stored.backlog = 'slot' THEN stored.backlog ELSE 'none' END;
    IF is_new_condition OR adoption.send_updates AND stored.tracking <> 'list'
       OR (outbox_home.outbox_adoption_fault(stored)).code = 'adoption_nothing_waiting'
       OR is_tracked AND send_unpublished IS NOT NULL AND (outbox_home.outbox_count_unsent(adoption)).unsent > 0
       OR is_tracked AND EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = stored.id OFFSET 250)
    THEN
      SELECT NULL, NULL, CASE WHEN is_tracked AND send_unpublished IS NOT FALSE THEN 'table' ELSE 'none' END
      INTO adoption.state, adoption.slot_name, adoption.backlog;
    END IF;
  END IF;

  IF stored.tracking = 'list' OR adoption.waiting IS NOT NULL OR adoption.send_updates AND adoption.state IS NULL THEN
    adoption.tracking := 'list';
  ELSIF marker IS NULL THEN
    adoption.tracking := CASE adoption.backlog WHEN 'table' THEN 'list' ELSE 'none' END;
  ELSE
    adoption.tracking := 'marker';
    obstacle := coalesce(
      outbox_home.outbox_marker_obstacle(adoption),
      (SELECT format('unique index %s depends on it', index) FROM outbox_home.outbox_adoption_unique_keys(adoption) WHERE uses_marker AND NOT needs_unmarked LIMIT 1));
    IF obstacle IS NOT NULL THEN
      adoption := outbox_home.outbox_adoption_unmarked(adoption, obstacle);
    END IF;
  END IF;
  IF adoption.tracking = 'list' AND adoption.backlog = 'none' THEN
    SELECT 'table', 'true' INTO adoption.backlog, adoption.presumed_sent;
  ELSIF is_new_condition AND stored.state = 'done' AND marker IS NOT NULL THEN
    adoption.presumed_sent := format('NOT (%s)', (outbox_home.outbox_template_marker(adoption)).unpublished);
  END IF;

  -- A change of the mapping must not fail for a question that was open before.
  SELECT string_agg(problem, '; ') AS problem, string_agg(hint, ' ') AS hint, bool_or(rule = 'waiting') AS has_state INTO questions
  FROM outbox_home.outbox_adoption_findings(adoption, adoption.state IS NULL)
  WHERE CASE WHEN adoption.state IS NOT NULL THEN rule IN ('bypass', 'waiting-index') AND adoption.state = 'done'
             ELSE rule NOT IN ('waiting', 'order') OR adoption.presumed_sent IS DISTINCT FROM 'true' END;
  IF stored.id IS NULL AND adoption.backlog = 'table' AND send_unpublished IS NULL AND adoption.waiting IS NULL AND questions.has_state IS NOT TRUE THEN
    rows := outbox_home.outbox_count_unsent(adoption);
    IF rows.unsent > 0 AND rows.unsent = rows.total THEN
      questions.problem := concat_ws('; ', questions.problem, 'none of its rows is marked as published, so they could be history or a backlog');
      questions.hint := concat_ws(' ', questions.hint,
        'Give send_unpublished => true to send them all, or send_unpublished => false to send none.',
        CASE WHEN marker IS NULL THEN 'If a column marks published rows, give columns => ''{"published_at": "<column>"}''.' END);
    END IF;
  END IF;
  IF adoption.send_updates IS NULL AND EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = stored.id AND is_update) THEN
    questions.problem := concat_ws('; ', questions.problem, 'updates have changed events that were already forwarded');
    questions.hint := concat_ws(' ', questions.hint, 'Give send_updates => true to send updates, or send_updates => false to ignore them.');
  END IF;
  IF questions.problem IS NOT NULL THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, questions.problem, questions.hint);
  END IF;

  -- If nothing is skipped, the marker will show every row that the trigger misses.
  IF stored.id IS NULL AND adoption.backlog = 'none' AND adoption.tracking = 'marker'
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoption_state_columns(adoption, true)) THEN
    adoption.backlog := 'table';
    adoption.backlog := CASE WHEN (outbox_home.outbox_count_unsent(adoption)).unsent = 0 THEN 'table' ELSE 'none' END;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_plan_adoption(outbox_adoptions, text, text, boolean) IS
  'Private: decides which rows are sent and how forwarded rows are tracked, or refuses with every open question.';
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
-- The result also includes the trigger functions outbox_forward_*, which outbox_adopt generates for adopted tables.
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
    ('function', 'outbox_check_one_table', 'outbox_adoptions'),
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
-- Returns the schema's version, which is the number of its last outbox migration. scripts/migration writes that number into
-- the body. Our tools also read the number from the function's source text in pg_proc, because their role may lack the
-- privilege to call the function. The line with the number, including its comment, must therefore keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 33 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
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
  new_names CONSTANT name[] := '{outbox_check_one_table}';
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
-- of the new objects, and routines_by_role with the new routines that each kind of role needs. The block has four steps:
--
-- 1. It makes the owner of the table "outbox" the owner of each new object. It also revokes the privileges of PUBLIC, with
--    two exceptions. The objects in keeps_default_privileges keep their privileges. And PUBLIC may execute
--    outbox_check_event, because a CHECK constraint calls that function whenever any role inserts or changes an outbox row.
-- 2. It lets the roles that make backups read the new tables, because pg_dump fails if it cannot read a table.
-- 3. It grants the new routines to the roles of existing relays, monitors and scheduled jobs. Normally, the script
--    admin/1_roles.sql grants these privileges, but the programs must keep working until an administrator reruns that
--    script. To find the roles, the block uses typical_routine, which names one routine for each kind of role. For example,
--    a role that may already call outbox_cleanup is taken to be a housekeeper, and gets the new routines for housekeepers.
-- 4. It adds the new names to the list that the function outbox_object_names returns. The tools of earlier releases use
--    that list to find our objects.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_check_one_table}';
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

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.
