-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE outbox_fallback (
  outbox_table regclass NOT NULL,
  lsn pg_lsn NOT NULL,
  "position" bigint NOT NULL,
  id uuid NOT NULL,
  shard_hash bigint NOT NULL,
  system_identifier bigint NOT NULL,
  retained boolean NOT NULL DEFAULT false,
  CONSTRAINT outbox_fallback_pkey PRIMARY KEY (outbox_table, "position", id)
);
CREATE INDEX outbox_fallback_order ON public.outbox_fallback USING btree (outbox_table, lsn, "position");
ALTER TABLE outbox_fallback OWNER TO outbox_owner;
COMMENT ON TABLE outbox_fallback IS 'Private: flags the fallback rows, which are events that stayed in an outbox table because no working slot existed. OutboxCdcSource publishes and deletes them.';
COMMENT ON COLUMN outbox_fallback.lsn IS 'The WAL position just after the insert. The row is published before any change from there on.';
COMMENT ON COLUMN outbox_fallback.system_identifier IS 'The cluster that the LSN belongs to.';
COMMENT ON COLUMN outbox_fallback.retained IS 'A RETAINED row that a retired or repaired slot did not deliver. It is marked as published instead of deleted.';

CREATE TABLE outbox_heartbeat (
  slot_name text NOT NULL,
  beat_at timestamp with time zone NOT NULL,
  lsn bigint NOT NULL,
  system_identifier bigint NOT NULL,
  acknowledged timestamp with time zone,
  CONSTRAINT outbox_heartbeat_pkey PRIMARY KEY (slot_name, beat_at, lsn)
);
ALTER TABLE outbox_heartbeat OWNER TO outbox_owner;
COMMENT ON TABLE outbox_heartbeat IS 'Private: published rows that let a slot advance while its outboxes are idle. A slot that has confirmed lsn has been read up to beat_at.';
COMMENT ON COLUMN outbox_heartbeat.acknowledged IS 'The beat_at of an earlier heartbeat up to which Kafka had acknowledged every record. Only outbox_status may rely on it.';

CREATE TABLE outbox_reads (
  slot_name text NOT NULL,
  outbox_table regclass NOT NULL,
  relay_lsn pg_lsn,
  read_lsn pg_lsn NOT NULL DEFAULT ('0/0'::pg_lsn + (nextval('outbox_separator'::regclass))::numeric),
  lost_lsn pg_lsn,
  CONSTRAINT outbox_reads_pkey PRIMARY KEY (slot_name, outbox_table)
);
CREATE SEQUENCE outbox_separator OWNED BY outbox_reads.read_lsn;
ALTER TABLE outbox_reads OWNER TO outbox_owner;
COMMENT ON TABLE outbox_reads IS 'Private: what OutboxCdcSource has read from each outbox.';
COMMENT ON COLUMN outbox_reads.relay_lsn IS 'A copy of outbox_slots.relay_lsn. The row does not apply if they differ, because a relay without probes has taken over.';
COMMENT ON COLUMN outbox_reads.read_lsn IS 'The LSN of the newest row or probe that has arrived from this outbox.';
COMMENT ON COLUMN outbox_reads.lost_lsn IS 'Set when a probe did not arrive, until a later row does.';

CREATE VIEW outbox_shards AS
 SELECT entry.outbox_table,
    entry.relay,
    entry.shards,
    shard.shard,
    outbox_shard_name(entry.slot_name, entry.shards, shard.shard) AS slot_name,
    outbox_shard_name(entry.publication_name, entry.shards, shard.shard) AS publication_name,
    outbox_shard_filter(entry.shards, shard.shard) AS row_filter
   FROM outbox_registry entry,
    LATERAL generate_series(0, (entry.shards - 1)) shard(shard)
  WHERE outbox_is_outbox(entry.outbox_table);
ALTER TABLE outbox_shards OWNER TO outbox_owner;
COMMENT ON VIEW outbox_shards IS 'The slot and the publication of each shard of each outbox. An unsharded outbox has one row.';

CREATE TABLE outbox_slots (
  slot_name text NOT NULL,
  decodable_with oid,
  undecodable_at pg_lsn,
  in_repair boolean NOT NULL DEFAULT false,
  relay_publication text,
  relay_cluster text,
  relay_lsn pg_lsn,
  CONSTRAINT outbox_slots_pkey PRIMARY KEY (slot_name)
);
ALTER TABLE outbox_slots OWNER TO outbox_owner;
COMMENT ON TABLE outbox_slots IS 'Private: what is known about each replication slot of an outbox.';
COMMENT ON COLUMN outbox_slots.decodable_with IS 'The publication that is known to be older than every change in the slot.';
COMMENT ON COLUMN outbox_slots.undecodable_at IS 'The confirmed_flush_lsn from which decoding failed. Void once the slot has moved.';
COMMENT ON COLUMN outbox_slots.in_repair IS 'Keeps writers and OutboxCdcSource away until recovery/repair_slot.sql has finished.';
COMMENT ON COLUMN outbox_slots.relay_publication IS 'The publication with which OutboxCdcSource reads the slot.';
COMMENT ON COLUMN outbox_slots.relay_cluster IS 'outbox_cluster() at the relay''s last check.';
COMMENT ON COLUMN outbox_slots.relay_lsn IS 'The highest LSN that OutboxCdcSource has confirmed. It is written first, so a slot beyond it was recreated or advanced by something else.';

CREATE OR REPLACE FUNCTION public.outbox_await_writers(added regclass[])
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  version CONSTANT integer := current_setting('server_version_num');
  deadline CONSTANT timestamptz := public.outbox_recovery_deadline();
  busy regclass;
BEGIN
  IF added IS NULL OR mod(version, 10000) >= (CASE version / 10000 WHEN 14 THEN 18 WHEN 15 THEN 13 WHEN 16 THEN 9 WHEN 17 THEN 5 ELSE 0 END) THEN
    RETURN;
  END IF;
  LOOP
    BEGIN
      FOREACH busy IN ARRAY added LOOP
        IF NOT public.outbox_pause_writers(busy, '0.5s'::interval, 'infinity'::timestamptz) THEN
          RAISE lock_not_available; -- releases the other tables
        END IF;
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available THEN
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = format('Cannot add %s to the publication, because a transaction that has written to it is still open. PostgreSQL %s would then skip its events.',
                           busy, current_setting('server_version')),
          HINT = 'Repeat this step when that transaction has ended (see pg_locks), or update PostgreSQL to the latest minor version.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_await_writers(regclass[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_await_writers(regclass[]) IS 'Private: call it after adding tables to a publication, in the same transaction.';

CREATE OR REPLACE FUNCTION public.outbox_beat(slot text DEFAULT 'outbox'::text, acknowledged timestamp with time zone DEFAULT NULL::timestamp with time zone)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  read_until CONSTANT timestamptz := public.outbox_read_until(slot);
  -- Only a connector that deletes safety copies sets it.
  declared_age CONSTANT interval := nullif(current_setting('outbox.healthy_age', true), '');
  is_from_relay CONSTANT boolean := acknowledged IS NOT NULL OR current_setting('application_name') ~ '^(outbox-cdc|Debezium)'
    OR public.outbox_slot_skip(slot) IS NOT NULL;
