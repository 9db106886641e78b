-- Returns the entries that outbox_held_discards has for a slot and the given event IDs. Such an entry, a "discard", records
-- that an operator has discarded or corrected an event. The slot can still deliver the original version of that event
-- again. The CDC relay calls this function to recognize the original, so that it does not publish it.
--
-- The result columns tell the relay which of the changes that the slot delivers an entry applies to:
-- - Normally, lsn is the event's LSN as a number, and table_of is NULL. The entry applies only to the change with that
--   event ID and that LSN.
-- - The relay may have read the event from the outbox table instead of the slot. In that case, the relay
--   does not know the LSN of such a row's insert. lsn is then only an upper bound, and table_of names the event's outbox
--   as schema.table. The entry applies to every change of that outbox that has the event's ID and an LSN below the bound.
CREATE FUNCTION outbox_cdc_discards_of(slot text, event_ids uuid[]) RETURNS TABLE (lsn bigint, event_id uuid, table_of text)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT (discard.lsn - '0/0')::bigint, discard.event_id, nspname || '.' || relname
  FROM outbox_home.outbox_held_discards AS discard
  LEFT JOIN pg_class AS class ON class.oid = discard.table_of LEFT JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE discard.event_id = ANY (event_ids) AND discard.slot_name || '' = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_discards_of(text, uuid[]) IS
  'Private: the remembered discards of these events in a slot.';
