-- Records in outbox_slots.decodable_with that a slot can be decoded with a publication, if there is evidence for that. Up
-- to PostgreSQL 17, decoding fails at any change that was written while the publication did not exist. On those versions,
-- outbox_slot_check therefore distrusts a slot that may be older than its publication, unless this function has recorded
-- the evidence.
--
-- Either of these facts counts as evidence:
-- - The publication is older than all changes that the slot still has to decode. The function compares the publication's
--   xmin with the slot's catalog_xmin to find that out. outbox_cdc_register relies on this comparison.
-- - The caller passes is_new, and outbox_slots records neither another publication nor a decoding failure for the slot.
--   outbox_slot_made passes is_new for a slot that has just been created, and outbox_queue_backlog passes it for a slot
--   that it has just decoded completely.
CREATE FUNCTION outbox_prove_slot(slot text, publication text, is_new boolean) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_slots (slot_name, decodable_with)
  SELECT slot, p.oid
  FROM pg_publication AS p
  JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database()
  LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot
  WHERE p.pubname = publication AND known.decodable_with IS DISTINCT FROM p.oid
    AND (is_new AND known.decodable_with IS NULL AND known.undecodable_at IS NULL OR age(p.xmin) > age(s.catalog_xmin))
  ON CONFLICT (slot_name) DO UPDATE SET decodable_with = excluded.decodable_with
$function$;

COMMENT ON FUNCTION outbox_prove_slot(text, text, boolean) IS
  'Private: records that a slot is decodable if it is new, or if its publication is older than all its changes.';
