-- Records in outbox_slots.decodable_with that a slot can be decoded with a publication, if there is evidence for that.
--
-- Up to PostgreSQL 17, decoding fails at any change that was written while the publication did not exist. A slot that is
-- older than its publication can contain such changes. On those versions, outbox_slot_check therefore reports a slot as
-- unusable if the slot may be older than its publication, unless this function has recorded the slot as decodable.
--
-- Either of these facts counts as evidence:
-- - The publication is older than all changes that the slot still has to decode. To find that out, the function compares
--   the publication's xmin with the slot's catalog_xmin.
-- - The caller knows that the slot can be decoded, and passes is_new = true. outbox_slot_made does so for a slot that has
--   just been created, and outbox_queue_backlog does so for a slot that it has just decoded completely. The function
--   ignores is_new if outbox_slots already records another publication or a decoding failure for the slot.
--
-- outbox_cdc_register passes is_new = false, so its call depends on the first kind of evidence alone.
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
