-- Starts a session of the CDC relay. A session is one connection of the relay to the slot, and is identified by a UUID.
-- From this call on, outbox_cdc_hold lets only this session store ("hold") events for the slot in outbox_held, the table of
-- events that the relay cannot send yet.
--
-- The function also prunes the table outbox_held_discards, whose entries are called "discards". An operator can discard an
-- undelivered event, or correct its content. In both cases, the original event must not be published, but the slot can send
-- ("repeat") it again. A discard records the ID and the LSN of the original, so that the relay recognizes and skips it.
--
-- The function deletes two kinds of discard:
-- 1. Discards whose LSN is before the slot's restart_lsn. The slot cannot repeat those events. However, outboxctl spill may
--    have moved such an event from the slot into outbox_held, and the relay then still needs the discard to skip the event.
--    These discards are therefore deleted only if the slot has no spilled events. Spilled events are the rows of
--    outbox_held that have a negative value in the column "place".
-- 2. Discards whose LSN is beyond the end of the WAL. They were restored from another server's dump, and could wrongly
--    match an event that this server writes later.
--
-- For the first kind, the function reads restart_lsn first and outbox_held second, because a spill may be running at the
-- same time. A spill commits its rows before it advances the slot. So if the function sees the advanced restart_lsn, it
-- also sees the spilled rows.
CREATE FUNCTION outbox_cdc_held_begin(slot text, session uuid) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  passed_lsn pg_lsn;
BEGIN
  INSERT INTO outbox_home.outbox_held_slots AS known (slot_name, relay_session) VALUES (slot, session)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = session, session_place = known.last_place, is_served = true;

  -- Forgets the discards that nothing can repeat. The slot cannot repeat a change before its restart_lsn, but a spill
  -- may have stored that change. A spill commits before it advances the slot, so the slot is read first.
  SELECT restart_lsn INTO passed_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database();
  DELETE FROM outbox_home.outbox_held_discards
  WHERE slot_name = slot AND lsn < passed_lsn
    AND NOT EXISTS (SELECT FROM outbox_home.outbox_held WHERE slot_name = slot AND place < 0);
  -- A discard beyond the end of the WAL was restored from another server's dump, and could match a later event here.
  DELETE FROM outbox_home.outbox_held_discards WHERE slot_name = slot AND lsn > outbox_home.outbox_wal_end();
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_begin(text, uuid) IS
  'Private: makes a session of OutboxCdcSource the only one that may hold events of a slot, and forgets the discards that the slot has passed.';
