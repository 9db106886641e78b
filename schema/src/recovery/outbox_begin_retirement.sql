-- Starts to retire a slot. To retire a slot means to move its undelivered events into the outbox tables, and then to drop
-- the slot. The script recovery/retire_slot.sql calls this function first, so that writers leave their new events in the
-- outbox tables. The function takes these steps:
--
-- 1. It fails if the slot needs a repair before it can be read, for example because it is invalidated or undecodable.
-- 2. It records a possible gap, which is a warning in outbox_status that events may have been lost. It does so if the slot
--    is missing, or if the slot was recreated or advanced past WAL that the connector had not read. The gap must be
--    recorded at this point, because retiring the slot removes the evidence of such a loss.
-- 3. It sets outbox_registry.retired_after for each outbox of the slot. The value is the last "position" that the outbox's
--    sequence has assigned, so it marks where the retirement began.
-- 4. It regenerates the write functions of those outboxes. While retired_after is set, the write functions leave every
--    event in the outbox table.
CREATE FUNCTION outbox_begin_retirement(slot text, publication text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$outbox_home.outbox_heartbeat$name$;
  code CONSTANT text := outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text);
  outbox regclass;
BEGIN
  IF code IN ('slot_invalidated', 'slot_in_repair', 'slot_undecodable')
     OR code = 'publication_missing' AND current_setting('server_version_num')::integer < 180000 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The events cannot be copied, because %s. Nothing was changed.',
                       outbox_home.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text)),
      HINT = 'Run recovery/repair_slot.sql first.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  -- Retiring a slot must not hide an earlier gap.
  PERFORM outbox_home.outbox_note_slot_skip(slot);
  IF code = 'slot_missing' THEN
    PERFORM outbox_home.outbox_end_repair(slot, publication);
  END IF;
  FOR outbox IN
    UPDATE outbox_home.outbox_registry SET retired_after = outbox_home.outbox_last_position(outbox_table)
    WHERE retired_after IS NULL AND outbox_table IN (
      SELECT outbox_table FROM outbox_home.outbox_shards
      WHERE slot_name = slot
        AND (relay = 'cdc' OR code = 'publication_missing' OR outbox_home.outbox_is_published(outbox_table, publication_name)))
    RETURNING outbox_table
  LOOP
    PERFORM outbox_home.outbox_regenerate(outbox);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_begin_retirement(text, text) IS 'Private: part of the files in recovery/.';
