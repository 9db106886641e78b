-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE outbox_copies (
  lsn pg_lsn NOT NULL,
  written_at timestamp with time zone NOT NULL,
  outbox_table regclass NOT NULL,
  shards integer NOT NULL,
  shard integer NOT NULL,
  tiebreaker integer NOT NULL,
  event_id uuid NOT NULL,
  event json NOT NULL,
  CONSTRAINT outbox_copies_pkey PRIMARY KEY (outbox_table, shards, shard, lsn, tiebreaker)
) WITH (autovacuum_vacuum_scale_factor=0.05);
ALTER TABLE outbox_copies OWNER TO outbox_owner;
COMMENT ON TABLE outbox_copies IS 'Private: safety copies of transient events that a slot may not have delivered.';
COMMENT ON COLUMN outbox_copies.lsn IS 'Not before the event''s own WAL record, and before its commit.';
COMMENT ON COLUMN outbox_copies.shards IS 'The outbox''s number of shards when shard was computed. 0 for an event that recovery is moving out of a slot.';
COMMENT ON COLUMN outbox_copies.tiebreaker IS 'The writer''s process ID, because two can see one LSN. Negative for a copy by outboxctl spill.';
COMMENT ON COLUMN outbox_copies.event IS 'The row by column name. A column that is missing gets its default.';

CREATE TABLE outbox_copy_times (
  outbox_table regclass NOT NULL,
  copy_after interval,
  CONSTRAINT outbox_copy_times_pkey PRIMARY KEY (outbox_table)
);
ALTER TABLE outbox_copy_times OWNER TO outbox_owner;
COMMENT ON TABLE outbox_copy_times IS 'Private: what outbox_set_copy_after has set, unless that is the default.';
COMMENT ON COLUMN outbox_copy_times.copy_after IS 'NULL for never.';

CREATE TABLE outbox_copying (
  slot_name text NOT NULL,
  system_identifier bigint NOT NULL,
  read_from pg_lsn,
  healthy_age interval,
  relay_cluster text,
  enabled_at timestamp with time zone,
  acknowledged_at timestamp with time zone,
  forced_at timestamp with time zone,
  spilled_at timestamp with time zone,
  copied_lsn pg_lsn,
  CONSTRAINT outbox_copying_pkey PRIMARY KEY (slot_name)
);
ALTER TABLE outbox_copying OWNER TO outbox_owner;
COMMENT ON TABLE outbox_copying IS 'Private: for each slot, when writers store safety copies, and which of them the slot cannot deliver.';
COMMENT ON COLUMN outbox_copying.system_identifier IS 'The cluster that the LSNs of the copies belong to.';
COMMENT ON COLUMN outbox_copying.read_from IS 'The slot has skipped nothing since this LSN, so only earlier copies are restored. NULL until a connector has taken the slot.';
COMMENT ON COLUMN outbox_copying.healthy_age IS 'How old acknowledged_at gets while the connector is healthy. NULL unless it deletes copies, and then writers store none.';
COMMENT ON COLUMN outbox_copying.relay_cluster IS 'outbox_cluster() at the last heartbeat. Copies do not help against commits that a promotion has undone.';
COMMENT ON COLUMN outbox_copying.enabled_at IS 'When the rule for copying last changed.';
COMMENT ON COLUMN outbox_copying.forced_at IS 'outboxctl spill could not release the slot, so writers copy from this time until Kafka acknowledges something newer.';
COMMENT ON COLUMN outbox_copying.spilled_at IS 'outboxctl spill has moved or copied every event that was written before this time.';
COMMENT ON COLUMN outbox_copying.copied_lsn IS 'outboxctl spill has copied every transaction that committed before this LSN.';

CREATE TABLE outbox_registry (
  outbox_table regclass NOT NULL,
  slot_name text NOT NULL,
  publication_name text NOT NULL,
  shards integer NOT NULL,
  relay text NOT NULL DEFAULT 'unknown'::text,
  relay_since timestamp with time zone NOT NULL DEFAULT now(),
  messages_until timestamp with time zone NOT NULL DEFAULT '-infinity'::timestamp with time zone,
  publication_entry text,
  retired_after bigint,
  possible_gap text,
  possible_gap_at timestamp with time zone,
  adopted_publication text,
  publish_errors bigint NOT NULL DEFAULT 0,
  publish_error text,
  publish_error_at timestamp with time zone,
  quarantined_events bigint NOT NULL DEFAULT 0,
  binary_payloads boolean NOT NULL DEFAULT false,
  text_only_relays text[] NOT NULL DEFAULT '{}'::text[],
  CONSTRAINT outbox_registry_pkey PRIMARY KEY (outbox_table),
  CONSTRAINT outbox_registry_relay CHECK ((relay = ANY (ARRAY['unknown'::text, 'cdc'::text, 'polling'::text, 'switching'::text])))
);
ALTER TABLE outbox_registry OWNER TO outbox_owner;
COMMENT ON TABLE outbox_registry IS 'One row per outbox. Change it with outbox_create and outbox_set_relay, which regenerate the write functions.';
COMMENT ON COLUMN outbox_registry.relay IS 'cdc or polling once such a connector has registered, switching once both have, otherwise unknown.';
COMMENT ON COLUMN outbox_registry.messages_until IS 'infinity while the relay reads logical decoding messages, so that <table>_emit writes them. Otherwise the latest commit time of a message that the relay still accepts.';
COMMENT ON COLUMN outbox_registry.publication_entry IS 'Private: outbox_publication_entry at the CDC relay''s last check.';
COMMENT ON COLUMN outbox_registry.retired_after IS 'Private: set from recovery/retire_slot.sql until admin/3_slot.sql, while writers keep and flag every row. The last position before that.';
COMMENT ON COLUMN outbox_registry.possible_gap IS 'The latest reason why events may have been skipped. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_registry.adopted_publication IS 'Private: the publication that outbox_adopt took over with a slot. Others may need its updates and deletes.';
COMMENT ON COLUMN outbox_registry.binary_payloads IS 'A relay, or outbox_allow_binary, has declared that binary payloads and tombstones are carried.';
COMMENT ON COLUMN outbox_registry.text_only_relays IS 'The relays that have declared that they cannot carry them: slot names, and "polling relay". Only current relays count.';
GRANT SELECT ON outbox_registry TO outbox_housekeeper, outbox_monitor, outbox_poller, outbox_relay;

