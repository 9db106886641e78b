-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE outbox_held (
  slot_name text NOT NULL,
  place bigint NOT NULL,
  outbox_table regclass NOT NULL,
  event_id uuid NOT NULL,
  lsn pg_lsn,
  committed_at timestamp with time zone NOT NULL,
  aggregate_hash bigint,
  topic text NOT NULL,
  state text NOT NULL,
  reason text,
  attempts integer NOT NULL,
  first_at timestamp with time zone NOT NULL DEFAULT now(),
  last_at timestamp with time zone NOT NULL DEFAULT now(),
  is_refused boolean NOT NULL DEFAULT false,
  holds_topic boolean NOT NULL DEFAULT false,
  column_names text[] NOT NULL,
  column_types text[] NOT NULL,
  column_texts text[] NOT NULL,
  bytes bigint NOT NULL,
  transaction_id bigint,
  relation bytea,
  change bytea,
  CONSTRAINT outbox_held_pkey PRIMARY KEY (slot_name, place),
  CONSTRAINT outbox_held_state_check CHECK ((state = ANY (ARRAY['parked'::text, 'queued'::text, 'topic_denied'::text, 'topic_missing'::text, 'spilled'::text])))
);
CREATE INDEX outbox_held_aggregate ON public.outbox_held USING btree (aggregate_hash, slot_name, place) WHERE (aggregate_hash IS NOT NULL);
CREATE INDEX outbox_held_event ON public.outbox_held USING btree (event_id);
CREATE INDEX outbox_held_fallback ON public.outbox_held USING btree (aggregate_hash, place) WHERE (lsn IS NULL);
CREATE INDEX outbox_held_state ON public.outbox_held USING btree (outbox_table, state, committed_at);
ALTER TABLE outbox_held OWNER TO outbox_owner;
COMMENT ON TABLE outbox_held IS 'Private: the events that a slot has passed and Kafka has not acknowledged. OutboxCdcSource maintains the rows; operators call outbox_release, outbox_correct or outbox_discard.';
COMMENT ON COLUMN outbox_held.place IS 'Rises in the order of the slot. Spilled events have their own, negative sequence.';
COMMENT ON COLUMN outbox_held.event_id IS 'A substitute for a message that holds no event.';
COMMENT ON COLUMN outbox_held.lsn IS 'Recognizes the event when the slot repeats it. NULL for a fallback row.';
COMMENT ON COLUMN outbox_held.aggregate_hash IS 'Of the original aggregate type and ID. Events with the same hash leave in the order of place. NULL for a spilled event.';
COMMENT ON COLUMN outbox_held.state IS 'parked waits for an operator; topic_denied and topic_missing wait for the topic; queued waits for an earlier event, or for the relay; spilled has not been read by the relay.';
COMMENT ON COLUMN outbox_held.reason IS 'For a parked event, the violated rule or the class of the error. It contains no event data.';
COMMENT ON COLUMN outbox_held.is_refused IS 'Kafka refused it although the relay had predicted otherwise, which cost a task restart.';
COMMENT ON COLUMN outbox_held.holds_topic IS 'It was the second such event of its topic within ten minutes, so the topic waits while it is parked.';
COMMENT ON COLUMN outbox_held.column_texts IS 'The published columns. A message that holds no event has prefix and content instead.';
COMMENT ON COLUMN outbox_held.change IS 'For a spilled event, the Insert or Message of pgoutput, protocol version 1, in UTF-8 and UTC. An insert has its Relation message in relation. Heartbeats are spilled too, because an offset can name one.';
GRANT SELECT (attempts) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (committed_at) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (event_id) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (first_at) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (holds_topic) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (last_at) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (outbox_table) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (reason) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (state) ON outbox_held TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (topic) ON outbox_held TO outbox_housekeeper, outbox_monitor;

CREATE TABLE outbox_held_slots (
  slot_name text NOT NULL,
  relay_session uuid NOT NULL,
  is_served boolean NOT NULL DEFAULT true,
  last_place bigint NOT NULL DEFAULT 0,
  session_place bigint NOT NULL DEFAULT 0,
  operator_changes bigint NOT NULL DEFAULT 0,
  CONSTRAINT outbox_held_slots_pkey PRIMARY KEY (slot_name)
);
ALTER TABLE outbox_held_slots OWNER TO outbox_owner;
COMMENT ON TABLE outbox_held_slots IS 'Private: the slots whose connectors have used on.violation=park.';
COMMENT ON COLUMN outbox_held_slots.is_served IS 'Whether the connector that wrote the latest heartbeat releases held events.';
COMMENT ON COLUMN outbox_held_slots.session_place IS 'last_place when relay_session began.';

