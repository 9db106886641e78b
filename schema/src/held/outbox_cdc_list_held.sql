-- Lists rows of an outbox in outbox_held, unless they are listed. The arrays have one element for each row.
CREATE FUNCTION outbox_cdc_list_held(slot text, outbox regclass, positions bigint[], ids uuid[], hashes bigint[], topics text[], states text[], reasons text[])
RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  INSERT INTO outbox_home.outbox_held_slots AS known (slot_name, added) VALUES (slot, cardinality(ids))
  ON CONFLICT (slot_name) DO UPDATE SET added = known.added + excluded.added, is_served = true;
  INSERT INTO outbox_home.outbox_held (slot_name, outbox_table, committed_at, attempts, row_position, event_id, aggregate_hash, topic, state, reason)
  SELECT slot, outbox, now(), (state = 'parked')::integer, given.*
  FROM unnest(positions, ids, hashes, topics, states, reasons) AS given (position, id, hash, topic, state, reason)
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_list_held(text, regclass, bigint[], uuid[], bigint[], text[], text[], text[]) IS 'Private: lists rows as held.';
