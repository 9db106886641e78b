-- Records that a slot has been created, and which rows of each outbox precede the slot. The script admin/3_slot.sql calls
-- this function right after creating a slot, and so must an administrator who creates a slot by hand.
--
-- Housekeeping sets published_at in a retained row once the slot has advanced past that row. That would be wrong for a row
-- that was written before the slot was created, because the slot never delivers such a row. For each outbox, this function
-- therefore stores in outbox_marks which rows precede the slot. This information is called the outbox's "marks". Marks are
-- valid only for the server, slot, publication and number of shards for which they were recorded. The function returns the
-- number of outboxes for which it has recorded marks.
--
-- "slot" and "publication" are the names without the shard's suffix, and "shards" is the number of shards. Pass true as
-- "only_without_marks" to call the function for a slot that is not new. The function then records marks only for the
-- outboxes that have no valid marks, such as an outbox that was added to the publication later.
--
-- The function takes these steps:
-- 1. It records that the slot can be decoded with the publication, if that is certain (see outbox_prove_slot).
-- 2. It calls outbox_end_retirement (see below), so that writers use the new slot if an earlier one was taken out of use.
--    That call updates outbox_registry, and must come before any change to outbox_marks. A connector also locks
--    outbox_registry before outbox_marks, so the opposite order could deadlock.
-- 3. It restores the remaining safety copies, which are copies of events that writers store in case the slot is lost. The
--    recovery of a lost slot has already restored the committed copies. But a transaction that was open while the slot was
--    missing may have committed more copies since then.
-- 4. If the slot is a replacement for one that the connector OutboxCdcSource has read under the same name, the function
--    records the LSN at which the new slot begins. When the connector starts, that LSN shows whether the slot has been
--    recreated or advanced in the meantime.
-- 5. It records the marks of each outbox in the publication. It skips an outbox whose number of shards is being changed.
--    That outbox already has marks for the old set of shards. The slots of the old set are still being read, so those marks
--    must stay. outbox_change_shards takes over those marks when it switches the outbox to the new set.
CREATE FUNCTION outbox_slot_made(slot name DEFAULT 'outbox', publication name DEFAULT 'outbox', only_without_marks boolean DEFAULT false, shards integer DEFAULT 1) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
  obstacle text;
  outboxes integer := 0;
BEGIN
  PERFORM outbox_home.outbox_prove_slot(
    outbox_home.outbox_shard_name(slot::text, shards, shard), outbox_home.outbox_shard_name(publication::text, shards, shard),
    NOT only_without_marks)
  FROM generate_series(0, shards - 1) AS shard;
  -- Before outbox_marks, which is the order in which a connector locks them.
  PERFORM outbox_home.outbox_end_retirement(slot::text, shards);
  -- The copies of transactions that were open while the slot was missing.
  PERFORM outbox_home.outbox_restore_copies(made, NULL::integer)
  FROM generate_series(0, shards - 1) AS shard, outbox_home.outbox_shard_name(slot::text, shards, shard) AS made WHERE outbox_home.outbox_has_copies(made);
  -- Records where a replacement begins, so that its connector notices if it is recreated or advanced in the meantime.
  UPDATE outbox_home.outbox_slots AS known SET relay_lsn = s.confirmed_flush_lsn
  FROM generate_series(0, shards - 1) AS shard JOIN pg_replication_slots AS s ON s.slot_name = outbox_home.outbox_shard_name(slot::text, shards, shard)
  WHERE known.slot_name = s.slot_name AND known.relay_lsn IS NULL AND outbox_home.outbox_awaits_connector(known.slot_name);

  FOR outbox IN
    SELECT class.oid
    FROM pg_publication_tables AS published
    JOIN pg_namespace AS home ON home.nspname = published.schemaname
    JOIN pg_class AS class ON class.relnamespace = home.oid AND class.relname = published.tablename
    WHERE published.pubname = outbox_home.outbox_shard_name(publication::text, shards, 0)
      AND outbox_home.outbox_is_outbox(class.oid::regclass) AND pg_has_role(class.relowner, 'USAGE')
  LOOP
    CONTINUE WHEN only_without_marks AND outbox_home.outbox_baseline(outbox, slot, publication, shards) IS NOT NULL;
    -- Another set of shards is still being read. outbox_change_shards takes over its marks.
    CONTINUE WHEN EXISTS (
      SELECT FROM outbox_home.outbox_marks AS mark
      WHERE mark.outbox_table = outbox AND mark.slot_name = slot AND mark.shards <> outbox_slot_made.shards);
    obstacle := outbox_home.outbox_relay_obstacle(outbox, slot, publication, shards);
    CONTINUE WHEN only_without_marks AND obstacle IS NOT NULL;
    IF obstacle IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('outbox_slot_made: expected a slot that a relay can read, but %s.', obstacle),
        HINT = 'Run admin/3_slot.sql, which creates the slot and then calls this function.';
    END IF;
    PERFORM outbox_home.outbox_start_marks(outbox, slot, publication, shards);
    outboxes := outboxes + 1;
  END LOOP;
  RETURN outboxes;
END
$function$;

COMMENT ON FUNCTION outbox_slot_made(name, name, boolean, integer) IS
  'Records which rows precede a new slot, so that they are not marked as published when it advances. If you create a slot without admin/3_slot.sql, call it right afterwards. For an existing slot, only_without_marks starts marking for outboxes that have joined it. Returns the number of outboxes.';

-- Lets writers rely on a slot again after it was retired. The script recovery/retire_slot.sql retires a slot: it sets
-- outbox_registry.retired_after, so that writers leave every event in the outbox table, and it drops the slot.
-- outbox_slot_made calls this function once a new slot exists. For each outbox whose slots work, the function clears
-- retired_after and regenerates the write functions.
--
-- If no outbox of the slot has retired_after set, the function returns before it takes the advisory lock. Taking the lock
-- needlessly could deadlock with a connector that is registering several outboxes.
CREATE FUNCTION outbox_end_retirement(slot text, shard_count integer) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
BEGIN
  -- Taking the lock needlessly could deadlock with a connector that is registering several outboxes.
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_registry WHERE retired_after IS NOT NULL AND slot_name = slot) THEN
    RETURN;
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  FOR outbox IN
    UPDATE outbox_home.outbox_registry SET retired_after = NULL, publication_entry = NULL
    WHERE retired_after IS NOT NULL AND slot_name = slot AND shards = shard_count
      AND outbox_home.outbox_relay_obstacle(outbox_table, NULL::name, NULL::name, NULL::integer) IS NULL
    RETURNING outbox_table
  LOOP
    PERFORM outbox_home.outbox_regenerate(outbox);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_end_retirement(text, integer) IS
  'Private: lets writers rely on a slot again after recovery/retire_slot.sql.';
