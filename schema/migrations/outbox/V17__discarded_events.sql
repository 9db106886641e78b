-- A replay omits discarded events, unless it selects them by ID.
--
-- It does not block writers. Run it in one transaction, in the schema of V1. Then run admin/1_roles.sql again.

CREATE TABLE outbox_discarded (
  outbox_table regclass NOT NULL,
  id uuid NOT NULL,
  PRIMARY KEY (outbox_table, id)
);
COMMENT ON TABLE outbox_discarded IS 'Private: the events that outbox_discard has marked as published without sending them.';

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

CREATE OR REPLACE FUNCTION outbox_discard(event_ids uuid[], outbox regclass DEFAULT 'outbox') RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_discard'::text, outbox);
  discarded uuid[];
  unknown text;
BEGIN
  IF event_ids IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_discard: expected the ids of parked events, found NULL.',
      HINT = format('Pass the ID of each event to discard. They are listed in %s.', parked);
  END IF;

  EXECUTE format(
    'WITH discarded AS (DELETE FROM %s WHERE event_id = ANY ($1) AND state = ''parked'' RETURNING event_id)
     SELECT ARRAY(TABLE discarded)', parked)
  INTO STRICT discarded USING event_ids;
  SELECT coalesce(given.id::text, 'NULL') INTO unknown
  FROM unnest(event_ids) AS given (id) WHERE (given.id = ANY (discarded)) IS NOT TRUE LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_discard: expected the ids of parked events, found %s, which is not parked.', unknown),
      HINT = format('Look for it in %s: only events in state parked can be discarded. Nothing has been changed.', parked);
  END IF;

  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING discarded;
  -- Released versions of admin/1_roles.sql grant nothing on outbox_discarded.
  IF has_table_privilege($name$outbox_home.outbox_discarded$name$, 'INSERT') THEN
    -- Cleanup has deleted these events since.
    EXECUTE format(
      'DELETE FROM %s AS old WHERE outbox_table = $1 AND NOT EXISTS (SELECT FROM %s WHERE id = old.id)',
      $name$outbox_home.outbox_discarded$name$, outbox)
    USING outbox;
    INSERT INTO outbox_home.outbox_discarded SELECT outbox, unnest(discarded) ON CONFLICT DO NOTHING;
  ELSE
    RAISE WARNING USING
      MESSAGE = format('outbox_discard: %I may not record discarded events, so a replay can send these.', current_user),
      HINT = 'Run outboxctl install, or the current admin/1_roles.sql.';
  END IF;
  RETURN cardinality(discarded);
END
$function$;
COMMENT ON FUNCTION outbox_discard IS
  'Marks parked events as published without sending them, so that later events of their aggregates follow. A replay sends them only by their IDs. Returns their number. It changes nothing if one of them is not parked.';

CREATE OR REPLACE FUNCTION outbox_replay_events(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox')
RETURNS TABLE (event_position bigint, event_id uuid, event_time timestamptz, event_aggregate_type text, fits boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_replay_events'::text, 1, outbox);
  RETURN QUERY EXECUTE format(
    'SELECT position, id, created_at, aggregate_type, %s(aggregate_id, event_type, headers) FROM %s AS event
     WHERE ($1 IS NULL OR id = ANY ($1)) AND ($2 IS NULL OR aggregate_type = $2) AND ($3 IS NULL OR aggregate_id = $3)
       AND ($4 IS NULL OR event_type = $4) AND ($5 IS NULL OR created_at >= $5) AND ($6 IS NULL OR created_at < $6)
       AND NOT headers ? ''__outbox.eventId''
       AND (published_at IS NOT NULL OR $7 AND NOT EXISTS (
         SELECT FROM %s AS flag WHERE (flag.outbox_table, flag.position, flag.id) = ($8, event.position, event.id)))
       AND ($1 IS NOT NULL OR NOT EXISTS (SELECT FROM %s AS discarded WHERE (discarded.outbox_table, discarded.id) = ($8, event.id)))',
    $name$outbox_home.outbox_replay_fits$name$, outbox, $name$outbox_home.outbox_fallback$name$, $name$outbox_home.outbox_discarded$name$)
  USING ids, aggregate_type, aggregate_id, event_type, since, until, (outbox_home.outbox_entry(outbox)).relay <> 'polling', outbox;
END
$function$;
COMMENT ON FUNCTION outbox_replay_events IS
  'Lists the retained events that outbox_replay_start would queue. NULL matches everything; `since` is inclusive and `until` exclusive. It omits fallback rows, under polling all unpublished rows, and discarded events unless `ids` names them.';

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

SELECT outbox_secure_objects(ARRAY['outbox_discarded', 'outbox_discard']::text[]);

-- The housekeepers can record their discards before admin/1_roles.sql has run again.
DO $block$
DECLARE
  housekeeper regrole;
BEGIN
  FOR housekeeper IN
    SELECT grantee FROM pg_catalog.pg_class, pg_catalog.aclexplode(relacl)
    WHERE pg_class.oid = 'outbox_marks'::pg_catalog.regclass::pg_catalog.oid AND privilege_type = 'INSERT' AND grantee NOT IN (0, relowner)
  LOOP
    EXECUTE 'GRANT SELECT, INSERT, UPDATE, DELETE ON outbox_discarded TO ' || housekeeper::text;
  END LOOP;
END
$block$;
