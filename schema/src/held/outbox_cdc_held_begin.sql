CREATE FUNCTION outbox_cdc_held_begin(slot text, session uuid) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_held_slots AS known (slot_name, relay_session) VALUES (slot, session)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = session, session_place = known.last_place, is_served = true
$function$;

COMMENT ON FUNCTION outbox_cdc_held_begin(text, uuid) IS
  'Private: makes a session of OutboxCdcSource the only one that may hold events of a slot.';
