-- Returns the entries that outbox_held_discards has for a slot and the given event IDs. Such an entry, a "discard",
-- remembers that an operator has discarded or corrected an event. The CDC relay calls this function so that it can omit the
-- original event if the slot sends that event again.
--
-- The result lsn is the event's LSN as a number. If the event was a fallback row, fallback_of names its outbox as
-- schema.table, and lsn is only an upper bound for the event's LSN. For any other event, fallback_of is NULL.
CREATE FUNCTION outbox_cdc_discards_of(slot text, event_ids uuid[]) RETURNS TABLE (lsn bigint, event_id uuid, fallback_of text)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT (discard.lsn - '0/0')::bigint, discard.event_id, nspname || '.' || relname
  FROM outbox_home.outbox_held_discards AS discard
  LEFT JOIN pg_class AS class ON class.oid = discard.fallback_of LEFT JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE discard.event_id = ANY (event_ids) AND discard.slot_name || '' = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_discards_of(text, uuid[]) IS
  'Private: the remembered discards of these events in a slot.';
