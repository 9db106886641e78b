-- Records a new baseline for an outbox in outbox_marks. The baseline is a value of the outbox's column "position", chosen
-- so that every row with a higher position reaches the slot. The callers of this function include outbox_mark_published,
-- outbox_resend and the registration of the CDC relay.
--
-- A slot never delivers the rows that were committed before the slot was created, so outbox_mark_published must not mark
-- those rows as published. It therefore marks only rows above the baseline.
--
-- The caller must already have checked that the slot and the publication exist. This function then takes the outbox's
-- highest position as the baseline. Any row with a higher position commits later, and thus after the slot was created.
--
-- Each call of outbox_mark_published stores in outbox_marks a list of rows that a later call is to mark. This function
-- clears that list.
--
-- If the publication has been dropped since the caller's check, this function records no baseline, and deletes the earlier
-- baseline.
CREATE FUNCTION outbox_start_marks(outbox regclass, slot name, publication name, shards integer) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  -- The publication can be dropped after the caller's check. No earlier baseline may then remain.
  WITH publishing AS (SELECT outbox_home.outbox_publication_entry(outbox, publication, shards) AS entry),
  outdated AS (DELETE FROM outbox_home.outbox_marks USING publishing WHERE outbox_table = outbox AND entry IS NULL)
  INSERT INTO outbox_home.outbox_marks (outbox_table, system_identifier, slot_name, shards, publication_entry, baseline)
  SELECT outbox, server.system_identifier, slot, shards, entry, outbox_home.outbox_highest_position(outbox)
  FROM pg_control_system() AS server, publishing WHERE entry IS NOT NULL
  ON CONFLICT (outbox_table) DO UPDATE SET
    system_identifier = excluded.system_identifier, slot_name = excluded.slot_name, shards = excluded.shards,
    publication_entry = excluded.publication_entry, baseline = excluded.baseline,
    noted_positions = NULL, noted_lsn = NULL
$function$;

COMMENT ON FUNCTION outbox_start_marks(regclass, name, name, integer) IS
  'Part of outbox_mark_published and outbox_resend.';