CREATE TABLE outbox_spills (
  slot_name text NOT NULL,
  relay_session uuid,
  is_served boolean NOT NULL DEFAULT true,
  obstacle text,
  checked_at timestamp with time zone,
  last_place bigint NOT NULL DEFAULT '-4611686018427387904'::bigint,
  last_lsn bigint NOT NULL DEFAULT 0,
  last_transaction bigint NOT NULL DEFAULT 0,
  last_micros bigint NOT NULL DEFAULT 0,
  offset_micros bigint,
  system_identifier bigint,
  inherited_place bigint NOT NULL DEFAULT '-4611686018427387904'::bigint,
  CONSTRAINT outbox_spills_pkey PRIMARY KEY (slot_name)
);
ALTER TABLE outbox_spills OWNER TO outbox_owner;
COMMENT ON TABLE outbox_spills IS 'Private: the slots whose connectors can send spilled events.';
COMMENT ON COLUMN outbox_spills.relay_session IS 'The only session that may read them. A spill resets it, because that session''s stream lacks or repeats them.';
COMMENT ON COLUMN outbox_spills.is_served IS 'Whether the connector that wrote the latest heartbeat sends spilled events.';
COMMENT ON COLUMN outbox_spills.obstacle IS 'Why the connector wants none.';
COMMENT ON COLUMN outbox_spills.checked_at IS 'When outboxctl spill last looked at the slot.';
COMMENT ON COLUMN outbox_spills.last_lsn IS 'Where the last spilled transaction ends. After a crash, the slot can still have it. Only last_transaction and last_micros prove that.';
COMMENT ON COLUMN outbox_spills.offset_micros IS 'The commit time in the offset that was stored when spilled events were read. That offset must not move the slot.';
COMMENT ON COLUMN outbox_spills.inherited_place IS 'The LSNs up to this place belong to another cluster, and say nothing about the order of fallback rows.';
GRANT SELECT (checked_at) ON outbox_spills TO outbox_housekeeper, outbox_monitor, outbox_poller, outbox_relay;
GRANT SELECT (slot_name) ON outbox_spills TO outbox_housekeeper, outbox_monitor, outbox_poller, outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_held_aggregates(slot text, least_hash bigint, max_rows integer)
 RETURNS SETOF bigint
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
  SELECT DISTINCT aggregate_hash FROM public.outbox_held WHERE slot_name = slot AND aggregate_hash >= least_hash ORDER BY 1 LIMIT max_rows
