-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE outbox_gap_starts (
  outbox_table regclass NOT NULL,
  since timestamp with time zone NOT NULL,
  until timestamp with time zone,
  noted_at timestamp with time zone,
  CONSTRAINT outbox_gap_starts_pkey PRIMARY KEY (outbox_table)
);
ALTER TABLE outbox_gap_starts OWNER TO outbox_owner;
COMMENT ON TABLE outbox_gap_starts IS 'Private: for a possible gap, the time up to which every event had been delivered.';
COMMENT ON COLUMN outbox_gap_starts.until IS 'Later events are not missing. It applies while noted_at equals the registry''s possible_gap_at.';

CREATE TABLE outbox_quarantine_resolved (
  record text NOT NULL,
  outcome text NOT NULL,
  resolved_at timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT outbox_quarantine_resolved_outcome_check CHECK ((outcome = ANY (ARRAY['retried'::text, 'discarded'::text]))),
  CONSTRAINT outbox_quarantine_resolved_pkey PRIMARY KEY (record)
);
ALTER TABLE outbox_quarantine_resolved OWNER TO outbox_owner;
COMMENT ON TABLE outbox_quarantine_resolved IS 'Private: the records of the quarantine topic that outboxctl has retried or discarded. A topic cannot delete single records.';

CREATE TABLE outbox_quarantined (
  table_name text NOT NULL,
  event_id uuid NOT NULL,
  column_texts jsonb NOT NULL,
  CONSTRAINT outbox_quarantined_pkey PRIMARY KEY (table_name, event_id)
);
ALTER TABLE outbox_quarantined OWNER TO outbox_owner;
COMMENT ON TABLE outbox_quarantined IS 'Private: the events whose quarantine records omit a column, until outboxctl retries or discards them.';
COMMENT ON COLUMN outbox_quarantined.table_name IS 'schema.table, as the record names it.';

CREATE VIEW outbox_status AS
 SELECT outbox_table,
    relay,
    slot_name,
    publication_name,
    shards,
    messages,
    max_event_age,
    fallback_rows,
    problem,
    possible_gap,
    possible_gap_at,
    slots,
    relay_delay,
    heartbeat_age,
    fallback_age,
    parked_events,
    parked_event_id,
    parked_reason,
    publish_errors,
    last_publish_error,
    last_publish_error_at,
    quarantined_events,
    problem_code
   FROM outbox_read_status() outbox_read_status(outbox_table, relay, slot_name, publication_name, shards, messages, max_event_age, fallback_rows, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, fallback_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code);
ALTER TABLE outbox_status OWNER TO outbox_owner;
COMMENT ON VIEW outbox_status IS 'One row per outbox. Query it on the primary, as a member of outbox_monitor, outbox_housekeeper, outbox_relay or outbox_poller.';
COMMENT ON COLUMN outbox_status.relay IS 'unknown, cdc, polling or switching.';
COMMENT ON COLUMN outbox_status.slot_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.publication_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.messages IS 'Whether the relay reads logical decoding messages.';
COMMENT ON COLUMN outbox_status.max_event_age IS 'An upper bound on the age of undelivered events. Under CDC, the age of the newest heartbeat that the slowest shard has delivered, or of the oldest fallback row or held event; up to two heartbeat intervals when idle. Under polling, the age of the first unpublished row. NULL if the relay is unknown, writes no heartbeats and has no fallback rows.';
COMMENT ON COLUMN outbox_status.fallback_rows IS 'Events that stayed in the table because no working slot existed.';
COMMENT ON COLUMN outbox_status.problem IS 'What needs an operator now, and what to do. NULL if nothing does.';
COMMENT ON COLUMN outbox_status.possible_gap IS 'The latest reason why events may have been lost, with the period if its start is known. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_status.slots IS 'The slot of each shard, in shard order.';
COMMENT ON COLUMN outbox_status.relay_delay IS 'max_event_age without fallback rows and parked events. Spilled events count, as do those that wait behind a parked one or for their topic. NULL if unknown.';
COMMENT ON COLUMN outbox_status.heartbeat_age IS 'The age of the newest heartbeat, delivered or not, of the shard where that is oldest. NULL if a shard has none, or under polling.';
COMMENT ON COLUMN outbox_status.fallback_age IS 'The age of the oldest fallback row.';
COMMENT ON COLUMN outbox_status.parked_events IS 'Events that the relay has parked. parked_event_id and parked_reason describe the oldest.';
COMMENT ON COLUMN outbox_status.publish_errors IS 'Publish errors that the relay has reported. It never decreases.';
COMMENT ON COLUMN outbox_status.last_publish_error IS 'The cause of the latest publish error. It contains no payload.';
COMMENT ON COLUMN outbox_status.quarantined_events IS 'Events quarantined since outbox_clear_quarantine was last called. A redelivered event counts again.';
COMMENT ON COLUMN outbox_status.problem_code IS 'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, polled_with_slot, slot_retired, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_in_repair, slot_undecodable, slot_unproven, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, probe_lost, rows_missed, held_stranded, topic_held, topic_denied and topic_missing.';
GRANT SELECT ON outbox_status TO outbox_housekeeper, outbox_monitor, outbox_poller, outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_age(since timestamp with time zone)
 RETURNS interval
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT CASE WHEN since >= clock_timestamp() THEN interval '0' ELSE clock_timestamp() - since END
$function$;
ALTER ROUTINE outbox_age(timestamp with time zone) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_age(timestamp with time zone) IS 'Private: part of outbox_status.';

