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
