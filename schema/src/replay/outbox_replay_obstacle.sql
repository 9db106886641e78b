CREATE FUNCTION outbox_replay_obstacle(outbox regclass DEFAULT 'outbox') RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
BEGIN
  RETURN CASE
    WHEN entry.relay IS NULL THEN 'it is not a registered outbox'
    WHEN entry.relay = 'polling' THEN NULL
    WHEN entry.relay = 'switching' THEN 'it is switching between relays'
    WHEN entry.retired_after IS NOT NULL THEN 'its slot has been retired'
    ELSE outbox_home.outbox_relay_obstacle(outbox, NULL::name, NULL::name, NULL::integer)
  END;
END
$function$;

COMMENT ON FUNCTION outbox_replay_obstacle(regclass) IS
  'Returns why events of an outbox cannot be replayed now, or NULL.';
