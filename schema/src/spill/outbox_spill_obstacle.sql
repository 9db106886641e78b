-- Returns the reason why "outboxctl spill" would refuse to move a slot's events into a table, or NULL if the slot can be
-- spilled. That command and "outboxctl doctor" call it.
--
-- The slot's connector can object to spilling, for example because it has settings that spilled events would bypass. The
-- connector then stores its reason in outbox_spills.obstacle. The function returns that reason if it finds no other.
CREATE FUNCTION outbox_spill_obstacle(slot text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    WHEN served.publication IS NULL OR spills.is_served IS NOT TRUE
      THEN 'its connector does not send spilled events: only OutboxCdcSource does, once it has run on the slot'
    WHEN served.is_switching THEN 'one of its outboxes is switching between relays, and the polling relay sends no spilled events'
    WHEN outbox_home.outbox_slot_check(heartbeat, slot, served.publication, NULL::text) NOT IN ('publication_incomplete', 'slot_unproven')
      THEN outbox_home.outbox_shard_obstacle(heartbeat, slot, served.publication, NULL::text)
    WHEN known.relay_lsn IS NULL OR outbox_home.outbox_slot_skip(slot) IS NOT NULL
      THEN 'something else has moved or recreated the slot since OutboxCdcSource last ran'
    WHEN (SELECT two_phase FROM pg_replication_slots WHERE slot_name = slot::name)
      THEN 'it decodes prepared transactions (two_phase), whose events can still be rolled back'
    ELSE spills.obstacle END
  FROM (SELECT min(publication_name), bool_or(relay = 'switching'), $name$outbox_home.outbox_heartbeat$name$::regclass
        FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching')) AS served (publication, is_switching, heartbeat)
  LEFT JOIN outbox_home.outbox_spills AS spills ON spills.slot_name = slot
  LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_spill_obstacle(text) IS 'Returns why outboxctl spill would refuse a slot, or NULL.';
