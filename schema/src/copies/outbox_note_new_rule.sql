-- Records that the rule for when writers store safety copies has changed, by setting outbox_copying.enabled_at to the
-- current time. outbox_set_copy_after calls it when the delay before copying changes. outbox_note_acknowledged calls it
-- when the connector declares a different healthy_age, from which the default delay is derived.
--
-- The function also lists the transactions that are open, because they can have written events without copies. enabled_at
-- is the time from which the new rule counts, so outbox_beat keeps moving it forward until the listed transactions have
-- ended. The list is kept in the unlogged table outbox_bookmarks. A crash empties that table, but that is harmless, because
-- a crash also ends the transactions.
CREATE FUNCTION outbox_note_new_rule(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_copying SET enabled_at = clock_timestamp() WHERE slot_name = slot;
  SELECT outbox_home.outbox_set_bookmark('open at new rule'::text, slot, open::text, NULL::numeric, true)
  FROM outbox_home.outbox_open_transactions() AS open WHERE cardinality(open) > 0;
$function$;

COMMENT ON FUNCTION outbox_note_new_rule(text) IS 'Private: records that the rule for copying has changed.';
