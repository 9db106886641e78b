-- Starts a session of the CDC relay. A session is one connection of the relay to the slot, and is identified by a UUID.
-- From this call on, outbox_cdc_hold lets only this session store ("hold") events for the slot in outbox_held, the table of
-- events that the relay cannot send yet.
--
-- The function also prunes outbox_held_discards, which lets the relay recognize a discarded or corrected event if the slot
-- sends it again. It deletes the entries before the slot's restart_lsn, because the slot cannot repeat those events. It
-- also deletes those beyond the end of the WAL, which come from another server's dump and could match a later event here.
CREATE FUNCTION outbox_cdc_held_begin(slot text, session uuid) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_held_slots (slot_name, relay_session) VALUES (slot, session)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = session, is_served = true;
  DELETE FROM outbox_home.outbox_held_discards
  WHERE slot_name = slot AND (
    lsn < (SELECT restart_lsn FROM pg_replication_slots AS s WHERE s.slot_name = slot AND database = current_database())
    OR lsn > (SELECT outbox_home.outbox_wal_end()));
$function$;

COMMENT ON FUNCTION outbox_cdc_held_begin(text, uuid) IS
  'Private: makes a session of OutboxCdcSource the only one that may hold events of a slot, and forgets the discards that the slot has passed.';