CREATE TABLE outbox_relay_topics (
  outbox_table regclass NOT NULL,
  relay_name text NOT NULL,
  topics text[] NOT NULL,
  declared_at timestamp with time zone NOT NULL DEFAULT clock_timestamp()
);
ALTER TABLE outbox_relay_topics OWNER TO outbox_owner;
COMMENT ON TABLE outbox_relay_topics IS 'Private: the explicit.topics that each relay has declared.';

CREATE OR REPLACE FUNCTION public.outbox_align_owners()
 RETURNS regrole
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  shared CONSTANT regrole := to_regrole('outbox_owner');
  blocker CONSTANT text := $name$public.outbox_emit()$name$;
  home oid;
  owner regrole;
  stray record;
BEGIN
  SELECT pronamespace, proowner INTO STRICT home, owner FROM pg_proc WHERE oid = $name$public.outbox_object_names()$name$::regprocedure;
  IF NOT pg_has_role(owner, 'USAGE') THEN
    RETURN NULL;
  END IF;
  -- The list has the names of routines too, and a table with such a name is the user's.
  FOR stray IN
    SELECT oid::regclass AS name, relowner::regrole AS owner FROM pg_class
    WHERE relnamespace = home AND relkind IN ('r', 'v') AND relowner <> owner AND relname = ANY (public.outbox_object_names())
      AND NOT EXISTS (SELECT FROM pg_proc WHERE pronamespace = home AND proname = relname)
  LOOP
    IF owner = shared AND stray.owner::text ~ '^outbox_owner_[a-z0-9_]+$' THEN
      RETURN stray.owner;
    ELSIF pg_has_role(stray.owner, 'USAGE') THEN
      EXECUTE format('ALTER TABLE %s OWNER TO %s', stray.name, owner);
    END IF;
  END LOOP;

  -- The first release's admin/1_roles.sql calls none of our functions, and would leave most tables with their previous
  -- owner. It grants everything named outbox_emit as a function, so a procedure with that name makes it fail.
  SELECT relowner INTO owner FROM pg_class WHERE oid = to_regclass($name$public.outbox$name$) AND pg_has_role(relowner, 'USAGE');
  IF NOT FOUND THEN
    RETURN NULL;
  ELSIF owner = shared THEN
    IF to_regprocedure(blocker) IS NOT NULL THEN
      EXECUTE 'DROP PROCEDURE ' || blocker;
    END IF;
    RETURN NULL;
  ELSIF to_regprocedure(blocker) IS NULL THEN
    -- outbox_regenerate tolerates a routine with the second line. At the start, that line would mark a write function.
    EXECUTE format('CREATE PROCEDURE %s LANGUAGE sql AS %L', blocker,
                   E'-- Does nothing.\n-- Made by outbox_create; a change is lost when it is called again.');
    EXECUTE format('REVOKE ALL ON PROCEDURE %s FROM PUBLIC', blocker);
    EXECUTE format('COMMENT ON PROCEDURE %s IS %L', blocker, 'Private: stops an outdated admin/1_roles.sql. Run the current one.');
  END IF;
  IF (SELECT proowner <> owner FROM pg_proc WHERE oid = blocker::regprocedure) THEN
    EXECUTE format('ALTER PROCEDURE %s OWNER TO %s', blocker, owner);
  END IF;
  RETURN NULL;
END
$function$;
ALTER ROUTINE outbox_align_owners() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_align_owners() IS 'Private: gives the tables of the migrations to the owner of their functions. If they belong to an installation with its own roles, it returns that owner instead.';

