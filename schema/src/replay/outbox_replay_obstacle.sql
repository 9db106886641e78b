-- Returns the reason why an outbox's retained events cannot be replayed (published again) now, or NULL if they can. The
-- text is worded to follow "because". The replay functions and "outboxctl replay" call it.
--
-- A polled outbox can always be replayed. Under CDC, the replayed events pass through the slot, so the slot must work and
-- must not have been retired (given up on purpose).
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