BEGIN
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND database = current_database()) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_object',
      MESSAGE = format('outbox_beat: slot "%s" does not exist in database %I.', slot, current_database()),
      HINT = 'Pass the value of the connector''s slot.name.';
  END IF;
  -- The setting is true for a connector that releases held events, and false for one that sends only spilled ones.
  -- An operator's call must not end spilling while the connector is away.
  UPDATE public.outbox_spills SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (coalesce(current_setting('outbox.parks', true), '') <> '') AND (NOT is_served OR is_from_relay);
  UPDATE public.outbox_held_slots SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (current_setting('outbox.parks', true) IS NOT DISTINCT FROM 'true');
  IF declared_age IS NOT NULL THEN
    PERFORM public.outbox_track_copies(slot);
    UPDATE public.outbox_copying
    SET healthy_age = declared_age, relay_cluster = public.outbox_cluster(),
        enabled_at = CASE WHEN healthy_age = declared_age THEN enabled_at ELSE clock_timestamp() END,
        -- A restarted task first reports the old heartbeats that its slot repeats.
        acknowledged_at = greatest(acknowledged_at, CASE WHEN acknowledged <= clock_timestamp() THEN acknowledged END)
    WHERE slot_name = slot;
  ELSIF is_from_relay THEN
    UPDATE public.outbox_copying SET healthy_age = NULL WHERE slot_name = slot AND healthy_age IS NOT NULL;
    IF public.outbox_has_copies(slot) THEN
      PERFORM public.outbox_cdc_settle_copies(slot, 10000);
    END IF;
  END IF;
  DELETE FROM public.outbox_heartbeat WHERE slot_name = slot AND beat_at < read_until;
  INSERT INTO public.outbox_heartbeat (slot_name, beat_at, lsn, system_identifier, acknowledged)
  SELECT slot, clock_timestamp(), pg_current_wal_insert_lsn() - '0/0', system_identifier,
         CASE WHEN acknowledged <= clock_timestamp() THEN acknowledged END
  FROM pg_control_system()
  ON CONFLICT DO NOTHING;
END
$function$;
ALTER ROUTINE outbox_beat(text,timestamp with time zone) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_beat(text,timestamp with time zone) IS 'Writes a heartbeat for a slot and prunes the older confirmed ones. OutboxCdcSource calls it; with Debezium''s own class, call it from heartbeat.action.query. A heartbeat counts as delivered once the slot has confirmed it, after the worker''s next offset flush. OutboxCdcSource also passes `acknowledged`, the time up to which Kafka has acknowledged every record. outbox_status uses it, and it tells writers when to store safety copies.';
GRANT EXECUTE ON ROUTINE outbox_beat(text,timestamp with time zone) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_check(slot text, publication text, OUT kind text, OUT detail text)
 RETURNS SETOF record
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$public.outbox_heartbeat$name$;
  code CONSTANT text := public.outbox_slot_check(heartbeat, slot, publication, NULL::text);
BEGIN
  IF code NOT IN ('publication_incomplete', 'publication_unread', 'slot_unproven') THEN
    RETURN QUERY SELECT split_part(code, '_', 1) || '.name', public.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text);
    RETURN;
  END IF;
  RETURN QUERY
  SELECT 'slot.name', problem FROM public.outbox_takeover_problem(slot, publication) AS problem WHERE problem IS NOT NULL
  UNION ALL
  SELECT 'heartbeat', heartbeat::text WHERE public.outbox_is_published(heartbeat, publication)
  UNION ALL
  SELECT 'outbox', home.nspname || '.' || class.relname
  FROM public.outbox_registry
  JOIN pg_class AS class ON class.oid = outbox_table
  JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE public.outbox_is_published(outbox_table, publication)
  UNION ALL
  SELECT finding.*
  FROM public.outbox_shards AS shard JOIN public.outbox_registry AS entry USING (outbox_table),
  LATERAL (VALUES
    ('publication.name', CASE WHEN shard.publication_name <> publication
      THEN format('the writers of %s rely on slot "%s" with publication "%s", not "%s"', outbox_table, slot, shard.publication_name, publication) END),
    ('warning', CASE WHEN NOT public.outbox_is_owned(outbox_table)
      THEN format('The fallback rows of %s cannot be published, because it does not belong to %I. Run admin/1_roles.sql for it.', outbox_table, current_user)
      ELSE public.outbox_relay_problem(outbox_table) END),
    ('gap', format('%s at %s: ', outbox_table, entry.possible_gap_at) || entry.possible_gap)) AS finding (kind, detail)
  WHERE shard.slot_name = slot AND finding.detail IS NOT NULL
    AND (shard.relay = 'cdc' OR public.outbox_is_published(outbox_table, shard.publication_name));