CREATE OR REPLACE FUNCTION public.outbox_allow_topics(topics text[], outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  IF topics IS NULL OR EXISTS (SELECT FROM unnest(topics) AS listed WHERE (listed COLLATE "C" ~ '^([a-zA-Z0-9._-]|[.][*])+$') IS NOT TRUE) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_allow_topics: expected topic names or patterns.',
      HINT = 'Pass an array such as ''{orders, orders-.*}''.';
  END IF;
  PERFORM public.outbox_allow_binary(outbox);
  PERFORM public.outbox_note_topics(outbox, 'no relay'::text, topics);
END
$function$;
ALTER ROUTINE outbox_allow_topics(text[],regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_allow_topics(text[],regclass) IS 'Accepts these explicit topics, and binary payloads, until a relay has started and declared its own explicit.topics. Give the relay the same list.';

CREATE OR REPLACE FUNCTION public.outbox_alter_each(alter_one regprocedure)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  deadline CONSTANT timestamptz := clock_timestamp() + interval '1 minute';
  outbox regclass;
BEGIN
  LOOP
    BEGIN
      FOREACH outbox IN ARRAY ARRAY(
        SELECT outbox_table FROM public.outbox_registry
        WHERE public.outbox_is_outbox(outbox_table) AND public.outbox_is_owned(outbox_table))
      LOOP
        EXECUTE format('SELECT %s($1)', alter_one::regproc) USING outbox;
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = 'Cannot alter the outbox tables, because other transactions have kept one locked for a minute.',
          HINT = 'Run the migration again when no long transaction, such as pg_dump, uses an outbox.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_alter_each(regprocedure) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_alter_each(regprocedure) IS 'Private: for migrations. Calls a function for each outbox, and retries while one is locked.';

CREATE OR REPLACE FUNCTION public.outbox_check_arguments(called text, batch integer, outbox regclass)
 RETURNS void
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
BEGIN
  IF (batch >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = pg_catalog.format('%s: expected a batch of at least 1 row, found %s.', called, coalesce(batch::text, 'NULL')),
      HINT = 'The batch is the maximum number of rows per call. Omit it to use the default.';
  END IF;
  IF outbox_is_outbox(outbox) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = pg_catalog.format('%s: expected an outbox, found %s.', called, coalesce(outbox::text, 'NULL')),
      HINT = 'An outbox is the table of migrations/outbox, or one that outbox_create has created.';
  END IF;
END
$function$;
ALTER ROUTINE outbox_check_arguments(text,integer,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_check_arguments(text,integer,regclass) IS 'Part of the housekeeping functions.';
GRANT EXECUTE ON ROUTINE outbox_check_arguments(text,integer,regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_check_names(table_name text, slot_name text, publication_name text, shards integer)
 RETURNS void
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  -- The last shard has the longest names.
  last_slot CONSTANT text := public.outbox_shard_name(slot_name, shards, shards - 1);
  last_publication CONSTANT text := public.outbox_shard_name(publication_name, shards, shards - 1);
BEGIN
  IF table_name ~ '[^[:space:]]' IS NOT TRUE OR octet_length(table_name) > 56 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Outbox table %L: expected a name of 1 to 56 bytes, found %s bytes.', table_name, octet_length(table_name)),
      HINT = 'PostgreSQL truncates names to 63 bytes, and the functions are named <table>_write, <table>_append and <table>_emit.';
  ELSIF shards NOT BETWEEN 1 AND 64 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox table %L: expected 1 to 64 shards, found %s.', table_name, shards),
      HINT = 'Each shard needs its own slot and connector, and each slot reads the whole WAL.';
  ELSIF shards > 1 AND current_setting('server_version_num')::integer < 150000 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Outbox table %L: %s shards need row filters, which require PostgreSQL 15 or later.', table_name, shards),
      HINT = 'Use one shard, or a newer server.';
  ELSIF last_slot !~ '^[a-z0-9_]{1,63}$' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Slot %L: expected 1 to 63 characters, each one of a-z, 0-9 and _.', last_slot),
      HINT = 'PostgreSQL allows no other characters in the name of a replication slot.';
  ELSIF publication_name !~ '[^[:space:]]' OR octet_length(last_publication) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Publication %L: expected a name of 1 to 63 bytes, found %s bytes.', last_publication, octet_length(last_publication)),
      HINT = 'Give the name as it appears in the catalog, without quotes.';
  ELSIF NOT public.outbox_is_plain_name(publication_name) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Publication %L: expected a name without capitals, whitespace, commas, quotes or backslashes.', publication_name),
      HINT = 'Debezium sends the name unquoted, so the slot would skip every event. Pass another publication_name, such as order_events.';
  END IF;
END
$function$;
ALTER ROUTINE outbox_check_names(text,text,text,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_check_names(text,text,text,integer) IS 'Private: part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_copies_since(outbox regclass)
 RETURNS timestamp with time zone
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
  SELECT min(written_at) FROM public.outbox_shards AS served, LATERAL (
    SELECT written_at FROM public.outbox_copies AS copy
    WHERE (copy.outbox_table, copy.shards, copy.shard) = (outbox, served.shards, served.shard) ORDER BY lsn LIMIT 1) AS oldest
  WHERE served.outbox_table = outbox
$function$;
ALTER ROUTINE outbox_copies_since(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_copies_since(regclass) IS 'Returns when the event of the oldest safety copy was written, or NULL if the outbox has no copies.';
GRANT EXECUTE ON ROUTINE outbox_copies_since(regclass) TO outbox_housekeeper, outbox_monitor, outbox_poller, outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_copying_starts(state outbox_copying, copy_after interval)
 RETURNS timestamp with time zone
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT least(
    coalesce(state.acknowledged_at, state.enabled_at) + coalesce(copy_after, greatest(interval '30 seconds', state.healthy_age)),
    CASE WHEN (state.acknowledged_at > state.forced_at) IS NOT TRUE THEN state.forced_at END)
  WHERE state.healthy_age IS NOT NULL
$function$;
ALTER ROUTINE outbox_copying_starts(outbox_copying,interval) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_copying_starts(outbox_copying,interval) IS 'Private: the time from which writers store safety copies, unless Kafka acknowledges more. NULL if they store none.';

CREATE OR REPLACE FUNCTION public.outbox_create(schema_name text, table_name text, slot_name text DEFAULT NULL::text, publication_name text DEFAULT NULL::text, shards integer DEFAULT NULL::integer)
 RETURNS regclass
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
#variable_conflict use_variable
DECLARE
  registered public.outbox_registry;
  outbox regclass;
BEGIN
  -- Two concurrent calls would both find no table.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  registered := public.outbox_entry((
    SELECT class.oid::regclass FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE home.nspname = schema_name AND class.relname = table_name));
  slot_name := coalesce(slot_name, registered.slot_name, 'outbox');
  publication_name := coalesce(publication_name, registered.publication_name, 'outbox');
  shards := coalesce(shards, registered.shards, 1);
  PERFORM public.outbox_check_names(table_name, slot_name, publication_name, shards);
  outbox := public.outbox_create_table($name$public.outbox$name$::regclass, schema_name, table_name);

  IF registered IS NULL THEN
    INSERT INTO public.outbox_registry (outbox_table, slot_name, publication_name, shards)
    VALUES (outbox, slot_name, publication_name, shards);
  ELSIF (slot_name, publication_name, shards) <> (registered.slot_name, registered.publication_name, registered.shards) THEN
    -- The connector of the new slot has not said yet whether it reads messages.
    UPDATE public.outbox_registry AS entry
    SET slot_name = slot_name, publication_name = publication_name, shards = shards, publication_entry = NULL,
        relay = CASE entry.relay WHEN 'cdc' THEN 'unknown' ELSE entry.relay END, relay_since = now(),
        messages_until = least(entry.messages_until, now() + interval '1 day')
    WHERE entry.outbox_table = outbox;
  END IF;
  PERFORM public.outbox_regenerate(outbox);
  IF registered IS NULL THEN
    PERFORM public.outbox_report_grants(outbox);
  END IF;
  RETURN outbox;
END
$function$;
ALTER ROUTINE outbox_create(text,text,text,text,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_create(text,text,text,text,integer) IS 'Creates and registers an outbox with its write functions, or changes the slot, publication or shard count of an existing one. Names are unquoted, and the table name has at most 56 bytes. Omitted arguments keep their registered values; for a new outbox they are `outbox`, `outbox` and 1. Owner and privileges stay. It does not move events out of a previous slot.';

CREATE OR REPLACE FUNCTION public.outbox_create_table(original regclass, schema_name text, table_name text)
 RETURNS regclass
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  name text;
  copy regclass;
  unlike text;
  options text;
  owner regrole;
BEGIN
  IF schema_name ~ '^pg_|^information_schema$' OR NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_schema_name',
      MESSAGE = format('Cannot use schema %L for an outbox in database %I.', schema_name, current_database()),
      HINT = 'Give the name as it appears in the catalog, without quotes, and create the schema first.';
  END IF;
  name := format('%I.%I', schema_name, table_name);
  copy := to_regclass(name);

  IF copy IS NULL THEN
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING ALL)', name, original);
    copy := name::regclass;
    SELECT string_agg(option, ', ') INTO options
    FROM (
      SELECT unnest(reloptions) FROM pg_class WHERE oid = original
      UNION ALL
      SELECT 'toast.' || unnest(toast.reloptions)
      FROM pg_class AS class JOIN pg_class AS toast ON toast.oid = class.reltoastrelid
      WHERE class.oid = original
    ) AS of_original (option);
    IF options IS NOT NULL THEN
      EXECUTE format('ALTER TABLE %s SET (%s)', copy, options);
    END IF;
    EXECUTE format('COMMENT ON TABLE %s IS %L', copy, obj_description(original, 'pg_class'));
    RETURN copy;
  END IF;

  -- One of ours, perhaps with more columns or partitioned, or somebody's own table. The functions run with
  -- the rights of its owner, so it must be one of us.
  SELECT relowner::regrole INTO STRICT owner FROM pg_class WHERE oid = copy;
  IF owner NOT IN (SELECT relowner FROM pg_class WHERE oid = original
                   UNION ALL SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'insufficient_privilege',
      MESSAGE = format('%s exists and belongs to %s; expected %I or the owner of %s.', copy, owner, current_user, original),
      HINT = 'Choose another name, or change its owner with ALTER TABLE.';
  END IF;
  SELECT string_agg(format('column %I %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum) INTO unlike
  FROM pg_attribute AS expected
  WHERE attrelid = original AND attnum BETWEEN 1 AND 9 AND NOT EXISTS ( -- later ones are the service's
    SELECT FROM pg_attribute AS found
    WHERE found.attrelid = copy AND NOT found.attisdropped
      AND found.attname = expected.attname AND found.atttypid = expected.atttypid);
  SELECT concat_ws(', ', unlike, string_agg(format('constraint %I', conname), ', ' ORDER BY conname)) INTO unlike
  FROM pg_constraint AS expected
  WHERE conrelid = original AND contype = 'c' AND starts_with(conname, 'outbox_') AND NOT EXISTS (
    SELECT FROM pg_constraint AS found
    WHERE found.conrelid = copy AND found.contype = 'c' AND found.conname = expected.conname);
  IF unlike <> '' OR NOT EXISTS (SELECT FROM pg_class WHERE oid = copy AND relkind IN ('r', 'p') AND relpersistence = 'p') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s exists and is not an outbox%s.', copy,
                       coalesce(': it lacks ' || nullif(unlike, ''), ', but must be an ordinary logged table')),
      HINT = 'Choose another name: outbox_create creates the table itself.';
  END IF;
  RETURN copy;
END
$function$;
ALTER ROUTINE outbox_create_table(regclass,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_create_table(regclass,text,text) IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_end_copying(slot text)
 RETURNS void
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT public.outbox_restore_copies(slot, NULL::integer) WHERE public.outbox_has_copies(slot);
  DELETE FROM public.outbox_copies AS copy USING public.outbox_shards AS served
  WHERE served.slot_name = slot AND (copy.outbox_table, copy.shards, copy.shard) = (served.outbox_table, served.shards, served.shard);
  DELETE FROM public.outbox_copying WHERE slot_name = slot;
$function$;
ALTER ROUTINE outbox_end_copying(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_end_copying(text) IS 'Private: for a slot that OutboxCdcSource leaves, restores the safety copies of lost events and deletes the others.';

CREATE OR REPLACE FUNCTION public.outbox_entry(outbox regclass)
 RETURNS outbox_registry
 LANGUAGE sql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT * FROM public.outbox_registry WHERE outbox_table = outbox
$function$;
ALTER ROUTINE outbox_entry(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_entry(regclass) IS 'Private: the registry''s row of an outbox, or NULL.';
GRANT EXECUTE ON ROUTINE outbox_entry(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_event_of_message(outbox regclass, content bytea, committed_at timestamp with time zone)
 RETURNS json
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  message jsonb;
BEGIN
  message := convert_from(content, 'UTF8');
  RETURN (
    SELECT json_object_agg(key, value) FROM jsonb_each(message || jsonb_build_object('created_at', committed_at))
    WHERE key IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers')
       OR key = 'created_at' AND (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox) -- its partition may be gone
    HAVING num_nulls((message ->> 'id')::uuid, message ->> 'aggregate_type', message ->> 'aggregate_id', message ->> 'event_type',
                     message -> 'payload', message ->> 'headers') = 0);
EXCEPTION WHEN data_exception THEN
  RETURN NULL;
END
$function$;
ALTER ROUTINE outbox_event_of_message(regclass,bytea,timestamp with time zone) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_event_of_message(regclass,bytea,timestamp with time zone) IS 'Private: a logical decoding message as outbox_copies stores it, or NULL if it is not an event.';

CREATE OR REPLACE FUNCTION public.outbox_event_of_row(outbox regclass, column_texts jsonb)
 RETURNS json
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  RETURN (
    SELECT json_object_agg(key, CASE WHEN typoutput IN ('json_out'::regproc, 'jsonb_out'::regproc) THEN value::json ELSE to_json(value) END)
    FROM jsonb_each_text(column_texts) JOIN pg_attribute ON attrelid = outbox AND attname = key::name JOIN pg_type ON pg_type.oid = atttypid
    -- While a publication lacks event columns, writers keep their rows.
    HAVING column_texts ?& '{id, aggregate_type, aggregate_id, event_type, payload, headers}');
END
$function$;
ALTER ROUTINE outbox_event_of_row(regclass,jsonb) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_event_of_row(regclass,jsonb) IS 'Private: a decoded insert as outbox_copies stores it, or NULL.';

CREATE OR REPLACE FUNCTION public.outbox_explicit_topics(outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS text[]
 LANGUAGE plpgsql
 STABLE SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  accepted text[];
BEGIN
  EXECUTE format(
    'SELECT ARRAY(SELECT DISTINCT topic FROM %s, unnest(topics) AS topic WHERE outbox_table = $1 AND %s ORDER BY 1)',
    $name$public.outbox_relay_topics$name$, public.outbox_topic_condition(outbox))
  INTO accepted USING outbox;
  RETURN accepted;
END
$function$;
ALTER ROUTINE outbox_explicit_topics(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_explicit_topics(regclass) IS 'Returns the explicit topics and patterns that the write functions of an outbox accept.';
GRANT EXECUTE ON ROUTINE outbox_explicit_topics(regclass) TO outbox_poller, outbox_relay;

CREATE OR REPLACE FUNCTION public.outbox_function_name(outbox regclass, suffix text)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format('%s.%I', relnamespace::regnamespace, relname || CASE WHEN relkind = 'p' AND suffix = '_write' THEN '_append' ELSE suffix END)
  FROM pg_class WHERE oid = outbox
$function$;
ALTER ROUTINE outbox_function_name(regclass,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_function_name(regclass,text) IS 'Private: part of outbox_adopt.';

CREATE OR REPLACE FUNCTION public.outbox_grants(outbox regclass, OUT kind text, OUT name text, OUT grantee oid)
 RETURNS SETOF record
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  WITH own AS (SELECT relnamespace AS schema, relname AS name, relowner AS owner FROM pg_class WHERE oid = outbox),
  home AS (SELECT relnamespace AS schema, relowner AS owner FROM pg_class WHERE oid = $name$public.outbox$name$::regclass)
  SELECT 'TABLE', class.oid::regclass::text, privilege.grantee
  FROM own, home, pg_class AS class,
  LATERAL (SELECT class.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = class.oid AND NOT attisdropped) AS granted (acl),
  aclexplode(granted.acl) AS privilege
  WHERE privilege.grantee <> class.relowner AND class.relowner IN (own.owner, home.owner)
    AND (class.oid = outbox OR class.oid = to_regclass(pg_get_serial_sequence(outbox::text, 'position'))
         OR class.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox)
         OR class.relnamespace = own.schema AND class.relname = own.name || '_parked'
            AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'event_id')
         OR class.relnamespace = home.schema AND class.relname = ANY (public.outbox_object_names()))
  UNION
  SELECT 'ROUTINE', routine.oid::regprocedure::text, privilege.grantee
  FROM own, home, pg_proc AS routine, aclexplode(coalesce(routine.proacl, acldefault('f', routine.proowner))) AS privilege
  WHERE privilege.grantee <> routine.proowner AND routine.proowner IN (own.owner, home.owner)
    AND CASE WHEN starts_with(routine.prosrc, '-- Made by outbox_create')
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit)(?:_bytes|_tombstone)?(?:_to)?$')
      ELSE routine.pronamespace = home.schema AND routine.proname = ANY (public.outbox_object_names()) END
    AND routine.proname <> 'outbox_check_event' -- whoever changes a row calls it
    -- The owner of a partitioned adopted table needs its trigger function to create partitions.
    AND NOT (starts_with(routine.proname, 'outbox_forward_')
             AND privilege.grantee IN (SELECT relowner FROM pg_class JOIN public.outbox_adoptions ON source_table = pg_class.oid))
$function$;
ALTER ROUTINE outbox_grants(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_grants(regclass) IS 'Private: who has privileges on the objects of an outbox, apart from their owner. Grantee 0 is PUBLIC.';

CREATE OR REPLACE FUNCTION public.outbox_has_copies(slot text)
 RETURNS boolean
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
  SELECT EXISTS (
    SELECT FROM public.outbox_shards AS served, LATERAL (SELECT FROM public.outbox_copies WHERE outbox_table = served.outbox_table LIMIT 1) AS copy
    WHERE slot_name = slot)
$function$;
ALTER ROUTINE outbox_has_copies(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_has_copies(text) IS 'Private: whether an outbox of a slot has safety copies.';

CREATE OR REPLACE FUNCTION public.outbox_is_outbox(outbox regclass)
 RETURNS boolean
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  SELECT pg_catalog.count(*) = 9
  FROM pg_catalog.pg_class AS relation
  JOIN pg_catalog.pg_attribute AS attribute ON attribute.attrelid = relation.oid
  JOIN (VALUES
    ('id'::name, 'uuid'::regtype), ('aggregate_type', 'text'), ('aggregate_id', 'text'), ('event_type', 'text'),
    ('payload', 'jsonb'), ('headers', 'jsonb'), ('created_at', 'timestamptz'), ('published_at', 'timestamptz'),
    ('position', 'bigint')) AS expected (column_name, column_type)
    ON expected.column_name = attribute.attname AND expected.column_type OPERATOR(pg_catalog.=) attribute.atttypid
  WHERE relation.oid OPERATOR(pg_catalog.=) outbox AND relation.relkind IN ('r', 'p') AND NOT relation.relispartition
    AND NOT attribute.attisdropped AND (attribute.attname <> 'position'::name OR attribute.attidentity <> '')
$function$;
ALTER ROUTINE outbox_is_outbox(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_is_outbox(regclass) IS 'Part of the housekeeping functions.';
GRANT EXECUTE ON ROUTINE outbox_is_outbox(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_is_owned(outbox regclass)
 RETURNS boolean
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT EXISTS (SELECT FROM pg_class WHERE oid = outbox AND pg_has_role(relowner, 'USAGE'))
$function$;
ALTER ROUTINE outbox_is_owned(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_is_owned(regclass) IS 'Private: whether the current role has the privileges of the table''s owner.';

CREATE OR REPLACE FUNCTION public.outbox_need_owned(outbox regclass)
 RETURNS void
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  IF public.outbox_entry(outbox) IS NULL OR NOT public.outbox_is_owned(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox of %I.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;
END
$function$;
ALTER ROUTINE outbox_need_owned(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_need_owned(regclass) IS 'Private: refuses a table whose triggers must not run with the owner''s privileges.';

CREATE OR REPLACE FUNCTION public.outbox_needs_copies(slots text[], copy_after interval)
 RETURNS boolean
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET jit TO 'off'
AS $function$
DECLARE
  state public.outbox_copying;
BEGIN
  FOR state IN SELECT * FROM public.outbox_copying WHERE slot_name = ANY (slots) LOOP
    -- A writer keeps the answer for a second.
    CONTINUE WHEN (clock_timestamp() + interval '1 second' >= public.outbox_copying_starts(state, copy_after)) IS NOT TRUE;
    CONTINUE WHEN state.system_identifier <> (pg_control_system()).system_identifier;
    -- Debezium's own class has taken the slot. Without a heartbeat query, it would never end the copying.
    CONTINUE WHEN EXISTS (
      SELECT FROM pg_replication_slots AS s JOIN public.outbox_slots AS known ON known.slot_name = s.slot_name
      WHERE s.slot_name = state.slot_name AND CASE WHEN s.active AND (s.confirmed_flush_lsn <= known.relay_lsn) IS NOT TRUE
        THEN EXISTS (SELECT FROM pg_stat_activity WHERE pid = s.active_pid AND application_name ~ '^Debezium') END);
    RETURN true;
  END LOOP;
  RETURN false;
END
$function$;
ALTER ROUTINE outbox_needs_copies(text[],interval) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_needs_copies(text[],interval) IS 'Private: whether the relay of one of these slots is behind.';

CREATE OR REPLACE FUNCTION public.outbox_note_topics(outbox regclass, relay text, listed text[])
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  -- Polling relays with different lists run side by side during a rolling deployment. Each renews its own, and writers may use all.
  expired CONSTANT timestamptz := CASE relay WHEN 'polling relay' THEN now() - interval '1 minute' ELSE 'infinity' END;
  earlier text;
BEGIN
  IF (SELECT bool_or(topics = listed) AND bool_and(topics = listed OR declared_at > expired)
      FROM public.outbox_relay_topics WHERE outbox_table = outbox AND relay_name = relay) THEN
    UPDATE public.outbox_relay_topics SET declared_at = clock_timestamp()
    WHERE ctid IN (
      SELECT ctid FROM public.outbox_relay_topics
      WHERE outbox_table = outbox AND relay_name = relay AND topics = listed
        AND relay = 'polling relay' AND listed <> '{}' AND declared_at < now() - interval '20 seconds'
      FOR UPDATE SKIP LOCKED);
    RETURN;
  END IF;

  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  earlier := public.outbox_topic_condition(outbox);
  DELETE FROM public.outbox_relay_topics
  WHERE outbox_table = outbox AND relay_name = relay AND (topics = listed OR declared_at <= expired);
  INSERT INTO public.outbox_relay_topics VALUES (outbox, relay, listed);
  IF public.outbox_topic_condition(outbox) <> earlier THEN
    PERFORM public.outbox_regenerate(outbox);
  END IF;
END
$function$;
ALTER ROUTINE outbox_note_topics(regclass,text,text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_note_topics(regclass,text,text[]) IS 'Private: records the explicit.topics of a relay.';

CREATE OR REPLACE FUNCTION public.outbox_object_names()
 RETURNS name[]
 LANGUAGE sql
 STABLE
AS $function$SELECT '{outbox_accepts_binary,outbox_adopt,outbox_adopt_must_be_called_outside_a_transaction_block,outbox_adoption_attempt,outbox_adoption_bypass,outbox_adoption_columns,outbox_adoption_condition,outbox_adoption_fault,outbox_adoption_findings,outbox_adoption_flags,outbox_adoption_forward,outbox_adoption_hand_back,outbox_adoption_has_marker,outbox_adoption_has_triggers,outbox_adoption_held,outbox_adoption_id_problem,outbox_adoption_is_schedule,outbox_adoption_mentions,outbox_adoption_named,outbox_adoption_of,outbox_adoption_order,outbox_adoption_order_columns,outbox_adoption_other_columns,outbox_adoption_problem,outbox_adoption_queue,outbox_adoption_rows,outbox_adoption_state_columns,outbox_adoption_step,outbox_adoption_tables,outbox_adoption_trial,outbox_adoption_trial_rows,outbox_adoption_unique_keys,outbox_adoption_unmarked,outbox_adoption_waiting_index,outbox_adoption_warn_order,outbox_adoptions,outbox_age,outbox_align_owners,outbox_allow_binary,outbox_allow_topics,outbox_allow_untyped,outbox_alter_each,outbox_await_slot,outbox_await_transactions,outbox_await_writers,outbox_baseline,outbox_beat,outbox_begin_repair,outbox_begin_retirement,outbox_cdc_check,outbox_cdc_confirm,outbox_cdc_confirm_reads,outbox_cdc_copy,outbox_cdc_delivered,outbox_cdc_fallback,outbox_cdc_held_aggregates,outbox_cdc_held_among,outbox_cdc_held_begin,outbox_cdc_held_changes,outbox_cdc_held_outcomes,outbox_cdc_held_page,outbox_cdc_hold,outbox_cdc_keep_quarantined,outbox_cdc_messages_until,outbox_cdc_probe,outbox_cdc_probe_lost,outbox_cdc_register,outbox_cdc_secured,outbox_cdc_settle_copies,outbox_cdc_spill,outbox_cdc_spill_confirm,outbox_cdc_spill_reader,outbox_cdc_spill_state,outbox_cdc_spilled_delete,outbox_cdc_spilled_page,outbox_cdc_spilled_place,outbox_cdc_standby_behind,outbox_cdc_undecodable,outbox_cdc_watch,outbox_change_obstacle,outbox_change_shards,outbox_check_adoptions,outbox_check_arguments,outbox_check_event,outbox_check_names,outbox_cleanup,outbox_cleanup_adopted,outbox_clear_gap,outbox_clear_quarantine,outbox_cluster,outbox_column_type,outbox_confirmed,outbox_copies,outbox_copies_since,outbox_copy_times,outbox_copying,outbox_copying_starts,outbox_correct,outbox_correct_pending,outbox_count_unsent,outbox_create,outbox_create_aliases,outbox_create_function,outbox_create_overload,outbox_create_partitioned,outbox_create_partitions,outbox_create_polling,outbox_create_replay_trigger,outbox_create_table,outbox_create_wrapper,outbox_describe_adoption,outbox_discard,outbox_discard_pending,outbox_discard_stale_marks,outbox_discarded,outbox_drain_queue,outbox_drop_partition,outbox_drop_partitions,outbox_end_adoption,outbox_end_copying,outbox_end_repair,outbox_end_retirement,outbox_entry,outbox_event_id,outbox_event_of_message,outbox_event_of_row,outbox_expired_partitions,outbox_explicit_topics,outbox_fallback,outbox_filter_obstacle,outbox_find_problem,outbox_flag_fallback,outbox_forget_slots,outbox_function_name,outbox_gap_starts,outbox_generate_functions,outbox_generate_writers,outbox_grants,outbox_has_copies,outbox_heartbeat,outbox_held,outbox_held_problem,outbox_held_slots,outbox_highest_position,outbox_is_forwarded,outbox_is_outbox,outbox_is_owned,outbox_is_plain_name,outbox_is_published,outbox_is_replaying,outbox_is_replaying_day,outbox_last_position,outbox_list_adopted,outbox_map_adoption,outbox_map_columns,outbox_map_headers,outbox_mark_published,outbox_mark_rows,outbox_marker_obstacle,outbox_marks,outbox_marks_await_read,outbox_merge_constraints,outbox_merge_headers,outbox_missed_rows,outbox_need_owned,outbox_need_parked_table,outbox_needs_copies,outbox_note_gap,outbox_note_partition_ends,outbox_note_payloads,outbox_note_slot_skip,outbox_note_topics,outbox_note_undecodable,outbox_note_unmarked,outbox_notify,outbox_notify_relay,outbox_object_names,outbox_parked_table,outbox_partition_ends,outbox_partition_kept_because,outbox_partition_open_because,outbox_partition_undelivered,outbox_partitions,outbox_pause_writers,outbox_pending_events,outbox_plan_adoption,outbox_plan_backlog,outbox_polled_until,outbox_polling_register,outbox_properties,outbox_prove_slot,outbox_prune_flags,outbox_publication_entry,outbox_quarantine_resolved,outbox_quarantined,outbox_queue_backlog,outbox_queue_held,outbox_queue_rows,outbox_read_integer,outbox_read_slot,outbox_read_status,outbox_read_string,outbox_read_until,outbox_reads,outbox_record_gap,outbox_recovery_deadline,outbox_recovery_slots,outbox_refuse,outbox_refuse_adoption,outbox_refuse_null,outbox_refuse_trigger,outbox_regenerate,outbox_registry,outbox_relax_constraints,outbox_relay_obstacle,outbox_relay_problem,outbox_relay_report,outbox_relay_topics,outbox_release,outbox_replay_as_copies,outbox_replay_cancel,outbox_replay_check,outbox_replay_check_payloads,outbox_replay_events,outbox_replay_fits,outbox_replay_obstacle,outbox_replay_queue,outbox_replay_start,outbox_replay_step,outbox_replay_through_slot,outbox_replay_unmarked,outbox_replays,outbox_report_adoption,outbox_report_grants,outbox_require_sequence_ahead,outbox_resend,outbox_resend_rows,outbox_resolve_held,outbox_restore_batch,outbox_restore_copies,outbox_restore_event,outbox_restore_events,outbox_restore_shard,outbox_resume_repaired,outbox_role,outbox_rules,outbox_save_adoption,outbox_secure_objects,outbox_secured_until,outbox_set_copy_after,outbox_set_relay,outbox_shard_filter,outbox_shard_name,outbox_shard_obstacle,outbox_shards,outbox_slot_behind_because,outbox_slot_check,outbox_slot_gone,outbox_slot_made,outbox_slot_skip,outbox_slots,outbox_spill_obstacle,outbox_spills,outbox_start_marks,outbox_status,outbox_take_slot,outbox_takeover_problem,outbox_template_append,outbox_template_backlog,outbox_template_backlog_order,outbox_template_call,outbox_template_copy,outbox_template_copy_setting,outbox_template_emit,outbox_template_emit_refusal,outbox_template_events,outbox_template_fallback,outbox_template_fingerprint,outbox_template_forwarder,outbox_template_mapping,outbox_template_marker,outbox_template_order,outbox_template_refusal,outbox_template_relay,outbox_template_topics,outbox_template_unsent,outbox_template_waiting,outbox_template_write,outbox_topic_condition,outbox_track_copies,outbox_try_adoption,outbox_unadopted_tables,outbox_unmarked,outbox_uuidv7,outbox_wal_end}'::pg_catalog.name[]$function$;
ALTER ROUTINE outbox_object_names() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_object_names() IS 'Private: the tables, views and routines that the migrations created for all outboxes.';

CREATE OR REPLACE FUNCTION public.outbox_report_grants(outbox regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  other record;
  displaced regrole;
BEGIN
  -- Released versions of admin/1_roles.sql end with this call, and know only the tables of their time. A caller that has
  -- written nothing only wants the report.
  IF pg_current_xact_id_if_assigned() IS NOT NULL THEN
    displaced := public.outbox_align_owners();
  END IF;
  IF displaced IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The installation of %s has its own roles, such as %s, and cannot belong to the shared role outbox_owner. Nothing was changed.', outbox, displaced),
      HINT = 'Use outboxctl install or admin/1_roles.sql of the current release.';
  END IF;

  FOR other IN
    SELECT role, string_agg(format('REVOKE ALL ON %s %s FROM %s CASCADE;', kind, names, role), ' ' ORDER BY kind) AS commands
    FROM (
      SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, kind, string_agg(name, ', ' ORDER BY name)
      FROM public.outbox_grants(outbox) GROUP BY grantee, kind) AS granted (role, kind, names)
    WHERE role NOT IN (
      SELECT public.outbox_role(purpose)::text
      FROM unnest('{owner, writer, inserter, relay, poller, monitor, housekeeper}'::text[]) AS purpose)
    GROUP BY role ORDER BY role
  LOOP
    RAISE WARNING 'Role % has privileges on the tables or functions of %, from GRANT or ALTER DEFAULT PRIVILEGES. It may be able to write or read events.', other.role, outbox
      USING HINT = 'Unless that is intended, run: ' || other.commands;
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_report_grants(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_report_grants(regclass) IS 'Private: completes a change of owner, and warns about each grantee that is not a role of admin/1_roles.sql.';

CREATE OR REPLACE FUNCTION public.outbox_role(purpose text)
 RETURNS name
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT concat('outbox_', purpose, (
    SELECT suffix FROM pg_class, substring(pg_get_userbyid(relowner) FROM '^outbox_owner(_[a-z0-9_]+)$') AS suffix
    WHERE oid = $name$public.outbox$name$::regclass AND to_regrole('outbox_relay' || suffix) IS NOT NULL))::name
$function$;
ALTER ROUTINE outbox_role(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_role(text) IS 'The name of this installation''s owner, writer, inserter, relay, poller, monitor or housekeeper role.';

CREATE OR REPLACE FUNCTION public.outbox_secure_objects(names text[])
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  home oid;
  owner regrole;
  object text;
BEGIN
  SELECT relnamespace, relowner INTO STRICT home, owner FROM pg_class WHERE oid = $name$public.outbox$name$::regclass;
  FOR object IN
    SELECT 'ROUTINE ' || oid::regprocedure FROM pg_proc
    WHERE pronamespace = home AND proname = ANY (names) AND pg_get_userbyid(proowner) = current_user
    UNION ALL
    SELECT 'TABLE ' || oid::regclass FROM pg_class WHERE relnamespace = home AND relname = ANY (names)
  LOOP
    EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object);
    EXECUTE format('ALTER %s OWNER TO %s', object, owner);
  END LOOP;
  -- A function, unlike the rows of a table, is part of a schema-only dump.
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s RETURNS name[] LANGUAGE sql STABLE AS %L', $name$public.outbox_object_names()$name$,
    format('SELECT %L::pg_catalog.name[]', ARRAY(SELECT DISTINCT unnest(public.outbox_object_names() || names::name[]) ORDER BY 1)));
END
$function$;
ALTER ROUTINE outbox_secure_objects(text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_secure_objects(text[]) IS 'Private: gives the objects of a migration the owner of table outbox and no public privileges, and adds them to outbox_object_names.';

CREATE OR REPLACE FUNCTION public.outbox_secured_until(slot text)
 RETURNS timestamp with time zone
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT greatest(
    (SELECT max(acknowledged) FROM public.outbox_heartbeat WHERE slot_name = slot),
    (SELECT spilled_at FROM public.outbox_copying WHERE slot_name = slot))
$function$;
ALTER ROUTINE outbox_secured_until(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_secured_until(text) IS 'Private: the time up to which the events of a slot are delivered or stored.';

CREATE OR REPLACE FUNCTION public.outbox_set_copy_after(after text, outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  duration interval;
  previous text;
BEGIN
  PERFORM public.outbox_check_arguments('outbox_set_copy_after'::text, 1, outbox);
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
  previous := public.outbox_template_copy_setting(outbox);
  DELETE FROM public.outbox_copy_times WHERE outbox_table = outbox;
  INSERT INTO public.outbox_copy_times (outbox_table, copy_after) SELECT outbox, duration WHERE after <> 'default';
  IF public.outbox_template_copy_setting(outbox) IS DISTINCT FROM previous THEN
    UPDATE public.outbox_copying SET enabled_at = clock_timestamp()
    WHERE slot_name IN (SELECT slot_name FROM public.outbox_shards WHERE outbox_table = outbox);
  END IF;
  PERFORM public.outbox_regenerate(outbox);
END
$function$;
ALTER ROUTINE outbox_set_copy_after(text,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_set_copy_after(text,regclass) IS 'Sets how long Kafka may acknowledge nothing before writers also store a safety copy of each transient event: an interval, `never`, or `default`. That is 30 seconds, or longer if the connector reports less often. With `0s`, every event is copied. It needs OutboxCdcSource 0.6.0 or later.';

CREATE OR REPLACE FUNCTION public.outbox_set_relay(relay text, messages boolean DEFAULT NULL::boolean, outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
#variable_conflict use_variable
DECLARE
  previous public.outbox_registry;
  abandoned text[];
BEGIN
  PERFORM public.outbox_check_arguments('outbox_set_relay'::text, 1, outbox);
  IF relay IN ('cdc', 'polling', 'switching', 'unknown') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_set_relay: expected cdc, polling, switching or unknown, found %L.', relay),
      HINT = 'cdc is OutboxCdcSource. For Debezium''s own connector class, use unknown.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := public.outbox_entry(outbox);
  IF previous.relay <> 'polling' AND (relay = 'polling' OR relay = 'switching' AND previous.relay = 'cdc' AND previous.retired_after IS NOT NULL)
     AND EXISTS (SELECT FROM public.outbox_held AS held WHERE held.outbox_table = outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has held or spilled events, which the polling relay would never send. Its relay was not changed.', outbox),
      HINT = 'Let OutboxCdcSource deliver them, and retry or discard parked ones. If its slot is retired, run outboxctl recover first.';
  END IF;
  UPDATE public.outbox_registry AS entry
  SET relay = relay,
      relay_since = CASE WHEN entry.relay = relay THEN entry.relay_since ELSE now() END,
      publication_entry = CASE WHEN relay IN ('cdc', 'switching') THEN entry.publication_entry END,
      binary_payloads = entry.binary_payloads AND relay <> 'unknown',
      -- Open transactions can still commit messages after the function has changed.
      messages_until = CASE
        WHEN messages THEN 'infinity'
        WHEN messages IS NULL AND entry.relay = relay THEN entry.messages_until
        ELSE least(entry.messages_until, now() + interval '1 day') END
  WHERE entry.outbox_table = outbox;
  PERFORM public.outbox_regenerate(outbox);

  -- Once OutboxCdcSource has left a slot, its records would make the slot look skipped or stalled.
  abandoned := ARRAY(
    SELECT shard.slot_name FROM public.outbox_shards AS shard JOIN public.outbox_slots AS known USING (slot_name)
    WHERE known.relay_cluster IS NOT NULL
    GROUP BY shard.slot_name
    HAVING bool_or(shard.outbox_table = outbox) AND bool_and(shard.relay IN ('polling', 'unknown')));
  PERFORM public.outbox_end_copying(slot) FROM unnest(abandoned) AS slot;
  UPDATE public.outbox_slots SET relay_publication = NULL, relay_cluster = NULL, relay_lsn = NULL WHERE slot_name = ANY (abandoned);
  DELETE FROM public.outbox_heartbeat WHERE slot_name = ANY (abandoned);
END
$function$;
ALTER ROUTINE outbox_set_relay(text,boolean,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_set_relay(text,boolean,regclass) IS 'Declares the relay of an outbox and regenerates its write functions. With `polling` or `switching`, every event stays in the table. `messages => true` declares that the relay reads logical decoding messages. The connectors of this project register themselves, but only this call ends `switching`.';

CREATE OR REPLACE FUNCTION public.outbox_topic_condition(outbox regclass)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  WITH declared AS (
    SELECT known.*,
           CASE known.relay_name WHEN 'polling relay' THEN (public.outbox_entry(outbox)).relay IN ('polling', 'switching')
           ELSE known.relay_name IN (
             SELECT slot_name FROM public.outbox_shards WHERE outbox_table = outbox AND relay IN ('cdc', 'switching')) END AS is_current
    FROM public.outbox_relay_topics AS known WHERE known.outbox_table = outbox),
  -- Until a new relay or shard has started, the last declaration stays in force, so that writes continue.
  relays AS (
    SELECT DISTINCT relay_name FROM declared
    WHERE is_current OR NOT EXISTS (SELECT FROM declared WHERE is_current) AND declared_at = (SELECT max(declared_at) FROM declared))
  SELECT coalesce(string_agg(DISTINCT format('topic LIKE ANY (%L::text[])', ARRAY(
    SELECT DISTINCT replace(replace(listed, '_', chr(92) || '_'), '.*', '%') FROM declared, unnest(topics) AS listed
    WHERE declared.relay_name = relays.relay_name ORDER BY 1)), ' AND '), $sql$topic LIKE ANY ('{}'::text[])$sql$)
  FROM relays
$function$;
ALTER ROUTINE outbox_topic_condition(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_topic_condition(regclass) IS 'Private: an SQL condition on `topic` that holds if every current relay publishes it.';

CREATE OR REPLACE FUNCTION public.outbox_track_copies(slot text)
 RETURNS void
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  -- Copies that exist already were made for another slot, and prove nothing about this one.
  INSERT INTO public.outbox_copying (slot_name, system_identifier, read_from)
  SELECT slot, system_identifier, CASE WHEN NOT public.outbox_has_copies(slot) THEN '0/0'::pg_lsn END
  FROM pg_control_system() WHERE NOT EXISTS (SELECT FROM public.outbox_copying WHERE slot_name = slot)
  ON CONFLICT DO NOTHING
$function$;
ALTER ROUTINE outbox_track_copies(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_track_copies(text) IS 'Private: adds a slot to outbox_copying.';