$function$;
ALTER ROUTINE outbox_cdc_held_aggregates(text,bigint,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_held_aggregates(text,bigint,integer) IS 'Private: a page of the aggregates that have held events.';
GRANT EXECUTE ON ROUTINE outbox_cdc_held_aggregates(text,bigint,integer) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_held_among(slot text, hashes bigint[])
 RETURNS SETOF bigint
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET enable_sort TO 'off'
 SET jit TO 'off'
AS $function$
  -- Only outbox_held_aggregate has this order. With equalities, statistics of one large aggregate make it scan the primary key.
  SELECT hash FROM unnest(hashes) AS hash,
  LATERAL (
    SELECT FROM public.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
    ORDER BY aggregate_hash DESC, slot_name DESC, place DESC LIMIT 1) AS found
$function$;
ALTER ROUTINE outbox_cdc_held_among(text,bigint[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_held_among(text,bigint[]) IS 'Private: those of the given aggregates that have held events.';
GRANT EXECUTE ON ROUTINE outbox_cdc_held_among(text,bigint[]) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_held_begin(slot text, session uuid)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  INSERT INTO public.outbox_held_slots AS known (slot_name, relay_session) VALUES (slot, session)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = session, session_place = known.last_place, is_served = true
$function$;
ALTER ROUTINE outbox_cdc_held_begin(text,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_held_begin(text,uuid) IS 'Private: makes a session of OutboxCdcSource the only one that may hold events of a slot.';
GRANT EXECUTE ON ROUTINE outbox_cdc_held_begin(text,uuid) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_held_changes(slot text, known bigint, OUT changes bigint, OUT missing_topics text[], OUT parked_topics text[])
 RETURNS SETOF record
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT operator_changes,
         ARRAY(SELECT DISTINCT topic FROM public.outbox_held WHERE slot_name = slot AND state = 'topic_missing'),
         ARRAY(SELECT DISTINCT topic FROM public.outbox_held WHERE slot_name = slot AND state = 'parked' AND holds_topic)
  FROM public.outbox_held_slots WHERE slot_name = slot AND operator_changes <> known
$function$;
ALTER ROUTINE outbox_cdc_held_changes(text,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_held_changes(text,bigint) IS 'Private: the topics that wait, unless no operator has retried or discarded an event since `known`.';
GRANT EXECUTE ON ROUTINE outbox_cdc_held_changes(text,bigint) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_held_outcomes(slot text, places bigint[], outcomes text[], topics text[], reasons text[])
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  sent record;
BEGIN
  UPDATE public.outbox_held AS held
  SET state = CASE outcome WHEN 'refused' THEN 'parked' ELSE outcome END, topic = given.topic, reason = given.reason,
      attempts = attempts + (outcome IN ('parked', 'refused'))::integer, last_at = now(), is_refused = outcome = 'refused',
      first_at = CASE WHEN attempts = 0 THEN now() ELSE first_at END,
      holds_topic = CASE outcome WHEN 'refused' THEN EXISTS (
        SELECT FROM public.outbox_held AS other
        WHERE other.slot_name = slot AND other.state = 'parked' AND other.is_refused AND other.topic = given.topic
          AND other.last_at > now() - interval '10 minutes') ELSE false END
  FROM unnest(places, outcomes, topics, reasons) AS given (place, outcome, topic, reason)
  WHERE outcome <> 'delivered' AND (held.slot_name, held.place) = (slot, given.place);

  FOR sent IN
    WITH deleted AS (
      DELETE FROM public.outbox_held
      WHERE slot_name = slot AND place = ANY (ARRAY(SELECT place FROM unnest(places, outcomes) AS given (place, outcome) WHERE outcome = 'delivered'))
      RETURNING outbox_table, event_id)
    SELECT outbox_table, array_agg(event_id) AS ids FROM deleted GROUP BY outbox_table
  LOOP
    -- The triggers of any other table would run with this function's privileges.
    IF public.outbox_entry(sent.outbox_table) IS DISTINCT FROM NULL AND public.outbox_is_owned(sent.outbox_table) THEN
      EXECUTE format('UPDATE %s SET published_at = now() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', sent.outbox_table) USING sent.ids;
    END IF;
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_cdc_held_outcomes(text,bigint[],text[],text[],text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_held_outcomes(text,bigint[],text[],text[],text[]) IS 'Private: deletes the held events that Kafka has acknowledged and marks their retained rows, and records why others stay.';
GRANT EXECUTE ON ROUTINE outbox_cdc_held_outcomes(text,bigint[],text[],text[],text[]) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_held_page(slot text, after bigint, max_rows integer, max_bytes bigint)
 RETURNS TABLE(place bigint, is_last boolean, aggregate_hash bigint, topic text, state text, schema_name name, table_name name, column_names text[], column_types text[], column_texts text[])
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET enable_sort TO 'off'
 SET jit TO 'off'
AS $function$
  WITH page AS MATERIALIZED (
    SELECT * FROM public.outbox_held WHERE slot_name = slot AND place > after ORDER BY place LIMIT max_rows),
  behind AS MATERIALIZED (
    SELECT hash FROM (SELECT DISTINCT aggregate_hash FROM page) AS aggregates (hash),
    LATERAL (
      SELECT place FROM public.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
      ORDER BY aggregate_hash, slot_name, place LIMIT 1) AS oldest -- as in outbox_cdc_held_among
    WHERE oldest.place <= after),
  sized AS (
    SELECT page.*, is_free, sum(bytes * is_free::integer) OVER (ORDER BY place ROWS UNBOUNDED PRECEDING) - bytes * is_free::integer AS bytes_before
    FROM page, LATERAL (SELECT state <> 'parked' AND aggregate_hash NOT IN (TABLE behind)) AS verdict (is_free))
  SELECT place, place = (SELECT max(place) FROM public.outbox_held WHERE slot_name = slot), aggregate_hash, topic, state,
         coalesce(home.nspname, 'public'), coalesce(class.relname, 'outbox'),
         CASE WHEN is_free THEN column_names END, CASE WHEN is_free THEN column_types END, CASE WHEN is_free THEN column_texts END
  FROM sized LEFT JOIN pg_class AS class ON class.oid = outbox_table LEFT JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE bytes_before < max_bytes
  ORDER BY place
$function$;
ALTER ROUTINE outbox_cdc_held_page(text,bigint,integer,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_held_page(text,bigint,integer,bigint) IS 'Private: the next held events of a slot. Those that are parked, or wait for an event before the page, come without their columns.';
GRANT EXECUTE ON ROUTINE outbox_cdc_held_page(text,bigint,integer,bigint) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_hold(slot text, session uuid, events jsonb)
 RETURNS bigint
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  place_before bigint;
  inherited bigint;
  -- For the events of an outbox that was renamed or dropped, and for messages that name none.
  default_outbox CONSTANT regclass := coalesce(
    (SELECT min(outbox_table) FROM public.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'))::regclass,
    (SELECT min(outbox_table) FROM public.outbox_registry)::regclass);
BEGIN
  UPDATE public.outbox_held_slots SET last_place = last_place + jsonb_array_length(events)
  WHERE slot_name = slot AND relay_session = session
  RETURNING last_place - jsonb_array_length(events), session_place INTO place_before, inherited;
  IF NOT FOUND THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another session has taken over slot "%s".', slot);
  END IF;

  -- After a restart, the slot repeats events that are stored here, and others that were in flight before them. Moving
  -- each stored one to the end restores their order. A fallback row has no LSN, and can be the copy of a streamed event.
  -- It is stored only when nothing is in flight, and is not repeated, so it and the events before it keep their places.
  WITH outboxes AS MATERIALIZED (
    SELECT outbox_table, nspname || '.' || relname AS table_name
    FROM public.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace),
  given AS MATERIALIZED (
    SELECT event.*, named.outbox, place_before + event.ordinality AS new_place,
           (SELECT place FROM public.outbox_held AS held
            WHERE held.event_id = event.id AND held.slot_name || '' = slot AND (held.aggregate_hash = event.hash) IS TRUE
              AND CASE WHEN event.lsn IS NULL THEN held.outbox_table = named.outbox ELSE held.lsn = event.lsn END LIMIT 1) AS old_place
    FROM ROWS FROM (jsonb_to_recordset(events) AS (
      id uuid, table_name text, lsn pg_lsn, micros bigint, hash bigint, topic text, state text, reason text,
      names text[], types text[], texts text[])) WITH ORDINALITY AS event,
    LATERAL (SELECT coalesce(min(outbox_table)::regclass, default_outbox) FROM outboxes WHERE outboxes.table_name = event.table_name) AS named (outbox)),
  moved AS (
    UPDATE public.outbox_held AS held SET place = given.new_place, lsn = given.lsn FROM given
    WHERE given.old_place IS NOT NULL AND (held.slot_name, held.place) = (slot, given.old_place) AND held.lsn IS NOT NULL AND NOT EXISTS (
      SELECT FROM public.outbox_held AS later
      WHERE later.lsn IS NULL AND later.aggregate_hash = held.aggregate_hash AND later.slot_name || '' = slot
        AND later.place > held.place AND later.place <= inherited OFFSET 0))
  INSERT INTO public.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts,
    column_names, column_types, column_texts, bytes)
  SELECT slot, new_place, outbox, id, lsn, least(now(), to_timestamp(micros / 1e6)), hash, topic, state, reason, (state = 'parked')::integer,
         names, types, texts, (SELECT coalesce(sum(octet_length(value)), 0) FROM unnest(texts) AS value)
  FROM given WHERE old_place IS NULL;
  RETURN place_before;
END
$function$;
ALTER ROUTINE outbox_cdc_hold(text,uuid,jsonb) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_hold(text,uuid,jsonb) IS 'Private: appends events to outbox_held, and returns the place before the first.';
GRANT EXECUTE ON ROUTINE outbox_cdc_hold(text,uuid,jsonb) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_spill(slot text, outboxes bigint[], ids text[], lsns bigint[], transactions bigint[], micros bigint[], relation_numbers integer[], relations bytea[], changes bytea[])
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
DECLARE
  place_before bigint;
  -- As in outbox_cdc_hold.
  default_outbox CONSTANT oid := (SELECT min(outbox_table) FROM public.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'));
BEGIN
  UPDATE public.outbox_spills SET last_place = last_place + cardinality(changes), relay_session = NULL WHERE slot_name = slot
  RETURNING last_place - cardinality(changes) INTO STRICT place_before;
  INSERT INTO public.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, topic, state, attempts, column_names, column_types, column_texts,
    bytes, transaction_id, relation, change)
  SELECT slot, place_before + given.number, coalesce(nullif(given.outbox, 0)::oid, default_outbox), given.id::uuid, '0/0'::pg_lsn + given.lsn,
         CASE given.micros WHEN 0 THEN now() ELSE timestamptz 'epoch' + given.micros * interval '1 microsecond' END, '', 'spilled', 0, '{}', '{}', '{}',
         octet_length(given.change), given.transaction_id, relations[given.relation_number], given.change
  FROM unnest(outboxes, ids, lsns, transactions, micros, relation_numbers, changes)
    WITH ORDINALITY AS given (outbox, id, lsn, transaction_id, micros, relation_number, change, number);
END
$function$;
ALTER ROUTINE outbox_cdc_spill(text,bigint[],text[],bigint[],bigint[],bigint[],integer[],bytea[],bytea[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_spill(text,bigint[],text[],bigint[],bigint[],bigint[],integer[],bytea[],bytea[]) IS 'Private: appends changes of a slot to outbox_held. The transaction must end with outbox_cdc_spill_confirm.';
GRANT EXECUTE ON ROUTINE outbox_cdc_spill(text,bigint[],text[],bigint[],bigint[],bigint[],integer[],bytea[],bytea[]) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_spill_confirm(slot text, sender integer, lsn pg_lsn, end_lsn bigint, transaction_id bigint, micros bigint)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  previous pg_lsn;
BEGIN
  UPDATE public.outbox_spills SET last_lsn = end_lsn, last_transaction = transaction_id, last_micros = micros WHERE slot_name = slot;
  -- With that row locked: a connector that has the slot again would not notice the new changes.
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND active_pid = sender) THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('The spill has lost its connection to slot "%s". No event is lost.', slot),
      HINT = 'Run it again.';
  END IF;
  PERFORM public.outbox_note_slot_skip(slot);
  SELECT relay_lsn INTO previous FROM public.outbox_slots WHERE slot_name = slot FOR UPDATE;
  PERFORM public.outbox_cdc_confirm(slot, lsn);
  -- What the connector has read stays true.
  UPDATE public.outbox_reads AS reads SET relay_lsn = known.relay_lsn FROM public.outbox_slots AS known
  WHERE reads.slot_name = slot AND known.slot_name = slot AND reads.relay_lsn = previous;
END
$function$;
ALTER ROUTINE outbox_cdc_spill_confirm(text,integer,pg_lsn,bigint,bigint,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_spill_confirm(text,integer,pg_lsn,bigint,bigint,bigint) IS 'Private: outbox_cdc_confirm for a spill, with the last transaction that has been spilled.';
GRANT EXECUTE ON ROUTINE outbox_cdc_spill_confirm(text,integer,pg_lsn,bigint,bigint,bigint) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_spill_reader(slot text, session uuid, refusal text, stored_micros bigint, OUT is_offset_stale boolean, OUT inherited_until bigint, OUT end_lsn bigint, OUT transaction_id bigint, OUT micros bigint)
 RETURNS record
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
  INSERT INTO public.outbox_spills AS known (slot_name, relay_session, obstacle)
  SELECT slot, session, refusal
  WHERE session IS NOT NULL OR NOT EXISTS (SELECT FROM public.outbox_spills WHERE slot_name = slot AND obstacle IS NOT DISTINCT FROM refusal)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = coalesce(session, known.relay_session), is_served = true, obstacle = refusal;
  UPDATE public.outbox_spills AS known
  SET offset_micros = CASE WHEN (SELECT min(place) FROM public.outbox_held WHERE slot_name = slot) < 0 THEN stored_micros ELSE offset_micros END,
      inherited_place = CASE WHEN known.system_identifier <> server.system_identifier THEN last_place ELSE inherited_place END,
      system_identifier = server.system_identifier
  FROM pg_control_system() AS server WHERE slot_name = slot AND session IS NOT NULL;
  SELECT offset_micros = stored_micros, inherited_place,
         CASE WHEN last_lsn <= pg_current_wal_insert_lsn() - '0/0' THEN last_lsn END, last_transaction, last_micros
  FROM public.outbox_spills WHERE slot_name = slot
$function$;
ALTER ROUTINE outbox_cdc_spill_reader(text,uuid,text,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_spill_reader(text,uuid,text,bigint) IS 'Private: declares whether OutboxCdcSource wants spilled events. A session becomes their only reader, and learns the last spilled transaction.';
GRANT EXECUTE ON ROUTINE outbox_cdc_spill_reader(text,uuid,text,bigint) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_spill_state(slot text, is_check boolean, OUT first_place bigint, OUT end_lsn bigint, OUT transaction_id bigint, OUT micros bigint)
 RETURNS record
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
  UPDATE public.outbox_spills SET checked_at = now()
  WHERE slot_name = (SELECT slot_name FROM public.outbox_spills WHERE slot_name = slot AND is_check FOR UPDATE SKIP LOCKED);
  SELECT (SELECT min(place) FROM public.outbox_held WHERE slot_name = slot AND place < 0),
         CASE WHEN last_lsn <= pg_current_wal_insert_lsn() - '0/0' THEN last_lsn END, last_transaction, last_micros
  FROM public.outbox_spills WHERE slot_name = slot
$function$;
ALTER ROUTINE outbox_cdc_spill_state(text,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_spill_state(text,boolean) IS 'Private: the first spilled event of a slot, and the last spilled transaction.';
GRANT EXECUTE ON ROUTINE outbox_cdc_spill_state(text,boolean) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_spilled_delete(slot text, after bigint, INOUT upto bigint, OUT events bigint)
 RETURNS record
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  following record;
  sent record;
BEGIN
  -- An offset numbers the changes that share an LSN, so they are deleted together.
  SELECT transaction_id, lsn INTO following FROM public.outbox_held WHERE slot_name = slot AND place > upto AND place < 0 ORDER BY place LIMIT 1;
  IF FOUND THEN
    upto := coalesce((
      SELECT place FROM public.outbox_held
      WHERE slot_name = slot AND place > after AND place <= upto AND (transaction_id, lsn) <> (following.transaction_id, following.lsn)
      ORDER BY place DESC LIMIT 1), after);
  END IF;
  events := 0;
  FOR sent IN
    WITH deleted AS (
      DELETE FROM public.outbox_held WHERE slot_name = slot AND place > after AND place <= upto AND place < 0 RETURNING outbox_table, event_id)
    SELECT outbox_table, array_agg(event_id) AS ids FROM deleted WHERE outbox_table <> $name$public.outbox_heartbeat$name$::regclass GROUP BY outbox_table
  LOOP
    events := events + cardinality(sent.ids);
    -- outbox_mark_published leaves the retained rows from before a new slot, and they would count as missed.
    IF public.outbox_entry(sent.outbox_table) IS DISTINCT FROM NULL AND public.outbox_is_owned(sent.outbox_table) THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE id = ANY ($1) AND published_at IS NULL AND position <= $2
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3) OFFSET 0)',
        sent.outbox_table, $name$public.outbox_held$name$)
      USING sent.ids, (SELECT baseline FROM public.outbox_marks WHERE outbox_table = sent.outbox_table), sent.outbox_table;
    END IF;
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_cdc_spilled_delete(text,bigint,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_spilled_delete(text,bigint,bigint) IS 'Private: deletes the first spilled changes of a slot, which the relay has delivered or held. Returns the place up to which it did.';
GRANT EXECUTE ON ROUTINE outbox_cdc_spilled_delete(text,bigint,bigint) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_spilled_page(slot text, session uuid, after bigint, max_rows integer, max_bytes bigint)
 RETURNS TABLE(place bigint, lsn bigint, transaction_id bigint, micros bigint, relation bytea, change bytea)
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
#variable_conflict use_column
BEGIN
  IF NOT EXISTS (SELECT FROM public.outbox_spills WHERE slot_name = slot AND relay_session = session) THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('A spill or another session has taken over slot "%s".', slot);
  END IF;
  RETURN QUERY
  SELECT place, (lsn - '0/0')::bigint, transaction_id, (extract(epoch FROM committed_at) * 1000000)::bigint, relation,
         CASE WHEN outbox_table <> $name$public.outbox_heartbeat$name$::regclass THEN change END
  FROM (
    SELECT *, sum(bytes) OVER (ORDER BY place ROWS UNBOUNDED PRECEDING) - bytes AS bytes_before
    FROM public.outbox_held WHERE slot_name = slot AND place > after AND place < 0 ORDER BY place LIMIT max_rows) AS page
  WHERE bytes_before < max_bytes ORDER BY place;
END
$function$;
ALTER ROUTINE outbox_cdc_spilled_page(text,uuid,bigint,integer,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_spilled_page(text,uuid,bigint,integer,bigint) IS 'Private: the next spilled changes of a slot. Heartbeats come without their change.';
GRANT EXECUTE ON ROUTINE outbox_cdc_spilled_page(text,uuid,bigint,integer,bigint) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_spilled_place(slot text, of_transaction bigint, micros bigint)
 RETURNS bigint
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
  SELECT min(place)
  FROM (SELECT outbox_table FROM public.outbox_registry UNION SELECT $name$public.outbox_heartbeat$name$::regclass) AS tables (name),
  LATERAL (
    SELECT place FROM public.outbox_held
    WHERE outbox_table = name AND state = 'spilled' AND committed_at = timestamptz 'epoch' + micros * interval '1 microsecond'
      AND transaction_id = of_transaction AND slot_name || '' = slot OFFSET 0) AS found
$function$;
ALTER ROUTINE outbox_cdc_spilled_place(text,bigint,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_spilled_place(text,bigint,bigint) IS 'Private: where the spilled changes of the transaction with this ID and commit time begin, or NULL.';
GRANT EXECUTE ON ROUTINE outbox_cdc_spilled_place(text,bigint,bigint) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_standby_behind(slot text, lsn pg_lsn)
 RETURNS name
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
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
ALTER ROUTINE outbox_cdc_standby_behind(text,pg_lsn) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_standby_behind(text,pg_lsn) IS 'Private: the physical slot of a standby that may synchronize this slot and has not received an LSN, or NULL.';
GRANT EXECUTE ON ROUTINE outbox_cdc_standby_behind(text,pg_lsn) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_correct(event_id uuid, corrections jsonb, outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
#variable_conflict use_variable
DECLARE
  parked CONSTANT regclass := public.outbox_need_parked_table('outbox_correct'::text, outbox);
  texts jsonb;
  is_parked boolean;
BEGIN
  IF (jsonb_typeof(corrections) = 'object' AND corrections - '{aggregate_type, aggregate_id, event_type, payload, headers}'::text[] = '{}') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_correct: expected an object with some of aggregate_type, aggregate_id, event_type, payload and headers.',
      HINT = 'For example ''{"event_type": "OrderPlaced", "payload": {"total": 12}}''.';
  END IF;
  SELECT jsonb_object_agg(key, CASE WHEN key IN ('payload', 'headers') THEN value::text ELSE value #>> '{}' END) INTO texts FROM jsonb_each(corrections);

  -- The event keeps its place, and its aggregate's later events stay behind it.
  UPDATE public.outbox_held AS held
  SET column_texts = ARRAY(
    SELECT coalesce(texts ->> name, value) FROM unnest(column_names, column_texts) WITH ORDINALITY AS stored (name, value, number) ORDER BY number)
  WHERE held.outbox_table = outbox AND held.event_id = event_id AND held.state <> 'queued' AND 'payload' = ANY (column_names);
  is_parked := FOUND;
  IF NOT is_parked AND parked IS NOT NULL THEN
    EXECUTE format('SELECT true FROM %s WHERE event_id = $1 AND state = ''parked'' FOR UPDATE', parked) INTO is_parked USING event_id;
  END IF;
  IF is_parked IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_correct: %s is not a parked event of %s.', event_id, outbox),
      HINT = 'outboxctl parked list shows the IDs. A message that holds no event can only be discarded.';
  END IF;
  EXECUTE format(
    $sql$UPDATE %s SET
      aggregate_type = coalesce($2 ->> 'aggregate_type', aggregate_type), aggregate_id = coalesce($2 ->> 'aggregate_id', aggregate_id),
      event_type = coalesce($2 ->> 'event_type', event_type), payload = coalesce($2 -> 'payload', payload), headers = coalesce($2 -> 'headers', headers)
    WHERE id = $1 AND published_at IS NULL$sql$, outbox)
  USING event_id, corrections;
END
$function$;
ALTER ROUTINE outbox_correct(uuid,jsonb,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_correct(uuid,jsonb,regclass) IS 'Replaces columns of a parked event with the members of a JSON object. The event stays parked until outbox_release. It needs the owner role.';

CREATE OR REPLACE FUNCTION public.outbox_correct_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean, new_types text[], new_ids text[], new_event_types text[], new_payloads jsonb[], new_headers jsonb[])
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET enable_hashjoin TO 'off'
 SET enable_mergejoin TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
  -- An event keeps its place and aggregate_hash. IS TRUE leaves only the index on the ID, whatever the statistics say.
  UPDATE public.outbox_held AS held
  SET state = 'queued', reason = NULL, attempts = 0, is_refused = false, holds_topic = false, column_texts = ARRAY(
    SELECT coalesce(CASE name WHEN 'aggregate_type' THEN aggregate_type WHEN 'aggregate_id' THEN aggregate_id WHEN 'event_type' THEN event_type
                              WHEN 'payload' THEN payload::text WHEN 'headers' THEN headers::text END, value)
    FROM unnest(column_names, column_texts) WITH ORDINALITY AS stored (name, value, number) ORDER BY number)
  FROM unnest(event_ids, lsns, new_types, new_ids, new_event_types, new_payloads, new_headers)
    AS given (id, lsn, aggregate_type, aggregate_id, event_type, payload, headers)
  WHERE held.event_id = given.id AND (coalesce(held.lsn - '0/0', 0) = given.lsn AND outbox_table = outbox AND state <> 'spilled') IS TRUE;
  EXECUTE format(
    'UPDATE %s AS event SET
       aggregate_type = coalesce(given.aggregate_type, event.aggregate_type), aggregate_id = coalesce(given.aggregate_id, event.aggregate_id),
       event_type = coalesce(given.event_type, event.event_type), payload = coalesce(given.payload, event.payload), headers = coalesce(given.headers, event.headers)
     FROM unnest($1, $2, $3, $4, $5, $6) AS given (id, aggregate_type, aggregate_id, event_type, payload, headers)
     WHERE event.id = given.id AND num_nulls(published_at) = 1', outbox)
  USING event_ids, new_types, new_ids, new_event_types, new_payloads, new_headers;
  PERFORM public.outbox_resume_repaired(outbox, event_ids, is_last);
END
$function$;
ALTER ROUTINE outbox_correct_pending(regclass,uuid[],bigint[],boolean,text[],text[],text[],jsonb[],jsonb[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_correct_pending(regclass,uuid[],bigint[],boolean,text[],text[],text[],jsonb[],jsonb[]) IS 'Private: corrects and releases a batch of outbox_pending_events. NULL keeps a column.';

CREATE OR REPLACE FUNCTION public.outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  held_ids uuid[];
BEGIN
  PERFORM public.outbox_need_owned(outbox);
  WITH deleted AS (
    DELETE FROM public.outbox_held
    WHERE event_id = ANY (event_ids)
      AND ((event_id, coalesce(lsn - '0/0', 0)::bigint) IN (SELECT * FROM unnest(event_ids, lsns)) AND outbox_table = outbox AND state <> 'spilled') IS TRUE
    RETURNING event_id)
  SELECT ARRAY(TABLE deleted) INTO held_ids;
  EXECUTE format(
    'WITH marked AS (UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1 RETURNING id)
     INSERT INTO %s SELECT $2, id FROM marked ON CONFLICT DO NOTHING', outbox, $name$public.outbox_discarded$name$)
  USING event_ids, outbox;
  PERFORM public.outbox_resume_repaired(outbox, held_ids, is_last);
END
$function$;
ALTER ROUTINE outbox_discard_pending(regclass,uuid[],bigint[],boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_discard_pending(regclass,uuid[],bigint[],boolean) IS 'Private: outbox_discard for a batch of outbox_pending_events.';
GRANT EXECUTE ON ROUTINE outbox_discard_pending(regclass,uuid[],bigint[],boolean) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_held_problem(outbox regclass, OUT code text, OUT message text)
 RETURNS record
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
  SELECT 'held_stranded', format(
    'Events of %s are held for slot "%s", but no connector releases them, and later events of their aggregates can pass them. Run OutboxCdcSource with on.violation=park on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM public.outbox_held_slots
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM public.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM public.outbox_held WHERE slot_name = known.slot_name AND place > 0 AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT 'held_stranded', format(
    'Events of %s were spilled from slot "%s", but no connector sends them, and later events can pass them. Run OutboxCdcSource 0.5.0 or later on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM public.outbox_spills
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM public.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM public.outbox_held WHERE slot_name = known.slot_name AND place < 0 AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT waiting.state, format(waiting.text || ' If the topic is a mistake, correct or discard them by ID; the oldest is %s.', outbox, held.topic, held.event_id)
  FROM (VALUES
    ('topic_denied', 'Events of %s are held, because the connector may not write to topic "%s". Grant its producer Write on that topic; they then follow in order.'),
    ('topic_missing', 'Events of %s are held, because topic "%s" does not exist and nothing creates it. Create it; they then follow in order.')
  ) AS waiting (state, text),
  LATERAL (SELECT topic, event_id FROM public.outbox_held WHERE outbox_table = outbox AND state = waiting.state ORDER BY committed_at LIMIT 1) AS held
  UNION ALL
  SELECT 'topic_held', format(
    'All events of %s for topic "%s" are held, because several have failed with %s. They follow when event %s is retried or discarded.',
    outbox, topic, reason, event_id)
  FROM public.outbox_held WHERE outbox_table = outbox AND state = 'parked' AND holds_topic
  LIMIT 1
$function$;
ALTER ROUTINE outbox_held_problem(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_held_problem(regclass) IS 'Private: part of outbox_status.';

CREATE OR REPLACE FUNCTION public.outbox_pending_events(outbox regclass)
 RETURNS TABLE(event_id uuid, lsn bigint, state text, reason text, aggregate_hash bigint, aggregate_type text, topic text)
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
#variable_conflict use_column
DECLARE
  parked CONSTANT regclass := public.outbox_parked_table(outbox);
BEGIN
  PERFORM public.outbox_need_owned(outbox);
  -- ID and LSN identify a held event, because its place changes when the slot repeats it.
  RETURN QUERY
  SELECT event_id, coalesce(lsn - '0/0', 0)::bigint, CASE WHEN holds_topic THEN 'holds_topic' WHEN state LIKE 'topic%' THEN 'awaits_topic' ELSE state END,
         CASE state WHEN 'parked' THEN reason ELSE state END, aggregate_hash,
         column_texts[array_position(column_names, 'aggregate_type')], nullif(topic, '')
  FROM public.outbox_held WHERE outbox_table = outbox ORDER BY slot_name, place;
  IF parked IS NOT NULL THEN
    -- Under CDC, an unpublished row may have been sent. After outbox_correct, the reason is that of another aggregate type.
    RETURN QUERY EXECUTE format(
      $sql$SELECT id, -1::bigint, coalesce(parked.state, 'queued'),
        CASE WHEN parked.aggregate_type <> event.aggregate_type THEN 'corrected' ELSE coalesce(parked.reason, 'queued') END,
        hashtextextended(concat_ws(' ', event.aggregate_type, event.aggregate_id), 0), event.aggregate_type::text, NULL::text
      FROM %1$s AS event LEFT JOIN %2$s AS parked ON parked.event_id = id AND parked.state = 'parked'
      WHERE published_at IS NULL AND (parked.state IS NOT NULL OR $1 = 'polling' OR $1 = 'unknown' AND EXISTS (TABLE %2$s)) ORDER BY position$sql$,
      outbox, parked)
    USING (public.outbox_entry(outbox)).relay;
  END IF;
END
$function$;
ALTER ROUTINE outbox_pending_events(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_pending_events(regclass) IS 'Private: the held events of an outbox and those that the polling relay has yet to send, in order and without content.';
GRANT EXECUTE ON ROUTINE outbox_pending_events(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean)
 RETURNS uuid[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
BEGIN
  -- First, as in outbox_cdc_hold. The relay reads all its held events again when it sees the new number.
  UPDATE public.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM public.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    WITH discarded AS (
      DELETE FROM public.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids) RETURNING event_id)
    SELECT ARRAY(TABLE discarded) INTO resolved;
  ELSE
    WITH released AS (
      UPDATE public.outbox_held SET state = 'queued', reason = NULL, attempts = 0, is_refused = false, holds_topic = false
      WHERE outbox_table = outbox AND (state = 'parked' AND event_ids IS NULL OR state = ANY (stopped) AND event_id = ANY (event_ids))
      RETURNING event_id)
    SELECT ARRAY(TABLE released) INTO resolved;
  END IF;
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM public.outbox_copies WHERE outbox_table = outbox AND event_id IN (SELECT unnest(resolved));
  RETURN resolved;
END
$function$;
ALTER ROUTINE outbox_resolve_held(regclass,uuid[],boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_resolve_held(regclass,uuid[],boolean) IS 'Private: part of outbox_release and outbox_discard.';
GRANT EXECUTE ON ROUTINE outbox_resolve_held(regclass,uuid[],boolean) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_resume_repaired(outbox regclass, event_ids uuid[], is_last boolean)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
DECLARE
  parked CONSTANT regclass := public.outbox_parked_table(outbox);
BEGIN
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM public.outbox_copies WHERE outbox_table = outbox AND (event_id IN (SELECT unnest(event_ids))) IS TRUE;
  -- The relays wait for the following locks, so only the last batch takes them.
  IF is_last THEN
    UPDATE public.outbox_held_slots SET operator_changes = operator_changes + 1;
  END IF;
  IF is_last AND parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE EXISTS (SELECT FROM %s WHERE id = parked.event_id AND xmin = pg_current_xact_id()::xid OFFSET 0)', parked, outbox);
  END IF;
END
$function$;
ALTER ROUTINE outbox_resume_repaired(regclass,uuid[],boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_resume_repaired(regclass,uuid[],boolean) IS 'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';

CREATE OR REPLACE FUNCTION public.outbox_spill_obstacle(slot text)
 RETURNS text
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT CASE
    WHEN served.publication IS NULL OR spills.is_served IS NOT TRUE
      THEN 'its connector does not send spilled events: only OutboxCdcSource 0.5.0 or later does, once it has run on the slot'
    WHEN served.is_switching THEN 'one of its outboxes is switching between relays, and the polling relay sends no spilled events'
    WHEN public.outbox_slot_check(heartbeat, slot, served.publication, NULL::text) NOT IN ('publication_incomplete', 'slot_unproven')
      THEN public.outbox_shard_obstacle(heartbeat, slot, served.publication, NULL::text)
    WHEN known.relay_lsn IS NULL OR public.outbox_slot_skip(slot) IS NOT NULL
      THEN 'something else has moved or recreated the slot since OutboxCdcSource last ran'
    WHEN (SELECT two_phase FROM pg_replication_slots WHERE slot_name = slot::name)
      THEN 'it decodes prepared transactions (two_phase), whose events can still be rolled back'
    ELSE spills.obstacle END
  FROM (SELECT min(publication_name), bool_or(relay = 'switching'), $name$public.outbox_heartbeat$name$::regclass
        FROM public.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching')) AS served (publication, is_switching, heartbeat)
  LEFT JOIN public.outbox_spills AS spills ON spills.slot_name = slot
  LEFT JOIN public.outbox_slots AS known ON known.slot_name = slot
$function$;
ALTER ROUTINE outbox_spill_obstacle(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_spill_obstacle(text) IS 'Returns why outboxctl spill would refuse a slot, or NULL.';
GRANT EXECUTE ON ROUTINE outbox_spill_obstacle(text) TO outbox_housekeeper, outbox_monitor, outbox_poller, outbox_relay;