END
$function$;
ALTER ROUTINE outbox_cdc_check(text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_check(text,text) IS 'Private: what OutboxCdcSource needs to know about its slot and publication. Changes nothing.';
GRANT EXECUTE ON ROUTINE outbox_cdc_check(text,text) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_confirm(slot text, lsn pg_lsn)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT public.outbox_note_slot_skip(slot);
  UPDATE public.outbox_slots
  SET relay_lsn = greatest(relay_lsn, lsn, (SELECT confirmed_flush_lsn FROM pg_replication_slots AS s WHERE s.slot_name = slot))
  WHERE slot_name = slot AND (relay_lsn >= lsn) IS NOT TRUE;
$function$;
ALTER ROUTINE outbox_cdc_confirm(text,pg_lsn) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_confirm(text,pg_lsn) IS 'Private: OutboxCdcSource calls it before it confirms an LSN to the slot.';
GRANT EXECUTE ON ROUTINE outbox_cdc_confirm(text,pg_lsn) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_confirm_reads(slot text, lsn pg_lsn, outboxes oid[], read_lsns pg_lsn[])
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  PERFORM public.outbox_cdc_confirm(slot, lsn);
  INSERT INTO public.outbox_reads AS reads (slot_name, outbox_table, relay_lsn, read_lsn)
  SELECT slot, shard.outbox_table, known.relay_lsn, coalesce(given.read_lsn, '0/0')
  FROM public.outbox_shards AS shard JOIN public.outbox_slots AS known USING (slot_name)
  LEFT JOIN unnest(outboxes, read_lsns) AS given (outbox, read_lsn) ON given.outbox = shard.outbox_table
  WHERE slot_name = slot AND shard.relay IN ('cdc', 'switching') AND public.outbox_is_owned(shard.outbox_table)
  ON CONFLICT (slot_name, outbox_table) DO UPDATE
  SET relay_lsn = excluded.relay_lsn, read_lsn = excluded.read_lsn,
      lost_lsn = CASE WHEN reads.lost_lsn > excluded.read_lsn AND reads.lost_lsn <= pg_current_wal_insert_lsn() THEN reads.lost_lsn END;
END
$function$;
ALTER ROUTINE outbox_cdc_confirm_reads(text,pg_lsn,oid[],pg_lsn[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_confirm_reads(text,pg_lsn,oid[],pg_lsn[]) IS 'Private: outbox_cdc_confirm, with the newest row that OutboxCdcSource has read from each outbox.';
GRANT EXECUTE ON ROUTINE outbox_cdc_confirm_reads(text,pg_lsn,oid[],pg_lsn[]) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_copy(slot text, publication text, of_outbox bigint, lsns bigint[], micros bigint[], end_lsn bigint, is_message boolean[], contents bytea[])
 RETURNS bigint
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  served public.outbox_shards;
  messages_until timestamptz;
  copied bigint;
BEGIN
  SELECT * INTO served FROM public.outbox_shards WHERE slot_name = slot AND outbox_table = of_outbox::oid AND public.outbox_is_owned(outbox_table);
  IF NOT FOUND THEN
    RETURN 0;
  END IF;
  PERFORM public.outbox_track_copies(slot);
  SELECT public.outbox_cdc_messages_until(slot, publication, concat('outbox.', nspname, '.', relname)) INTO messages_until
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = served.outbox_table;

  -- A writer's copy lies between its event and the commit. A retained row needs none.
  EXECUTE format($copy$
    WITH given AS MATERIALIZED (
      SELECT '0/0'::pg_lsn + lsn AS lsn, number, committed_at, CASE
          WHEN NOT is_message THEN %3$s(($1).outbox_table, convert_from(content, 'UTF8')::jsonb)
          WHEN committed_at <= $7 THEN %4$s(($1).outbox_table, content, committed_at) END AS event
      FROM unnest($2, $3, $5, $6) WITH ORDINALITY AS given (lsn, micros, is_message, content, number),
      LATERAL (SELECT timestamptz 'epoch' + micros * interval '1 microsecond') AS commit (committed_at))
    INSERT INTO %2$s (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
    SELECT ($1).outbox_table, ($1).shards, ($1).shard, lsn, number - 2147483647, committed_at, (event ->> 'id')::uuid, event
    FROM given
    WHERE event IS NOT NULL
      AND NOT EXISTS (SELECT FROM %1$s WHERE id = (given.event ->> 'id')::uuid OFFSET 0)
      AND (event ->> 'id')::uuid NOT IN (
        SELECT event_id FROM %2$s
        WHERE (outbox_table, shards, shard) = (($1).outbox_table, ($1).shards, ($1).shard)
          AND lsn BETWEEN (SELECT lsn FROM given ORDER BY lsn LIMIT 1) AND '0/0'::pg_lsn + $4)
    ON CONFLICT DO NOTHING$copy$,
    served.outbox_table, $name$public.outbox_copies$name$, $name$public.outbox_event_of_row$name$, $name$public.outbox_event_of_message$name$)
  USING served, lsns, micros, end_lsn, is_message, contents, messages_until;
  GET DIAGNOSTICS copied = ROW_COUNT;
  RETURN copied;
END
$function$;
ALTER ROUTINE outbox_cdc_copy(text,text,bigint,bigint[],bigint[],bigint,boolean[],bytea[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_copy(text,text,bigint,bigint[],bigint[],bigint,boolean[],bytea[]) IS 'Private: stores safety copies of decoded events that are only in the slot, and returns their number. The content of a row is a JSON object of its column texts.';
GRANT EXECUTE ON ROUTINE outbox_cdc_copy(text,text,bigint,bigint[],bigint[],bigint,boolean[],bytea[]) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_delivered(outbox regclass, lsns pg_lsn[], positions bigint[], ids uuid[])
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
  -- The triggers of any other table would run with this function's privileges.
  IF public.outbox_entry(outbox) IS NULL OR NOT public.outbox_is_owned(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox of %I.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;
  EXECUTE format(
    'WITH unflagged AS (
       DELETE FROM %1$s AS flag USING unnest($2, $3, $4) AS given (lsn, position, id)
       WHERE flag.outbox_table = $1 AND (flag.lsn, flag.position, flag.id) = (given.lsn, given.position, given.id)
       RETURNING flag.position, flag.id, flag.retained),
     marked AS (
       UPDATE %2$s AS event SET published_at = now() FROM unflagged
       WHERE (event.id, event.position) = (unflagged.id, unflagged.position) AND unflagged.retained AND event.published_at IS NULL
         AND NOT EXISTS (SELECT FROM %3$s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $1) AND held.place + 0 > 0))
     DELETE FROM %2$s AS event USING unflagged
     WHERE (event.id, event.position) = (unflagged.id, unflagged.position) AND NOT unflagged.retained',
    $name$public.outbox_fallback$name$, outbox, $name$public.outbox_held$name$)
  USING outbox, lsns, positions, ids;
END
$function$;
ALTER ROUTINE outbox_cdc_delivered(regclass,pg_lsn[],bigint[],uuid[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_delivered(regclass,pg_lsn[],bigint[],uuid[]) IS 'Private: deletes fallback rows that Kafka has acknowledged or that are held, or marks them if they are retained and not held. It never changes an unflagged row.';
GRANT EXECUTE ON ROUTINE outbox_cdc_delivered(regclass,pg_lsn[],bigint[],uuid[]) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_fallback(slot text, publication text, max_rows integer)
 RETURNS TABLE(schema_name name, table_name name, flag_lsn pg_lsn, row_position bigint, row_id uuid)
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
BEGIN
  -- The connector calls this before it hands over new changes, and there is almost never a flag.
  IF EXISTS (SELECT FROM public.outbox_fallback) THEN
    RETURN QUERY
    SELECT home.nspname, class.relname, flag.lsn, flag.position, flag.id
    FROM public.outbox_shards AS served
    JOIN pg_class AS class ON class.oid = served.outbox_table
    JOIN pg_namespace AS home ON home.oid = class.relnamespace,
    LATERAL (
      SELECT * FROM public.outbox_fallback
      WHERE outbox_table = served.outbox_table AND mod(shard_hash, served.shards) = served.shard
      ORDER BY outbox_table, lsn, position LIMIT max_rows) AS flag
    WHERE served.slot_name = slot AND served.relay <> 'polling' AND pg_has_role(class.relowner, 'USAGE')
      AND public.outbox_is_published(served.outbox_table, publication)
    ORDER BY flag.lsn, flag.position LIMIT max_rows;
  END IF;
END
$function$;
ALTER ROUTINE outbox_cdc_fallback(text,text,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_fallback(text,text,integer) IS 'Private: the oldest fallback rows that the connector of a slot has to publish.';
GRANT EXECUTE ON ROUTINE outbox_cdc_fallback(text,text,integer) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_messages_until(slot text, publication text, prefix text)
 RETURNS timestamp with time zone
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT max(CASE WHEN entry.slot_name = slot OR public.outbox_is_published(class.oid::regclass, publication)
                  THEN coalesce(entry.messages_until, '1970-01-01') ELSE '-infinity' END)
  FROM pg_class AS class
  JOIN pg_namespace AS home ON home.oid = class.relnamespace
  LEFT JOIN (
    SELECT outbox_table, slot_name, greatest(messages_until, '1970-01-01') AS messages_until FROM public.outbox_registry
  ) AS entry ON entry.outbox_table = class.oid
  WHERE class.relkind IN ('r', 'p') AND prefix = concat('outbox.', home.nspname, '.', class.relname)
$function$;
ALTER ROUTINE outbox_cdc_messages_until(text,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_messages_until(text,text,text) IS 'Private: the latest commit time of a message with this prefix that writers may have emitted for the slot. -infinity if its table belongs to another relay, NULL if it names no table.';
GRANT EXECUTE ON ROUTINE outbox_cdc_messages_until(text,text,text) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_probe(slot text, outbox regclass, OUT probe uuid, OUT refusal text)
 RETURNS record
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET lock_timeout TO '200ms'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  served public.outbox_shards;
BEGIN
  SELECT * INTO served FROM public.outbox_shards
  WHERE outbox_table = outbox AND slot_name = slot AND relay IN ('cdc', 'switching') AND public.outbox_is_owned(outbox);
  IF NOT FOUND OR public.outbox_slot_check(outbox, slot, served.publication_name, served.row_filter) <> 'probe_lost' THEN
    RETURN;
  END IF;
  -- They would run for the probe, and could pass it on. 4 is INSERT, and 8 DELETE.
  SELECT format('it has the trigger or rule %I', name) INTO refusal
  FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS tree (relation),
  LATERAL (
    SELECT tgname FROM pg_trigger
    WHERE tgrelid = relation AND NOT tgisinternal AND tgenabled IN ('O', 'A') AND tgtype & 12 <> 0 AND tgname <> 'outbox_notify'
    UNION ALL SELECT rulename FROM pg_rewrite WHERE ev_class = relation) AS found (name)
  LIMIT 1;
  IF FOUND THEN
    RETURN;
  END IF;

  probe := public.outbox_uuidv7();
  -- It takes no position, because the connector probes when the sequence has moved.
  EXECUTE format(
    $sql$INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, published_at, position) OVERRIDING SYSTEM VALUE
    SELECT $1, 'outbox-probe', number::text, 'org.outboxconnect.Probe', '{}', now(), 0 FROM generate_series(1, 2000) AS number
    WHERE mod(hashtextextended(number::text, 0) & 9223372036854775807, $2) = $3 LIMIT 1$sql$, outbox)
  USING probe, served.shards, served.shard;
  EXECUTE format('DELETE FROM %s WHERE id = $1', outbox) USING probe;
EXCEPTION
  WHEN lock_not_available OR deadlock_detected OR undefined_table THEN
    probe := NULL;
  WHEN OTHERS THEN
    probe := NULL;
    refusal := format('the insert failed: %s (SQLSTATE %s)', SQLERRM, SQLSTATE);
END
$function$;
ALTER ROUTINE outbox_cdc_probe(text,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_probe(text,regclass) IS 'Private: inserts and deletes a row that OutboxCdcSource drops. Returns its ID, or why the table accepts none, or neither if a later attempt may succeed.';
GRANT EXECUTE ON ROUTINE outbox_cdc_probe(text,regclass) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_probe_lost(slot text, outbox regclass, since text)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  -- While the fault lasts, the first report has the earlier start.
  UPDATE public.outbox_registry
  SET possible_gap = format('slot "%s" skipped a probe, and may have skipped every row of %s since %s', slot, outbox, since),
      possible_gap_at = clock_timestamp()
  WHERE outbox_table = outbox AND (possible_gap IS NULL OR NOT EXISTS (
    SELECT FROM public.outbox_reads WHERE slot_name = slot AND outbox_table = outbox AND lost_lsn IS NOT NULL));
  UPDATE public.outbox_copying SET read_from = pg_current_wal_insert_lsn() WHERE slot_name = slot;
  DELETE FROM public.outbox_marks WHERE outbox_table = outbox;
  INSERT INTO public.outbox_reads (slot_name, outbox_table, relay_lsn, read_lsn, lost_lsn)
  SELECT slot, outbox, relay_lsn, '0/0', pg_current_wal_insert_lsn() FROM public.outbox_slots WHERE slot_name = slot
  ON CONFLICT (slot_name, outbox_table) DO UPDATE SET relay_lsn = excluded.relay_lsn, lost_lsn = excluded.lost_lsn;
END
$function$;
ALTER ROUTINE outbox_cdc_probe_lost(text,regclass,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_probe_lost(text,regclass,text) IS 'Private: records a possible gap, makes every unpublished row count as missed, and makes writers store fallback rows.';
GRANT EXECUTE ON ROUTINE outbox_cdc_probe_lost(text,regclass,text) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_register(slot text, publication text, messages boolean, carries_bytes boolean DEFAULT NULL::boolean)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  cluster CONSTANT text := public.outbox_cluster();
  this_system CONSTANT bigint := (SELECT system_identifier FROM pg_control_system());
  entry public.outbox_registry;
  published_by text;
BEGIN
  -- An outbox that was never given a slot takes the one that reads it.
  FOR entry IN
    UPDATE public.outbox_registry SET slot_name = slot, publication_name = publication
    WHERE relay = 'unknown' AND slot_name = 'outbox' AND shards = 1 AND slot <> 'outbox'
      AND NOT EXISTS (SELECT FROM public.outbox_slots AS known WHERE known.slot_name = 'outbox')
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = 'outbox' AND s.database = current_database())
      AND public.outbox_is_owned(outbox_table)
      AND public.outbox_slot_check(outbox_table, slot, publication, NULL::text) IS NULL
    RETURNING *
  LOOP
    PERFORM public.outbox_regenerate(entry.outbox_table);
  END LOOP;

  IF EXISTS (SELECT FROM public.outbox_slots WHERE slot_name = slot AND relay_cluster <> cluster) THEN
    PERFORM public.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
  END IF;
  PERFORM public.outbox_note_slot_skip(slot);
  PERFORM public.outbox_prove_slot(slot, publication, false);
  INSERT INTO public.outbox_slots AS known (slot_name, relay_publication, relay_cluster, relay_lsn)
  SELECT slot, publication, cluster, confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot
  ON CONFLICT (slot_name) DO UPDATE
  SET relay_publication = publication, relay_cluster = cluster, relay_lsn = excluded.relay_lsn
  WHERE (known.relay_publication, known.relay_cluster) IS DISTINCT FROM (publication, cluster) OR known.relay_lsn IS NULL;

  -- The rows of a restored dump or an upgraded cluster are older than everything in this WAL. They keep their order.
  UPDATE public.outbox_fallback AS flag SET lsn = '0/0'::pg_lsn + inherited.rank, system_identifier = this_system
  FROM (
    SELECT outbox_table, position, id, dense_rank() OVER (ORDER BY lsn) AS rank FROM public.outbox_fallback
    WHERE system_identifier <> this_system OR lsn > pg_current_wal_insert_lsn()) AS inherited
  WHERE (flag.outbox_table, flag.position, flag.id) = (inherited.outbox_table, inherited.position, inherited.id);

  FOR entry IN
    SELECT registered.* FROM public.outbox_registry AS registered JOIN public.outbox_shards AS shard USING (outbox_table)
    WHERE shard.slot_name = slot AND public.outbox_is_owned(outbox_table)
    ORDER BY outbox_table
  LOOP
    published_by := public.outbox_publication_entry(entry.outbox_table, entry.publication_name::name, entry.shards);
    IF entry.publication_entry <> published_by THEN
      UPDATE public.outbox_registry
      SET publication_entry = published_by, possible_gap_at = clock_timestamp(),
          possible_gap = format('publication "%s" was changed or recreated, which events written at that moment can miss', publication)
      WHERE outbox_table = entry.outbox_table;
    END IF;
    CONTINUE WHEN NOT public.outbox_is_published(entry.outbox_table, publication);

    IF entry.relay IN ('unknown', 'polling') OR entry.relay = 'cdc' AND messages <> (entry.messages_until = 'infinity') THEN
      -- The other kind of relay may be registering at the same time.
      PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
      PERFORM public.outbox_set_relay(
        CASE WHEN (public.outbox_entry(entry.outbox_table)).relay IN ('unknown', 'cdc') THEN 'cdc' ELSE 'switching' END::text,
        messages, entry.outbox_table);
    END IF;
    PERFORM public.outbox_note_payloads(entry.outbox_table, slot, carries_bytes);
    UPDATE public.outbox_registry SET publication_entry = published_by
    WHERE outbox_table = entry.outbox_table AND publication_entry IS NULL;
    -- From here on, outbox_status can count the rows that the slot has missed.
    IF public.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards) IS NULL
       AND public.outbox_relay_obstacle(entry.outbox_table, NULL::name, NULL::name, NULL::integer) IS NULL THEN
      PERFORM public.outbox_start_marks(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards);
    END IF;
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_cdc_register(text,text,boolean,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_register(text,text,boolean,boolean) IS 'Private: registers OutboxCdcSource for the outboxes of its slot, and records what has changed behind its back.';
GRANT EXECUTE ON ROUTINE outbox_cdc_register(text,text,boolean,boolean) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_secured(slot text, copied pg_lsn, spilled timestamp with time zone, forces_copies boolean)
 RETURNS pg_lsn
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT public.outbox_track_copies(slot);
  UPDATE public.outbox_copying AS state SET copied_lsn = coalesce(copied, copied_lsn), spilled_at = greatest(spilled_at, spilled),
    forced_at = CASE WHEN forces_copies AND (forced_at IS NULL OR acknowledged_at > forced_at) THEN clock_timestamp() + interval '1 second' ELSE forced_at END
  FROM pg_control_system() AS server WHERE slot_name = slot AND state.system_identifier = server.system_identifier
  RETURNING copied_lsn
$function$;
ALTER ROUTINE outbox_cdc_secured(text,pg_lsn,timestamp with time zone,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_secured(text,pg_lsn,timestamp with time zone,boolean) IS 'Private: records how far outboxctl spill has moved or copied the events of a slot. Returns the LSN up to which it has copied.';
GRANT EXECUTE ON ROUTINE outbox_cdc_secured(text,pg_lsn,timestamp with time zone,boolean) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_settle_copies(slot text, max_rows integer, OUT restored bigint, OUT deleted bigint)
 RETURNS record
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  position_now record;
  passed_from pg_lsn;
BEGIN
  restored := public.outbox_restore_copies(slot, max_rows);
  -- A transaction that wrote before restart_lsn has committed before confirmed_flush_lsn. The slot is read first, so
  -- that the next statement notices if it was recreated.
  SELECT restart_lsn, confirmed_flush_lsn INTO position_now FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';
  SELECT read_from INTO passed_from FROM public.outbox_copying JOIN public.outbox_slots USING (slot_name) JOIN pg_control_system() USING (system_identifier)
  WHERE slot_name = slot AND relay_lsn >= position_now.confirmed_flush_lsn;

  DELETE FROM public.outbox_copies WHERE ctid = ANY (ARRAY(
    SELECT passed.ctid FROM public.outbox_shards AS served, LATERAL (
      SELECT ctid FROM public.outbox_copies AS copy
      WHERE (copy.outbox_table, copy.shards, copy.shard) = (served.outbox_table, served.shards, served.shard)
        AND lsn >= passed_from AND lsn < position_now.restart_lsn
      ORDER BY lsn LIMIT max_rows) AS passed
    WHERE slot_name = slot));
  GET DIAGNOSTICS deleted = ROW_COUNT;
END
$function$;
ALTER ROUTINE outbox_cdc_settle_copies(text,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_settle_copies(text,integer) IS 'Private: restores a batch of the safety copies that a slot has lost, and deletes one of those that it has passed.';
GRANT EXECUTE ON ROUTINE outbox_cdc_settle_copies(text,integer) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_undecodable(slot text)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  UPDATE public.outbox_slots AS known SET undecodable_at = s.confirmed_flush_lsn, decodable_with = NULL
  FROM pg_replication_slots AS s WHERE s.slot_name = slot AND known.slot_name = slot
$function$;
ALTER ROUTINE outbox_cdc_undecodable(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_undecodable(text) IS 'Private: records that decoding from the slot''s position has failed.';
GRANT EXECUTE ON ROUTINE outbox_cdc_undecodable(text) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_cdc_watch(slot text)
 RETURNS TABLE(outbox regclass, table_name text, last_position bigint, due_lsn pg_lsn)
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT shard.outbox_table, home.nspname || '.' || class.relname, public.outbox_last_position(shard.outbox_table),
         -- An LSN that lies ahead belongs to another WAL history.
         (SELECT max(lsn) FROM unnest(ARRAY[mark.noted_lsn, reads.lost_lsn]) AS lsn WHERE lsn <= pg_current_wal_insert_lsn())
  FROM public.outbox_shards AS shard
  JOIN pg_class AS class ON class.oid = shard.outbox_table
  JOIN pg_namespace AS home ON home.oid = class.relnamespace
  LEFT JOIN public.outbox_marks AS mark ON mark.outbox_table = shard.outbox_table
  LEFT JOIN public.outbox_reads AS reads ON reads.outbox_table = shard.outbox_table AND reads.slot_name = slot
  WHERE shard.slot_name = slot AND shard.relay IN ('cdc', 'switching')
    AND pg_has_role(class.relowner, 'USAGE') AND public.outbox_is_outbox(shard.outbox_table)
$function$;
ALTER ROUTINE outbox_cdc_watch(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cdc_watch(text) IS 'Private: the outboxes that OutboxCdcSource may probe, and the LSN after which it has to read a row of each.';
GRANT EXECUTE ON ROUTINE outbox_cdc_watch(text) TO outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_change_obstacle(old_shards integer, new_shards integer, outbox regclass DEFAULT 'outbox'::regclass, slot name DEFAULT 'outbox'::name, publication name DEFAULT 'outbox'::name)
 RETURNS text
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  WITH shard_slot AS MATERIALIZED (
    SELECT of_set.shards, s.*
    FROM (VALUES (old_shards), (new_shards)) AS of_set (shards)
    CROSS JOIN pg_catalog.generate_series(0, of_set.shards - 1) AS shard
    JOIN pg_catalog.pg_replication_slots AS s ON s.slot_name = outbox_shard_name(slot::text, of_set.shards, shard))
  SELECT coalesce(
    CASE WHEN old_shards = new_shards THEN 'the old and new shard counts are equal' END,
    outbox_relay_obstacle(outbox, slot, publication, old_shards),
    outbox_relay_obstacle(outbox, slot, publication, new_shards),
    (SELECT 'it has held events, which the new shards would not release: resolve them first (docs/operations/undeliverable-events.md)'
     FROM outbox_held AS held WHERE held.outbox_table OPERATOR(pg_catalog.=) outbox LIMIT 1),
    -- Such a transaction (REPEATABLE READ, SERIALIZABLE) doesn't see the new publications, and would keep its rows.
    (SELECT pg_catalog.format('process %s is in a transaction that is older than the new publications: wait for it to end', a.pid)
     FROM pg_catalog.generate_series(0, new_shards - 1) AS shard
     JOIN pg_catalog.pg_publication AS p ON p.pubname = outbox_shard_name(publication::text, new_shards, shard)
     JOIN pg_catalog.pg_stat_activity AS a ON pg_catalog.age(a.backend_xmin) >= pg_catalog.age(p.xmin)
     WHERE a.datname = pg_catalog.current_database() AND a.backend_type = 'client backend'
       AND a.pid <> pg_catalog.pg_backend_pid()
     LIMIT 1),
    (SELECT pg_catalog.format('the new slots begin at %s, and the old ones have confirmed only %s: keep the old connectors running',
                              pg_catalog.max(s.confirmed_flush_lsn), outbox_confirmed(slot, old_shards))
     FROM shard_slot AS s
     WHERE s.shards = new_shards
     HAVING (pg_catalog.max(s.confirmed_flush_lsn) <= outbox_confirmed(slot, old_shards)) IS NOT TRUE),
    (SELECT pg_catalog.format('slot "%s" is being read by process %s: %s', s.slot_name, s.active_pid,
                              CASE WHEN s.shards = new_shards THEN 'delete its connector' ELSE 'stop its connector' END)
     FROM shard_slot AS s
     WHERE s.active
     ORDER BY s.shards = new_shards
     LIMIT 1))
$function$;
ALTER ROUTINE outbox_change_obstacle(integer,integer,regclass,name,name) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_change_obstacle(integer,integer,regclass,name,name) IS 'Returns why outbox_change_shards would refuse now and what to do, or NULL.';

CREATE OR REPLACE FUNCTION public.outbox_change_shards(old_shards integer, new_shards integer, outbox regclass DEFAULT 'outbox'::regclass, slot name DEFAULT 'outbox'::name, publication name DEFAULT 'outbox'::name)
 RETURNS pg_lsn
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
DECLARE
  obstacle text;
  reached pg_lsn;
  schema_name text;
  table_name text;
BEGIN
  PERFORM outbox_check_arguments('outbox_change_shards', 1, outbox);
  obstacle := outbox_change_obstacle(old_shards, new_shards, outbox, slot, publication);
  IF obstacle IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = pg_catalog.format('outbox_change_shards: the shards of %s were not changed, because %s.', outbox, obstacle),
      HINT = 'See docs/operations/sharding.md#changing-the-number-of-shards. Nothing has been changed.';
  END IF;

  -- What the fastest old shards have delivered beyond that is delivered once more.
  reached := outbox_confirmed(slot, old_shards);
  PERFORM pg_catalog.pg_replication_slot_advance(s.slot_name, reached)
  FROM pg_catalog.generate_series(0, new_shards - 1) AS shard
  JOIN pg_catalog.pg_replication_slots AS s ON s.slot_name = outbox_shard_name(slot::text, new_shards, shard)
  WHERE s.confirmed_flush_lsn < reached;

  -- What is noted stays true: a row before that LSN is published by an old shard, another one by a new.
  UPDATE outbox_marks AS mark
  SET shards = new_shards, publication_entry = outbox_publication_entry(outbox, publication, new_shards)
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox AND outbox_baseline(outbox, slot, publication, old_shards) IS NOT NULL;
  SELECT n.nspname, c.relname INTO STRICT schema_name, table_name
  FROM pg_catalog.pg_class AS c JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
  WHERE c.oid OPERATOR(pg_catalog.=) outbox;
  PERFORM outbox_create(schema_name, table_name, slot::text, publication::text, new_shards);
  RETURN reached;
END
$function$;
ALTER ROUTINE outbox_change_shards(integer,integer,regclass,name,name) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_change_shards(integer,integer,regclass,name,name) IS 'Registers the new shard count, advances the new slots to the LSN that the old ones have confirmed, and returns that LSN. First create the new publications and slots, and stop the old connectors.';

CREATE OR REPLACE FUNCTION public.outbox_cluster()
 RETURNS text
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  promoted_to CONSTANT integer := (pg_control_recovery()).min_recovery_end_timeline;
  timeline CONSTANT integer := greatest(promoted_to, (pg_control_checkpoint()).timeline_id);
BEGIN
  RETURN concat((pg_control_system()).system_identifier, '/', upper(lpad(to_hex(timeline), 8, '0')));
END
$function$;
ALTER ROUTINE outbox_cluster() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_cluster() IS 'Part of outbox_drop_partitions.';

CREATE OR REPLACE FUNCTION public.outbox_filter_obstacle(outbox regclass, publication text, filter text)
 RETURNS text
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
BEGIN
  RETURN CASE WHEN NOT EXISTS (
    SELECT FROM pg_catalog.pg_publication AS p
    JOIN pg_catalog.pg_publication_rel AS entry
      ON entry.prpubid = p.oid AND entry.prrelid OPERATOR(pg_catalog.=) outbox
    JOIN pg_catalog.pg_class AS c ON c.oid = entry.prrelid
    WHERE p.pubname = publication AND p.pubinsert AND (p.pubviaroot OR c.relkind = 'r')
      AND pg_catalog.pg_get_expr(entry.prqual, entry.prrelid) = filter
      AND NOT EXISTS (
        SELECT FROM pg_catalog.pg_publication_namespace AS unfiltered
        WHERE unfiltered.pnpubid = p.oid AND unfiltered.pnnspid = c.relnamespace))
    THEN pg_catalog.format('publication "%s" does not publish exactly the inserts of %s with %s', publication, outbox, filter)
  END;
END
$function$;
ALTER ROUTINE outbox_filter_obstacle(regclass,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_filter_obstacle(regclass,text,text) IS 'Part of outbox_relay_obstacle.';
GRANT EXECUTE ON ROUTINE outbox_filter_obstacle(regclass,text,text) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_flag_fallback(outbox regclass, positions bigint[], ids uuid[], aggregate_ids text[], is_retained boolean)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  after_insert CONSTANT pg_lsn := public.outbox_wal_end();
BEGIN
  INSERT INTO public.outbox_fallback (outbox_table, lsn, position, id, shard_hash, system_identifier, retained)
  SELECT outbox, after_insert, event.position, event.id, hashtextextended(event.aggregate_id, 0) & 9223372036854775807,
         server.system_identifier, is_retained
  FROM unnest(positions, ids, aggregate_ids) AS event (position, id, aggregate_id), pg_control_system() AS server
  ON CONFLICT (outbox_table, position, id) DO UPDATE SET lsn = excluded.lsn, retained = excluded.retained;
END
$function$;
ALTER ROUTINE outbox_flag_fallback(regclass,bigint[],uuid[],text[],boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_flag_fallback(regclass,bigint[],uuid[],text[],boolean) IS 'Private: flags rows that were just inserted as fallback rows.';

CREATE OR REPLACE FUNCTION public.outbox_is_plain_name(publication text)
 RETURNS boolean
 LANGUAGE sql
 IMMUTABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT publication COLLATE "C" !~ $pattern$[A-Z[:space:],'"\\]$pattern$
$function$;
ALTER ROUTINE outbox_is_plain_name(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_is_plain_name(text) IS 'Private: whether pgoutput finds a publication by this name when it is sent unquoted.';

CREATE OR REPLACE FUNCTION public.outbox_is_published(outbox regclass, publication text)
 RETURNS boolean
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_publication AS p
    WHERE p.pubname = publication::name AND p.pubinsert
      AND (p.puballtables OR EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = outbox)))
$function$;
ALTER ROUTINE outbox_is_published(regclass,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_is_published(regclass,text) IS 'Private: whether a publication contains a table.';

CREATE OR REPLACE FUNCTION public.outbox_note_slot_skip(slot text)
 RETURNS boolean
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  skip text;
BEGIN
  IF public.outbox_slot_skip(slot) IS NOT NULL THEN
    PERFORM FROM public.outbox_slots WHERE slot_name = slot FOR UPDATE;
    skip := public.outbox_slot_skip(slot);
  END IF;
  IF skip IS NOT NULL THEN
    PERFORM public.outbox_record_gap(slot, skip, true);
    UPDATE public.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
    DELETE FROM public.outbox_marks
    WHERE outbox_table IN (SELECT outbox_table FROM public.outbox_shards WHERE slot_name = slot);
  END IF;
  RETURN skip IS NOT NULL;
END
$function$;
ALTER ROUTINE outbox_note_slot_skip(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_note_slot_skip(text) IS 'Private: if the slot has skipped WAL, records the gap and discards what outbox_mark_published knew.';

CREATE OR REPLACE FUNCTION public.outbox_prove_slot(slot text, publication text, is_new boolean)
 RETURNS void
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  INSERT INTO public.outbox_slots (slot_name, decodable_with)
  SELECT slot, p.oid
  FROM pg_publication AS p
  JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database()
  LEFT JOIN public.outbox_slots AS known ON known.slot_name = slot
  WHERE p.pubname = publication AND known.decodable_with IS DISTINCT FROM p.oid
    AND (is_new AND known.decodable_with IS NULL AND known.undecodable_at IS NULL OR age(p.xmin) > age(s.catalog_xmin))
  ON CONFLICT (slot_name) DO UPDATE SET decodable_with = excluded.decodable_with
$function$;
ALTER ROUTINE outbox_prove_slot(text,text,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_prove_slot(text,text,boolean) IS 'Private: records that a slot is decodable if it is new, or if its publication is older than all its changes.';

CREATE OR REPLACE FUNCTION public.outbox_prune_flags(outbox regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  EXECUTE format(
    'DELETE FROM %s AS flag WHERE outbox_table = $1 AND NOT EXISTS (
       SELECT FROM %s WHERE id = flag.id AND position = flag.position AND published_at IS NULL)',
    $name$public.outbox_fallback$name$, outbox)
  USING outbox;
END
$function$;
ALTER ROUTINE outbox_prune_flags(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_prune_flags(regclass) IS 'Private: deletes the flags of fallback rows that were resent, published or deleted.';

CREATE OR REPLACE FUNCTION public.outbox_publication_entry(outbox regclass, publication name, shards integer)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  SELECT pg_catalog.string_agg(pg_catalog.concat_ws(' ', p.oid, p.xmin, entry.oid, entry.xmin), ' ' ORDER BY shard)
  FROM pg_catalog.generate_series(0, shards - 1) AS shard
  JOIN pg_catalog.pg_publication AS p ON p.pubname = outbox_shard_name(publication::text, shards, shard)
  LEFT JOIN pg_catalog.pg_publication_rel AS entry
    ON entry.prpubid = p.oid AND entry.prrelid OPERATOR(pg_catalog.=) outbox
$function$;
ALTER ROUTINE outbox_publication_entry(regclass,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_publication_entry(regclass,name,integer) IS 'Part of outbox_mark_published and outbox_resend.';
GRANT EXECUTE ON ROUTINE outbox_publication_entry(regclass,name,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_relay_obstacle(outbox regclass DEFAULT 'outbox'::regclass, slot name DEFAULT NULL::name, publication name DEFAULT NULL::name, shards integer DEFAULT NULL::integer)
 RETURNS text
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry CONSTANT public.outbox_registry := public.outbox_entry(outbox);
  obstacle text;
BEGIN
  shards := coalesce(shards, entry.shards, 1);
  IF shards < 1 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox %s: expected 1 or more shards, found %s.', outbox, shards);
  END IF;
  FOR shard IN 0 .. shards - 1 LOOP
    obstacle := public.outbox_shard_obstacle(
      outbox,
      public.outbox_shard_name(coalesce(slot::text, entry.slot_name, 'outbox'), shards, shard),
      public.outbox_shard_name(coalesce(publication::text, entry.publication_name, 'outbox'), shards, shard),
      public.outbox_shard_filter(shards, shard));
    EXIT WHEN obstacle IS NOT NULL;
  END LOOP;
  RETURN obstacle;
END
$function$;
ALTER ROUTINE outbox_relay_obstacle(regclass,name,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_relay_obstacle(regclass,name,name,integer) IS 'Returns why the CDC relay would not deliver an event that is written now, or NULL. Slot, publication and shards default to the registered ones.';
GRANT EXECUTE ON ROUTINE outbox_relay_obstacle(regclass,name,name,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_shard_filter(shards integer, shard integer)
 RETURNS text
 LANGUAGE sql
 IMMUTABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT CASE WHEN shards > 1 THEN format(
    '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (%s)::bigint) = %s)',
    shards, shard) END
$function$;
ALTER ROUTINE outbox_shard_filter(integer,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_shard_filter(integer,integer) IS 'Returns the row filter of the publication of a shard.';
GRANT EXECUTE ON ROUTINE outbox_shard_filter(integer,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_shard_name(name text, shards integer, shard integer)
 RETURNS text
 LANGUAGE sql
 IMMUTABLE STRICT
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT CASE WHEN shards = 1 THEN name ELSE format('%s_%s_%s', name, shards, shard) END
$function$;
ALTER ROUTINE outbox_shard_name(text,integer,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_shard_name(text,integer,integer) IS 'Returns the name of the slot or publication of a shard.';
GRANT EXECUTE ON ROUTINE outbox_shard_name(text,integer,integer) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_shard_obstacle(outbox regclass, slot text, publication text, filter text)
 RETURNS text
 LANGUAGE sql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format(CASE public.outbox_slot_check(outbox, slot, publication, filter)
    WHEN 'slot_missing' THEN 'slot "%1$s" does not exist in database %4$I'
    WHEN 'slot_temporary' THEN 'slot "%1$s" is temporary'
    WHEN 'slot_plugin' THEN 'slot "%1$s" does not use the plugin pgoutput'
    WHEN 'slot_invalidated' THEN 'slot "%1$s" is lost: PostgreSQL has invalidated it'
    WHEN 'slot_incomplete' THEN 'slot "%1$s" is still being created'
    WHEN 'slot_in_repair' THEN 'slot "%1$s" may be undecodable, and recovery/repair_slot.sql has not finished with it'
    WHEN 'slot_undecodable' THEN 'slot "%1$s" is undecodable: it holds changes that were written while publication "%2$s" did not exist'
    WHEN 'slot_unproven' THEN 'slot "%1$s" may be undecodable: it is older than publication "%2$s"'
    WHEN 'publication_missing' THEN 'publication "%2$s" does not exist in database %4$I'
    WHEN 'publication_filter' THEN 'publication "%2$s" does not publish exactly the inserts of %3$s with %5$s'
    WHEN 'publication_incomplete' THEN 'publication "%2$s" does not publish all inserts of %3$s with all event columns'
    WHEN 'publication_unread' THEN 'the connector reads slot "%1$s" with a publication other than "%2$s"'
    WHEN 'publication_name' THEN 'Debezium cannot read publication "%2$s", whose name has capitals, whitespace, commas, quotes or backslashes'
    WHEN 'probe_lost' THEN 'slot "%1$s" has skipped a probe that the connector inserted into %3$s'
  END, slot, publication, outbox, current_database(), filter)
$function$;
ALTER ROUTINE outbox_shard_obstacle(regclass,text,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_shard_obstacle(regclass,text,text,text) IS 'Part of outbox_relay_obstacle.';
GRANT EXECUTE ON ROUTINE outbox_shard_obstacle(regclass,text,text,text) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_slot_check(outbox regclass, slot text, publication text, filter text)
 RETURNS text
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  RETURN (
    SELECT CASE
      WHEN s.slot_name IS NULL THEN 'slot_missing'
      WHEN s.temporary THEN 'slot_temporary'
      WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
      WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
      WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
      WHEN p.oid IS NULL THEN 'publication_missing'
      WHEN known.in_repair THEN 'slot_in_repair'
      WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
      WHEN NOT public.outbox_is_plain_name(publication) THEN 'publication_name'
      WHEN filter IS NOT NULL AND public.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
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
    END
    -- PostgreSQL 14 lacks these two columns of pg_publication_rel, so there the names resolve to this row.
    FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
    LEFT JOIN pg_publication AS p ON p.pubname = publication::name
    LEFT JOIN public.outbox_slots AS known ON known.slot_name = slot
    LEFT JOIN public.outbox_reads AS reads
      ON reads.slot_name = slot AND reads.outbox_table = outbox AND reads.relay_lsn = known.relay_lsn);
END
$function$;
ALTER ROUTINE outbox_slot_check(regclass,text,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_slot_check(regclass,text,text,text) IS 'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';

CREATE OR REPLACE FUNCTION public.outbox_slot_gone(slot name DEFAULT 'outbox'::name, shards integer DEFAULT 1)
 RETURNS boolean
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  gone text;
  was_known boolean := false;
BEGIN
  FOR gone IN
    DELETE FROM public.outbox_slots AS known
    WHERE known.slot_name IN (SELECT public.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard)
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = known.slot_name AND s.wal_status <> 'lost')
    RETURNING known.slot_name
  LOOP
    PERFORM public.outbox_record_gap(gone, format('slot "%s" was dropped or invalidated, with any events that it had not delivered', gone), true);
    was_known := true;
  END LOOP;
  -- Before a new slot exists, which would deliver the restored rows again and have to retain their WAL.
  FOR gone IN SELECT public.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard LOOP
    IF public.outbox_has_copies(gone) THEN
      PERFORM public.outbox_restore_copies(gone, NULL::integer);
      was_known := true;
    END IF;
  END LOOP;
  DELETE FROM public.outbox_marks AS mark WHERE mark.slot_name = slot AND mark.shards = outbox_slot_gone.shards;
  RETURN FOUND OR was_known;
END
$function$;
ALTER ROUTINE outbox_slot_gone(name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_slot_gone(name,integer) IS 'For a missing or invalidated slot, restores the safety copies and discards what outbox_mark_published has recorded. Returns whether there was anything. If you create a slot without admin/3_slot.sql, call it and commit beforehand.';

CREATE OR REPLACE FUNCTION public.outbox_slot_made(slot name DEFAULT 'outbox'::name, publication name DEFAULT 'outbox'::name, only_without_marks boolean DEFAULT false, shards integer DEFAULT 1)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  outbox regclass;
  obstacle text;
  outboxes integer := 0;
BEGIN
  PERFORM public.outbox_prove_slot(
    public.outbox_shard_name(slot::text, shards, shard), public.outbox_shard_name(publication::text, shards, shard),
    NOT only_without_marks)
  FROM generate_series(0, shards - 1) AS shard;
  -- Before outbox_marks, which is the order in which a connector locks them.
  PERFORM public.outbox_end_retirement(slot::text, shards);
  -- The copies of transactions that were open while the slot was missing.
  PERFORM public.outbox_restore_copies(made, NULL::integer)
  FROM generate_series(0, shards - 1) AS shard, public.outbox_shard_name(slot::text, shards, shard) AS made WHERE public.outbox_has_copies(made);

  FOR outbox IN
    SELECT class.oid
    FROM pg_publication_tables AS published
    JOIN pg_namespace AS home ON home.nspname = published.schemaname
    JOIN pg_class AS class ON class.relnamespace = home.oid AND class.relname = published.tablename
    WHERE published.pubname = public.outbox_shard_name(publication::text, shards, 0)
      AND public.outbox_is_outbox(class.oid::regclass) AND pg_has_role(class.relowner, 'USAGE')
  LOOP
    CONTINUE WHEN only_without_marks AND public.outbox_baseline(outbox, slot, publication, shards) IS NOT NULL;
    -- Another set of shards is still being read. outbox_change_shards takes over its marks.
    CONTINUE WHEN EXISTS (
      SELECT FROM public.outbox_marks AS mark
      WHERE mark.outbox_table = outbox AND mark.slot_name = slot AND mark.shards <> outbox_slot_made.shards);
    obstacle := public.outbox_relay_obstacle(outbox, slot, publication, shards);
    CONTINUE WHEN only_without_marks AND obstacle IS NOT NULL;
    IF obstacle IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('outbox_slot_made: expected a slot that a relay can read, but %s.', obstacle),
        HINT = 'Run admin/3_slot.sql, which creates the slot and then calls this function.';
    END IF;
    PERFORM public.outbox_start_marks(outbox, slot, publication, shards);
    outboxes := outboxes + 1;
  END LOOP;
  RETURN outboxes;
END
$function$;
ALTER ROUTINE outbox_slot_made(name,name,boolean,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_slot_made(name,name,boolean,integer) IS 'Records which rows precede a new slot, so that they are not marked as published when it advances. If you create a slot without admin/3_slot.sql, call it right afterwards. For an existing slot, only_without_marks starts marking for outboxes that have joined it. Returns the number of outboxes.';

CREATE OR REPLACE FUNCTION public.outbox_slot_skip(slot text)
 RETURNS text
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  confirmed CONSTANT pg_lsn := (
    SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database());
BEGIN
  RETURN (
    SELECT format('slot "%s" is at %s, but the connector had confirmed only %s: it was recreated or advanced', slot, confirmed, relay_lsn)
    FROM public.outbox_slots WHERE slot_name = slot AND confirmed > relay_lsn);
END
$function$;
ALTER ROUTINE outbox_slot_skip(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_slot_skip(text) IS 'Private: describes how the slot has moved without OutboxCdcSource, or NULL.';

CREATE OR REPLACE FUNCTION public.outbox_template_fallback(outbox regclass)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format('PERFORM %s(%L::regclass, %s, ids, aggregate_ids, false);',
                $name$public.outbox_flag_fallback$name$, outbox, public.outbox_template_call(outbox, '_append'::text))
$function$;
ALTER ROUTINE outbox_template_fallback(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_fallback(regclass) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_wal_end()
 RETURNS pg_lsn
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  IF current_setting('wal_level') = 'logical' THEN
    RETURN pg_current_wal_insert_lsn();
  END IF;
  RETURN (pg_control_checkpoint()).checkpoint_lsn;
END
$function$;
ALTER ROUTINE outbox_wal_end() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_wal_end() IS 'Private: an LSN that separates what has been written from what a logical slot reads later.';
