-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE outbox_discarded (
  outbox_table regclass NOT NULL,
  id uuid NOT NULL,
  CONSTRAINT outbox_discarded_pkey PRIMARY KEY (outbox_table, id)
);
ALTER TABLE outbox_discarded OWNER TO outbox_owner;
COMMENT ON TABLE outbox_discarded IS 'Private: the events that outbox_discard has marked as published without sending them.';
GRANT DELETE ON outbox_discarded TO outbox_housekeeper;
GRANT INSERT ON outbox_discarded TO outbox_housekeeper;
GRANT SELECT ON outbox_discarded TO outbox_housekeeper;
GRANT UPDATE ON outbox_discarded TO outbox_housekeeper;

CREATE TABLE outbox_parked (
  event_id uuid NOT NULL,
  aggregate_type text NOT NULL,
  aggregate_id text NOT NULL,
  reason text NOT NULL,
  attempts integer NOT NULL DEFAULT 0,
  first_at timestamp with time zone NOT NULL DEFAULT now(),
  last_at timestamp with time zone NOT NULL DEFAULT now(),
  state text NOT NULL,
  CONSTRAINT outbox_parked_pkey PRIMARY KEY (event_id),
  CONSTRAINT outbox_parked_state_check CHECK ((state = ANY (ARRAY['retrying'::text, 'parked'::text, 'released'::text])))
);
ALTER TABLE outbox_parked OWNER TO outbox_owner;
COMMENT ON TABLE outbox_parked IS 'Events that the polling relay could not publish. The relay maintains the rows; operators call outbox_release or outbox_discard.';
COMMENT ON COLUMN outbox_parked.event_id IS 'The ID of the event, whose row in the outbox is unchanged.';
COMMENT ON COLUMN outbox_parked.reason IS 'The violated rule or the class of the error. It contains no event data.';
COMMENT ON COLUMN outbox_parked.attempts IS 'Attempts to publish it. Each is counted when it starts, so a crash counts too.';
COMMENT ON COLUMN outbox_parked.first_at IS 'When the relay first failed to publish it.';
COMMENT ON COLUMN outbox_parked.last_at IS 'When the relay last tried.';
COMMENT ON COLUMN outbox_parked.state IS 'retrying, parked (the relay has stopped retrying) or released (an operator has requested a retry).';
GRANT DELETE ON outbox_parked TO outbox_housekeeper, outbox_poller;
GRANT INSERT ON outbox_parked TO outbox_poller;
GRANT SELECT ON outbox_parked TO outbox_poller;
GRANT SELECT (aggregate_type) ON outbox_parked TO outbox_monitor;
GRANT SELECT (attempts) ON outbox_parked TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (event_id) ON outbox_parked TO outbox_housekeeper;
GRANT SELECT (first_at) ON outbox_parked TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (last_at) ON outbox_parked TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (reason) ON outbox_parked TO outbox_housekeeper, outbox_monitor;
GRANT SELECT (state) ON outbox_parked TO outbox_housekeeper, outbox_monitor;
GRANT UPDATE ON outbox_parked TO outbox_poller;
GRANT UPDATE (attempts) ON outbox_parked TO outbox_housekeeper;
GRANT UPDATE (state) ON outbox_parked TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_create_polling(outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS regclass
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
DECLARE
  home text;
  plain_name text;
  owner regrole;
  name text;
BEGIN
  PERFORM outbox_check_arguments('outbox_create_polling', 1, outbox);
  SELECT c.relnamespace::regnamespace, c.relname::text || '_parked'::text, c.relowner::regrole INTO STRICT home, plain_name, owner
  FROM pg_catalog.pg_class AS c WHERE c.oid OPERATOR(pg_catalog.=) outbox;
  IF pg_catalog.octet_length(plain_name) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = pg_catalog.format('outbox_create_polling: expected an outbox with a name of at most 56 bytes, found %s.', outbox),
      HINT = 'PostgreSQL truncates names to 63 bytes, and the table of its parked events is named <table>_parked.';
  END IF;

  -- Two calls at once would both find no table.
  PERFORM pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox_parked_table(outbox) IS NOT NULL THEN
    RETURN outbox_parked_table(outbox);
  END IF;
  name := pg_catalog.format('%s.%I', home, plain_name);
  IF pg_catalog.to_regclass(name) IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_table',
      MESSAGE = pg_catalog.format('%s exists, and is not a table of parked events that belongs to %s.', name, owner),
      HINT = pg_catalog.format('Outbox %s needs that name: rename the existing object, or change its owner with ALTER TABLE.', outbox);
  END IF;

  EXECUTE pg_catalog.format($sql$
    CREATE TABLE %1$s (
      event_id       uuid        PRIMARY KEY,
      aggregate_type text        NOT NULL,
      aggregate_id   text        NOT NULL,
      reason         text        NOT NULL,
      attempts       integer     NOT NULL DEFAULT 0,
      first_at       timestamptz NOT NULL DEFAULT now(),
      last_at        timestamptz NOT NULL DEFAULT now(),
      state          text        NOT NULL CHECK (state IN ('retrying', 'parked', 'released'))
    );
    COMMENT ON TABLE %1$s IS
      'Events that the polling relay could not publish. The relay maintains the rows; operators call outbox_release or outbox_discard.';
    COMMENT ON COLUMN %1$s.event_id IS 'The ID of the event, whose row in the outbox is unchanged.';
    COMMENT ON COLUMN %1$s.reason IS 'The violated rule or the class of the error. It contains no event data.';
    COMMENT ON COLUMN %1$s.attempts IS 'Attempts to publish it. Each is counted when it starts, so a crash counts too.';
    COMMENT ON COLUMN %1$s.first_at IS 'When the relay first failed to publish it.';
    COMMENT ON COLUMN %1$s.last_at IS 'When the relay last tried.';
    COMMENT ON COLUMN %1$s.state IS
      'retrying, parked (the relay has stopped retrying) or released (an operator has requested a retry).';
    $sql$, name);
  EXECUTE pg_catalog.format('ALTER TABLE %s OWNER TO %s', name, owner);
  RETURN name::regclass;
END
$function$;
ALTER ROUTINE outbox_create_polling(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_create_polling(regclass) IS 'Creates and returns the table <table>_parked, which the polling relay needs, unless it exists. Run admin/1_roles.sql afterwards.';

CREATE OR REPLACE FUNCTION public.outbox_discard(event_ids uuid[], outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  parked CONSTANT regclass := public.outbox_need_parked_table('outbox_discard'::text, outbox);
  discarded uuid[] := '{}';
  unknown text;
BEGIN
  IF event_ids IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_discard: expected the ids of parked events, found NULL.',
      HINT = format('Pass the ID of each event to discard. They are listed in %s, and by outboxctl parked list.', coalesce(parked, $name$public.outbox_held$name$));
  END IF;

  IF parked IS NOT NULL THEN
    EXECUTE format(
      'WITH discarded AS (DELETE FROM %s WHERE event_id = ANY ($1) AND state = ''parked'' RETURNING event_id)
       SELECT ARRAY(TABLE discarded)', parked)
    INTO STRICT discarded USING event_ids;
  END IF;
  IF pg_relation_size($name$public.outbox_held$name$) > 0 THEN
    discarded := discarded || public.outbox_resolve_held(outbox, event_ids, true);
  END IF;
  SELECT coalesce(given.id::text, 'NULL') INTO unknown
  FROM unnest(event_ids) AS given (id) WHERE (given.id = ANY (discarded)) IS NOT TRUE LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_discard: expected the ids of parked events, found %s, which is not parked.', unknown),
      HINT = format('Look for it in %s: only events in state parked can be discarded. Nothing has been changed.', coalesce(parked, $name$public.outbox_held$name$));
  END IF;

  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING discarded;
  -- Released versions of admin/1_roles.sql grant nothing on outbox_discarded.
  IF has_table_privilege($name$public.outbox_discarded$name$, 'INSERT') THEN
    -- Cleanup has deleted these events since.
    EXECUTE format(
      'DELETE FROM %s AS old WHERE outbox_table = $1 AND NOT EXISTS (SELECT FROM %s WHERE id = old.id)',
      $name$public.outbox_discarded$name$, outbox)
    USING outbox;
    INSERT INTO public.outbox_discarded SELECT outbox, unnest(discarded) ON CONFLICT DO NOTHING;
  ELSE
    RAISE WARNING USING
      MESSAGE = format('outbox_discard: %I may not record discarded events, so a replay can send these.', current_user),
      HINT = 'Run outboxctl install, or the current admin/1_roles.sql.';
  END IF;
  RETURN cardinality(discarded);
END
$function$;
ALTER ROUTINE outbox_discard(uuid[],regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_discard(uuid[],regclass) IS 'Gives up parked events, so that later events of their aggregates follow. A retained row is marked as published, and a replay sends it only by its ID; a transient event is gone. Returns their number. It changes nothing if one of them neither is parked nor waits for its topic.';
GRANT EXECUTE ON ROUTINE outbox_discard(uuid[],regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_need_parked_table(called text, outbox regclass)
 RETURNS regclass
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_parked_table(outbox);
BEGIN
  PERFORM outbox_check_arguments(called, 1, outbox);
  IF parked IS NULL AND (outbox_entry(outbox)).relay IS DISTINCT FROM 'cdc' AND pg_catalog.pg_relation_size('outbox_held') = 0 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_table',
      MESSAGE = pg_catalog.format('%s: outbox %s has no table of parked events.', called, outbox),
      HINT = 'Create it with outbox_create_polling.';
  END IF;
  RETURN parked;
END
$function$;
ALTER ROUTINE outbox_need_parked_table(text,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_need_parked_table(text,regclass) IS 'Part of outbox_release and outbox_discard.';
GRANT EXECUTE ON ROUTINE outbox_need_parked_table(text,regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_notify(enabled boolean, outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET lock_timeout TO '2s'
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
DECLARE
  is_enabled CONSTANT boolean := EXISTS (
    SELECT FROM pg_catalog.pg_trigger AS t
    WHERE t.tgrelid OPERATOR(pg_catalog.=) outbox AND t.tgname = 'outbox_notify'::name);
BEGIN
  PERFORM outbox_check_arguments('outbox_notify', 1, outbox);
  IF enabled IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_notify: expected enabled to be true or false, found NULL.',
      HINT = 'Pass true to make writers notify the polling relay, or false to rely on polling alone.';
  END IF;

  IF enabled AND NOT is_enabled THEN
    EXECUTE pg_catalog.format(
      'CREATE TRIGGER outbox_notify AFTER INSERT ON %s FOR EACH STATEMENT EXECUTE FUNCTION outbox_notify_relay()', outbox);
  ELSIF is_enabled AND NOT enabled THEN
    EXECUTE pg_catalog.format('DROP TRIGGER outbox_notify ON %s', outbox);
  END IF;
EXCEPTION
  WHEN lock_not_available THEN
    RAISE EXCEPTION USING
      ERRCODE = 'lock_not_available',
      MESSAGE = pg_catalog.format('outbox_notify: nothing was changed, because other transactions have locked %s for 2 seconds.', outbox),
      HINT = 'Call it again when no long transaction writes to the table.';
END
$function$;
ALTER ROUTINE outbox_notify(boolean,regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_notify(boolean,regclass) IS 'Creates or drops the trigger that wakes the polling relay at each commit with new events, on channel outbox.<oid>. It waits at most 2 seconds for its lock. PostgreSQL serializes notifying commits across the server, and PREPARE TRANSACTION rejects them. Transient events notify too, so use it only with polling.';

CREATE OR REPLACE FUNCTION public.outbox_notify_relay()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
BEGIN
  PERFORM pg_catalog.pg_notify(pg_catalog.concat('outbox.', TG_RELID), '');
  RETURN NULL;
END
$function$;
ALTER ROUTINE outbox_notify_relay() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_notify_relay() IS 'Part of outbox_notify.';

CREATE OR REPLACE FUNCTION public.outbox_parked_table(outbox regclass)
 RETURNS regclass
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
  SELECT parked.oid::regclass
  FROM pg_catalog.pg_class AS owned
  JOIN pg_catalog.pg_class AS parked
    ON parked.relnamespace = owned.relnamespace AND parked.relowner = owned.relowner AND parked.relkind = 'r'
       AND parked.relname::text = owned.relname::text || '_parked'::text
  JOIN pg_catalog.pg_attribute AS attribute
    ON attribute.attrelid = parked.oid AND attribute.attname = 'event_id'::name AND NOT attribute.attisdropped
  WHERE owned.oid OPERATOR(pg_catalog.=) outbox
$function$;
ALTER ROUTINE outbox_parked_table(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_parked_table(regclass) IS 'Returns the table of parked events of an outbox, or NULL if it has none.';
GRANT EXECUTE ON ROUTINE outbox_parked_table(regclass) TO outbox_housekeeper;

CREATE OR REPLACE FUNCTION public.outbox_polled_until(outbox regclass, OUT oldest timestamp with time zone, OUT oldest_sendable timestamp with time zone)
 RETURNS record
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  parked CONSTANT regclass := public.outbox_parked_table(outbox);
  first_row CONSTANT text :=
    'SELECT coalesce((SELECT created_at FROM %s AS event WHERE published_at IS NULL %s ORDER BY position LIMIT 1), ''infinity'')';
BEGIN
  EXECUTE format(first_row, outbox, '') INTO oldest;
  oldest_sendable := oldest;
  IF parked IS NOT NULL THEN
    EXECUTE format(first_row, outbox, format('AND NOT EXISTS (SELECT FROM %s WHERE event_id = event.id AND state = ''parked'')', parked))
    INTO oldest_sendable;
  END IF;
END
$function$;
ALTER ROUTINE outbox_polled_until(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_polled_until(regclass) IS 'Private: part of outbox_status.';

CREATE OR REPLACE FUNCTION public.outbox_polling_register(outbox regclass, carries_bytes boolean DEFAULT NULL::boolean)
 RETURNS text
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  registered CONSTANT text := (public.outbox_entry(outbox)).relay;
BEGIN
  IF registered IS NULL THEN
    RETURN NULL;
  ELSIF NOT public.outbox_is_owned(outbox) THEN
    RETURN format('%s does not belong to %I, so its relay cannot be registered. Run admin/1_roles.sql for it.', outbox, current_user);
  ELSIF registered IN ('unknown', 'cdc') THEN
    PERFORM public.outbox_set_relay(CASE registered WHEN 'cdc' THEN 'switching' ELSE 'polling' END::text, false, outbox);
  END IF;
  PERFORM public.outbox_note_payloads(outbox, 'polling relay'::text, carries_bytes);
  PERFORM public.outbox_prune_flags(outbox);
  RETURN public.outbox_relay_problem(outbox);
END
$function$;
ALTER ROUTINE outbox_polling_register(regclass,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_polling_register(regclass,boolean) IS 'Private: registers the polling relay, and returns a warning for its log or NULL.';
GRANT EXECUTE ON ROUTINE outbox_polling_register(regclass,boolean) TO outbox_poller;

CREATE OR REPLACE FUNCTION public.outbox_release(event_ids uuid[] DEFAULT NULL::uuid[], outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  parked CONSTANT regclass := public.outbox_need_parked_table('outbox_release'::text, outbox);
  released integer := 0;
BEGIN
  IF parked IS NOT NULL THEN
    EXECUTE format(
      'UPDATE %s SET state = ''released'', attempts = 0
       WHERE state <> ''released'' AND ($1 IS NULL OR event_id = ANY ($1))', parked)
    USING event_ids;
    GET DIAGNOSTICS released = ROW_COUNT;
  END IF;
  IF pg_relation_size($name$public.outbox_held$name$) > 0 THEN
    released := released + cardinality(public.outbox_resolve_held(outbox, event_ids, false));
  END IF;
  RETURN released;
END
$function$;
ALTER ROUTINE outbox_release(uuid[],regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_release(uuid[],regclass) IS 'Makes the relay retry these parked events, or all of them, and resets their attempts. Returns their number.';
GRANT EXECUTE ON ROUTINE outbox_release(uuid[],regclass) TO outbox_housekeeper;
