-- Returns whether the write functions of an outbox accept binary payloads and tombstones, which are records with a null
-- value. "entry" is the outbox's row in outbox_registry. The function is called when the write functions are generated, and
-- by other functions that need to know whether such events can be written.
--
-- Not every relay can publish such events, so a relay reports whether it can when it registers. The result is true if both
-- of these conditions hold:
--
-- - The column binary_payloads is true. It is set when a relay reports that it can publish such events, or by a call of
--   outbox_allow_binary.
-- - None of the outbox's current relays is in the column text_only_relays, which lists the relays that have reported that
--   they cannot publish such events. That array identifies a CDC relay by its slot name, and every polling relay by the
--   name 'polling relay'.
CREATE FUNCTION outbox_accepts_binary(entry outbox_registry) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT entry.binary_payloads
    AND NOT (entry.relay IN ('polling', 'switching') AND 'polling relay' = ANY (entry.text_only_relays))
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_shards
      WHERE outbox_table = entry.outbox_table AND relay <> 'polling' AND slot_name = ANY (entry.text_only_relays))
$function$;

COMMENT ON FUNCTION outbox_accepts_binary(outbox_registry) IS
  'Private: whether the write functions accept binary payloads and tombstones.';