CREATE OR REPLACE FUNCTION public.outbox_cdc_keep_quarantined(table_name text, event_id uuid, event jsonb, if_registered boolean)
 RETURNS boolean
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  INSERT INTO public.outbox_quarantined
  SELECT table_name, event_id, event
  WHERE NOT if_registered OR EXISTS (
    SELECT FROM public.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
    WHERE nspname || '.' || relname = table_name)
  ON CONFLICT ON CONSTRAINT outbox_quarantined_pkey DO UPDATE SET column_texts = excluded.column_texts;
  RETURN FOUND;
END
$function$;
ALTER ROUTINE outbox_cdc_keep_quarantined(text,uuid,jsonb,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_keep_quarantined(text,uuid,jsonb,boolean) IS 'Private: stores an event that does not fit its quarantine record, and returns whether it did.';
GRANT EXECUTE ON ROUTINE outbox_cdc_keep_quarantined(text,uuid,jsonb,boolean) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_clear_gap(outbox regclass DEFAULT NULL::regclass)
 RETURNS boolean
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  DELETE FROM public.outbox_gap_starts WHERE outbox_table = outbox OR outbox IS NULL;
  UPDATE public.outbox_registry SET possible_gap = NULL, possible_gap_at = NULL
  WHERE (outbox_table = outbox OR outbox IS NULL) AND possible_gap IS NOT NULL;
  RETURN FOUND;
END
$function$;
ALTER ROUTINE outbox_clear_gap(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_clear_gap(regclass) IS 'Acknowledges the possible gap that outbox_status shows for an outbox, or for all outboxes. Returns whether there was one.';
GRANT EXECUTE ON ROUTINE outbox_clear_gap(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_clear_quarantine(outbox regclass DEFAULT NULL::regclass)
 RETURNS boolean
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  UPDATE public.outbox_registry SET quarantined_events = 0
  WHERE (outbox_table = outbox OR outbox IS NULL) AND quarantined_events > 0;
  RETURN FOUND;
END
$function$;
ALTER ROUTINE outbox_clear_quarantine(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_clear_quarantine(regclass) IS 'Resets outbox_status.quarantined_events for an outbox, or for all outboxes. Returns whether there were any.';
GRANT EXECUTE ON ROUTINE outbox_clear_quarantine(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_find_problem(outbox regclass, OUT code text, OUT message text)
 RETURNS record
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry CONSTANT public.outbox_registry := public.outbox_entry(outbox);
  obstacle text;
  is_used boolean;
  missed bigint;
BEGIN
  SELECT * INTO code, message FROM public.outbox_adoption_problem(outbox);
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
    FROM public.outbox_shards AS shard
    WHERE outbox_table = outbox AND public.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
    RETURN;
  ELSIF entry.retired_after IS NOT NULL THEN
    code := 'slot_retired';
    message := format('Events of %s stay in the table, because its slot has been retired. Run admin/2_publication.sql and admin/3_slot.sql for it to resume CDC.', outbox);
    RETURN;
  END IF;

  -- Slots are not transactional, so the two calls can disagree. The second one is the newer.
  SELECT checked, public.outbox_shard_obstacle(outbox, slot_name, publication_name, row_filter) INTO code, obstacle
  FROM public.outbox_shards, public.outbox_slot_check(outbox, slot_name, publication_name, row_filter) AS checked
  WHERE outbox_table = outbox AND checked IS NOT NULL ORDER BY shard LIMIT 1;
  IF obstacle IS NOT NULL THEN
    -- The migrations always create table outbox, also where only other outboxes are used.
    EXECUTE format('SELECT (SELECT min(position) FROM %s WHERE published_at IS NULL) IS NOT NULL', outbox) INTO is_used;
    IF is_used OR entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = outbox) THEN
      message := format('Events of %s stay in the table, because %s. Follow docs/operations/slot-recovery.md.', outbox, obstacle);
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM public.outbox_shards
    WHERE outbox_table = outbox AND NOT public.outbox_is_published($name$public.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot run, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSE
    code := 'rows_missed';
    missed := public.outbox_missed_rows(outbox);
    message := CASE WHEN missed > 0 THEN format(
      '%s has %s unpublished rows that its slot may have missed. Resend them (docs/operations/slot-recovery.md).', outbox, missed) END;
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;
ALTER ROUTINE outbox_find_problem(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_find_problem(regclass) IS 'Private: part of outbox_status.';

CREATE OR REPLACE FUNCTION public.outbox_missed_rows(outbox regclass)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  entry CONSTANT public.outbox_registry := public.outbox_entry(outbox);
  missed bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*) FROM (
       SELECT id, position FROM %s AS event
       WHERE published_at IS NULL AND position <= $1 AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $2))
       EXCEPT ALL SELECT id, position FROM %s WHERE outbox_table = $2) AS missed',
    outbox, $name$public.outbox_held$name$, $name$public.outbox_fallback$name$)
  INTO missed
  USING public.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards), outbox;
  RETURN missed;
END
$function$;
ALTER ROUTINE outbox_missed_rows(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_missed_rows(regclass) IS 'Private: part of outbox_status.';

CREATE OR REPLACE FUNCTION public.outbox_note_gap(slot text, reason text)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  PERFORM public.outbox_record_gap(slot, reason, false);
END
$function$;
ALTER ROUTINE outbox_note_gap(text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_note_gap(text,text) IS 'Private: records a possible gap for the outboxes of a slot.';
GRANT EXECUTE ON ROUTINE outbox_note_gap(text,text) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_read_status()
 RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, messages boolean, max_event_age interval, fallback_rows bigint, problem text, possible_gap text, possible_gap_at timestamp with time zone, slots text[], relay_delay interval, heartbeat_age interval, fallback_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamp with time zone, quarantined_events bigint, problem_code text)
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
#variable_conflict use_column
DECLARE
  entry public.outbox_registry;
  parked regclass;
  waiting_since timestamptz;
  relayed_until timestamptz;
  last_beat timestamptz;
  oldest_fallback timestamptz;
  skip text;
  held record;
BEGIN
  FOR entry IN
    SELECT * FROM public.outbox_registry WHERE public.outbox_is_outbox(outbox_table) ORDER BY outbox_table::text
  LOOP
    SELECT NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL
    INTO waiting_since, relayed_until, last_beat, oldest_fallback, skip, fallback_rows, parked_events, parked_event_id, parked_reason;
    IF NOT public.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM public.outbox_find_problem(entry.outbox_table);
      -- A flag can outlive its row. Looking up every row of a long outage would take seconds.
      EXECUTE format(
        'SELECT CASE WHEN count(*) < 10000 THEN count(*) ELSE (SELECT count(*) FROM %1$s WHERE outbox_table = $1) END, min(created_at)
         FROM (
           SELECT created_at FROM (SELECT position, id FROM %1$s WHERE outbox_table = $1 ORDER BY position OFFSET 0) AS flag,
           LATERAL (SELECT position, created_at, published_at FROM %2$s WHERE id = flag.id OFFSET 0) AS event
           WHERE event.position = flag.position AND published_at IS NULL LIMIT 10000) AS oldest',
        $name$public.outbox_fallback$name$, entry.outbox_table)
      INTO fallback_rows, oldest_fallback USING entry.outbox_table;
      parked := public.outbox_parked_table(entry.outbox_table);
      IF parked IS NOT NULL THEN
        -- One statement has one snapshot: an event that is being released counts as parked or as late, never as both.
        EXECUTE format(
          'SELECT * FROM (
             SELECT count(*), (array_agg(event_id ORDER BY first_at, event_id))[1], (array_agg(reason ORDER BY first_at, event_id))[1]
             FROM %s WHERE state = ''parked'') AS parked (events, event_id, reason)
           LEFT JOIN %s($1) ON $2', parked, $name$public.outbox_polled_until$name$)
        INTO parked_events, parked_event_id, parked_reason, waiting_since, relayed_until
        USING entry.outbox_table, entry.relay = 'polling';
      ELSIF entry.relay = 'polling' THEN
        SELECT * INTO waiting_since, relayed_until FROM public.outbox_polled_until(entry.outbox_table);
      END IF;
    END IF;

    IF entry.relay <> 'polling' THEN
      SELECT CASE WHEN count(read_until) = count(*) THEN min(read_until) END,
             CASE WHEN count(beats.newest) = count(*) THEN min(beats.newest) END,
             min(public.outbox_slot_skip(slot_name))
      INTO relayed_until, last_beat, skip
      FROM public.outbox_shards AS shard,
      LATERAL (
        SELECT min(beat_at), max(beat_at), max(acknowledged)
        FROM public.outbox_heartbeat AS beat WHERE beat.slot_name = shard.slot_name) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(public.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := relayed_until;
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           (SELECT count(*) FROM public.outbox_held WHERE outbox_table = entry.outbox_table AND state = 'parked') AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing, spilled}'::text[]) AS kind,
    LATERAL (
      SELECT committed_at, event_id, reason FROM public.outbox_held WHERE outbox_table = entry.outbox_table AND state = kind
      ORDER BY committed_at LIMIT 1) AS oldest;
    IF held.since IS NOT NULL THEN
      waiting_since := least(waiting_since, held.since);
      relayed_until := least(relayed_until, held.sendable_since);
      parked_events := parked_events + held.parked;
      parked_event_id := coalesce(parked_event_id, held.event_id::uuid);
      parked_reason := coalesce(parked_reason, held.reason);
      IF problem IS NULL THEN
        SELECT * INTO problem_code, problem FROM public.outbox_held_problem(entry.outbox_table);
      END IF;
    END IF;

    outbox_table := entry.outbox_table::text;
    relay := entry.relay;
    slot_name := entry.slot_name;
    publication_name := entry.publication_name;
    shards := entry.shards;
    messages := entry.messages_until = 'infinity';
    slots := ARRAY(SELECT slot_name FROM public.outbox_shards WHERE outbox_table = entry.outbox_table ORDER BY shard);
    relay_delay := public.outbox_age(relayed_until);
    heartbeat_age := public.outbox_age(last_beat);
    fallback_age := public.outbox_age(oldest_fallback);
    max_event_age := public.outbox_age(least(waiting_since, oldest_fallback));
    possible_gap_at := CASE WHEN skip IS NULL THEN entry.possible_gap_at ELSE now() END;
    possible_gap := coalesce(skip, entry.possible_gap) || coalesce((
      SELECT format(' (between %s and %s)', to_char(since AT TIME ZONE 'UTC', iso), to_char((ends + '1 s') AT TIME ZONE 'UTC', iso))
      FROM public.outbox_gap_starts, (VALUES ('YYYY-MM-DD"T"HH24:MI:SS"Z"')) AS utc (iso),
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
ALTER ROUTINE outbox_read_status() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_read_status() IS 'Private: part of outbox_status.';
GRANT EXECUTE ON ROUTINE outbox_read_status() TO outbox_housekeeper, outbox_monitor, outbox_poller, outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_read_until(slot text)
 RETURNS timestamp with time zone
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT max(beat.beat_at)
  FROM public.outbox_heartbeat AS beat
  JOIN pg_control_system() AS server USING (system_identifier)
  JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database()
  WHERE beat.slot_name = slot AND beat.lsn <= s.confirmed_flush_lsn - '0/0'
$function$;
ALTER ROUTINE outbox_read_until(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_read_until(text) IS 'Private: the time of the newest heartbeat that a slot has confirmed.';

CREATE OR REPLACE FUNCTION public.outbox_record_gap(slot text, reason text, is_slot_loss boolean)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  noted CONSTANT timestamptz := clock_timestamp();
  entry public.outbox_registry;
  copied_since timestamptz;
BEGIN
  FOR entry IN
    SELECT registered.* FROM public.outbox_registry AS registered JOIN public.outbox_shards AS shard USING (outbox_table)
    WHERE shard.slot_name = slot AND shard.relay <> 'polling'
      -- An outbox has a slot name by default, also if it never uses a slot.
      AND (shard.relay <> 'unknown' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = shard.outbox_table)
           OR EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name AND puballtables)
           OR NOT EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name))
    FOR UPDATE OF registered
  LOOP
    SELECT greatest(starts, enabled_at) INTO copied_since
    FROM public.outbox_copying AS state,
      public.outbox_copying_starts(state, (SELECT copy_after FROM public.outbox_copy_times WHERE outbox_table = entry.outbox_table)) AS starts
    WHERE is_slot_loss AND slot_name = slot AND starts IS NOT NULL AND relay_cluster = public.outbox_cluster()
      -- The migration may have been unable to regenerate the write functions.
      AND EXISTS (
        SELECT FROM pg_class JOIN pg_proc ON pronamespace = relnamespace AND proname = (relname || '_write')::name
        WHERE pg_class.oid = entry.outbox_table AND strpos(prosrc, public.outbox_template_copy_setting(entry.outbox_table)) > 0)
      -- Whoever may delete rows can write transient events without the functions, and so without copies.
      AND NOT EXISTS (
        SELECT FROM pg_class, aclexplode(relacl) AS granted
        WHERE oid = entry.outbox_table AND privilege_type = 'DELETE' AND grantee <> relowner
          AND pg_get_userbyid(grantee) !~ '^outbox_housekeeper(_|$)');
    CONTINUE WHEN copied_since <= public.outbox_secured_until(slot);

    UPDATE public.outbox_registry SET possible_gap = reason, possible_gap_at = noted WHERE outbox_table = entry.outbox_table;
    INSERT INTO public.outbox_gap_starts (outbox_table, since)
    SELECT entry.outbox_table, min(secured) FROM public.outbox_shards, public.outbox_secured_until(slot_name) AS secured
    WHERE outbox_table = entry.outbox_table AND entry.possible_gap IS NULL AND public.outbox_is_plain_name(entry.publication_name)
    HAVING count(secured) = count(*) AND count(*) > 0
    ON CONFLICT DO NOTHING;
    -- The period includes an earlier gap that has not been cleared.
    UPDATE public.outbox_gap_starts
    SET noted_at = noted,
        until = greatest(least(copied_since, noted), CASE WHEN noted_at = entry.possible_gap_at THEN until ELSE entry.possible_gap_at END)
    WHERE outbox_table = entry.outbox_table;
  END LOOP;
  UPDATE public.outbox_copying SET read_from = NULL, copied_lsn = NULL WHERE slot_name = slot AND is_slot_loss;
END
$function$;
ALTER ROUTINE outbox_record_gap(text,text,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_record_gap(text,text,boolean) IS 'Private: records a possible gap for the outboxes of a slot. If the slot has lost its events, the gap omits the time with safety copies, and those become due.';

CREATE OR REPLACE FUNCTION public.outbox_relay_problem(outbox regclass)
 RETURNS text
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT message FROM public.outbox_find_problem(outbox)
$function$;
ALTER ROUTINE outbox_relay_problem(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_relay_problem(regclass) IS 'Private: part of outbox_status.';

CREATE OR REPLACE FUNCTION public.outbox_relay_report(outbox regclass, slot text, errors integer, cause text, quarantined integer)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  UPDATE public.outbox_registry
  SET publish_errors = publish_errors + greatest(errors, 0),
      publish_error = CASE WHEN errors > 0 THEN left(cause, 500) ELSE publish_error END,
      publish_error_at = CASE WHEN errors > 0 THEN clock_timestamp() ELSE publish_error_at END,
      quarantined_events = quarantined_events + greatest(quarantined, 0)
  WHERE outbox_table = outbox
     OR outbox_table IN (SELECT outbox_table FROM public.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'))
$function$;
ALTER ROUTINE outbox_relay_report(regclass,text,integer,text,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_relay_report(regclass,text,integer,text,integer) IS 'Private: adds publish errors and quarantined events to the counters of an outbox, or of all outboxes of a slot.';
GRANT EXECUTE ON ROUTINE outbox_relay_report(regclass,text,integer,text,integer) TO outbox_poller, outbox_relay;
