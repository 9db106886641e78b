-- Returns the reason why our CDC connector must not read a slot yet, or NULL if it may. outbox_cdc_check calls this
-- function when the connector checks the database.
--
-- Our connector skips the rows of tables other than its outboxes, and then confirms their LSNs to the slot. Suppose that
-- the slot previously belonged to another relay, which published the rows of its own table. The slot can still hold
-- undelivered events from that table. Our connector would skip those events, and they would be lost. The table must
-- therefore be adopted first, with outbox_adopt. That procedure copies the undelivered events from the slot into a queue,
-- and then moves them from the queue to an outbox.
--
-- The function reports two cases:
-- - An adoption that uses the slot has started, but has not yet copied the slot's events into the queue.
-- - The publication contains a table that looks like another relay's outbox, and the slot is new to us. The slot is new if
--   our connector has never registered for it, and no adoption has taken it over with this publication.
CREATE FUNCTION outbox_takeover_problem(slot text, publication text) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source regclass := (SELECT source_table FROM outbox_home.outbox_adoptions WHERE slot_name = slot AND state = 'queueing' LIMIT 1);
BEGIN
  IF source IS NULL AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster IS NOT NULL)
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_registry WHERE slot_name = slot AND adopted_publication = publication) THEN
    source := (SELECT * FROM outbox_home.outbox_unadopted_tables(publication) LIMIT 1);
  END IF;
  RETURN CASE WHEN source IS NOT NULL THEN format(
    'slot "%s" may hold undelivered events of %s, which would be skipped. First run CALL %s(%2$L, slot_name => %1$L) (docs/guides/migrating-from-debezium.md)',
    slot, source, $name$outbox_home.outbox_adopt$name$) END;
END
$function$;

COMMENT ON FUNCTION outbox_takeover_problem(text, text) IS 'Private: part of outbox_cdc_check.';
