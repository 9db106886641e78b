-- Records that the rule for storing safety copies has changed, by setting outbox_copying.enabled_at to the current time. A
-- safety copy is a row of outbox_copies that preserves an event in case the slot is lost. After such a loss, only the
-- events that were written after enabled_at are assumed to have copies.
--
-- The rule is that writers store copies once Kafka has acknowledged nothing for a certain delay. The rule changes in two
-- cases:
-- - An operator sets another delay. outbox_set_copy_after then calls this function.
-- - The connector reports a different healthy_age, from which the default delay is derived. outbox_note_acknowledged then
--   calls this function. healthy_age is how old Kafka's last recorded acknowledgment can get while the connector is
--   healthy.
--
-- A transaction that is open when the rule changes can have written events without copies. This function therefore also
-- stores a list of the open transactions. Until all of them have ended, the heartbeat function outbox_beat keeps moving
-- enabled_at forward, so that their events are not assumed to have copies.
--
-- The list is stored in the unlogged table outbox_bookmarks. A crash empties that table, but that is harmless, because a
-- crash also ends the transactions.
CREATE FUNCTION outbox_note_new_rule(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_copying SET enabled_at = clock_timestamp() WHERE slot_name = slot;
  SELECT outbox_home.outbox_set_bookmark('open at new rule'::text, slot, open::text, NULL::numeric, true)
  FROM outbox_home.outbox_open_transactions() AS open WHERE cardinality(open) > 0;
$function$;

COMMENT ON FUNCTION outbox_note_new_rule(text) IS 'Private: records that the rule for copying has changed.';
