-- Returns the LSN that the slots of all shards have confirmed, which is the lowest of their values of confirmed_flush_lsn.
-- "slot" is the name from which the shards' slot names are derived. outbox_mark_published and outbox_change_shards use the
-- result to find out how far the relays have published.
--
-- The result is NULL in two cases, in which the confirmed LSNs do not prove that the earlier events were published:
--
-- - A slot has skipped changes, because something other than the relay has advanced or recreated the slot. The function
--   also records this skip, by calling outbox_note_slot_skip.
-- - A shard has no slot. That shard may have published less than the other shards have confirmed.
CREATE FUNCTION outbox_confirmed(slot name, shards integer) RETURNS pg_lsn
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT min(s.confirmed_flush_lsn)
  FROM generate_series(0, shards - 1) AS shard
  JOIN pg_replication_slots AS s ON s.slot_name = outbox_home.outbox_shard_name(slot::text, shards, shard)
  HAVING count(s.confirmed_flush_lsn) = shards AND NOT bool_or(outbox_home.outbox_note_slot_skip(s.slot_name::text))
$function$;

COMMENT ON FUNCTION outbox_confirmed(name, integer) IS 'Part of outbox_mark_published and outbox_change_shards.';
