-- Registers OutboxCdcSource as the relay of a slot's outboxes, and records changes that were made without the connector's
-- knowledge. The connector calls this function at startup, and again at its periodic checks. "messages" says whether the
-- connector reads logical decoding messages. "carries_bytes" says whether the connector can publish binary payloads and
-- tombstones. If carries_bytes is NULL, the value that an earlier call has recorded stays unchanged.
--
-- The steps below use these terms:
--
-- - A possible gap is a warning in the view outbox_status that some events may never reach Kafka.
-- - A fallback row is an event that stays in the outbox table because the slot cannot deliver it.
-- - A flag is a row of outbox_fallback. It marks an outbox row as a fallback row, and holds an LSN. The relay publishes the
--   fallback row before any change at or after that LSN.
-- - A flag is inherited if it comes from a restored dump or an upgraded cluster. Its LSN then belongs to another WAL, and
--   cannot be compared with this server's LSNs.
-- - A bookmark is a row of outbox_bookmarks. It records how far a repeated scan of a table has got, so that the next scan
--   need not start at the beginning.
--
-- The function takes these steps:
--
-- 1. It assigns the given slot and publication to each outbox that was never given a slot, provided that the given slot can
--    deliver the outbox's rows. An outbox was never given a slot if it has no registered relay, its slot name is still the
--    default "outbox", and no slot of that name exists or is recorded in outbox_slots.
-- 2. It records a possible gap if the server has been promoted, restored or upgraded since the previous call, because each
--    of those can undo commits. It can also record a possible gap if the slot has skipped WAL that the relay never
--    confirmed (see outbox_note_slot_skip). It then stores the connector's publication and the server's identity in
--    outbox_slots.
-- 3. It gives new LSNs to the inherited flags. The fallback rows of those flags are older than everything in this server's
--    WAL, so the flags get the lowest LSNs, in their existing order. Finding the inherited flags takes a scan of
--    outbox_fallback. If that table is large, the function stores a bookmark to show that this server has examined the
--    flags, and later calls skip the scan.
-- 4. For each outbox, it records a possible gap if the publication has been changed or recreated.
-- 5. It records the outbox's kind of relay, and the payloads that the connector supports. It takes a lock before it changes
--    the kind of relay, because a polling relay may be registering at the same time.
-- 6. It records a baseline in outbox_marks, if the outbox has no baseline yet and its slots work. The baseline is a value
--    of the outbox's column "position". Every row with a higher position reaches the slot, whereas the other rows may be
--    older than the slot. outbox_status needs the baseline to count the rows that the slot has missed.
-- 7. It calls outbox_advance_bookmarks, which moves the bookmarks of other repeated scans forward, such as the bookmark of
--    the search for fallback rows.
CREATE FUNCTION outbox_cdc_register(slot text, publication text, messages boolean, carries_bytes boolean DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  cluster CONSTANT text := outbox_home.outbox_cluster();
  this_system CONSTANT bigint := (SELECT system_identifier FROM pg_control_system());
  entry outbox_home.outbox_registry;
  published_by text;
  -- A bookmark shows that this server has examined the flags before.
  may_have_inherited_flags CONSTANT boolean :=
    NOT outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_fallback$name$::regclass)
    OR outbox_home.outbox_bookmark('inherited flags'::text, slot, cluster, false) IS NULL;
BEGIN
  -- An outbox that was never given a slot takes the one that reads it.
  FOR entry IN
    UPDATE outbox_home.outbox_registry SET slot_name = slot, publication_name = publication
    WHERE relay = 'unknown' AND slot_name = 'outbox' AND shards = 1 AND slot <> 'outbox'
      AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots AS known WHERE known.slot_name = 'outbox')
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = 'outbox' AND s.database = current_database())
      AND outbox_home.outbox_is_owned(outbox_table)
      AND outbox_home.outbox_slot_check(outbox_table, slot, publication, NULL::text) IS NULL
    RETURNING *
  LOOP
    PERFORM outbox_home.outbox_regenerate(entry.outbox_table);
  END LOOP;

  IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> cluster) THEN
    PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
  END IF;
  PERFORM outbox_home.outbox_note_slot_skip(slot);
  PERFORM outbox_home.outbox_prove_slot(slot, publication, false);
  INSERT INTO outbox_home.outbox_slots AS known (slot_name, relay_publication, relay_cluster, relay_lsn)
  SELECT slot, publication, cluster, confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot
  ON CONFLICT (slot_name) DO UPDATE
  SET relay_publication = publication, relay_cluster = cluster, relay_lsn = excluded.relay_lsn
  WHERE (known.relay_publication, known.relay_cluster) IS DISTINCT FROM (publication, cluster) OR known.relay_lsn IS NULL;

  -- The rows of a restored dump or an upgraded cluster are older than everything in this WAL. They keep their order.
  IF may_have_inherited_flags THEN
    UPDATE outbox_home.outbox_fallback AS flag SET lsn = '0/0'::pg_lsn + inherited.rank, system_identifier = this_system
    FROM (
      SELECT outbox_table, position, id, dense_rank() OVER (ORDER BY lsn) AS rank FROM outbox_home.outbox_fallback
      WHERE system_identifier <> this_system OR lsn > (SELECT pg_current_wal_insert_lsn())) AS inherited
    WHERE (flag.outbox_table, flag.position, flag.id) = (inherited.outbox_table, inherited.position, inherited.id);
    IF FOUND THEN
      PERFORM outbox_home.outbox_void_flag_bookmarks(outbox_table, 0, 0) FROM outbox_home.outbox_registry;
    END IF;
    IF outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_fallback$name$::regclass) THEN
      PERFORM outbox_home.outbox_set_bookmark('inherited flags'::text, slot, cluster, 0::numeric, true);
    END IF;
  END IF;

  FOR entry IN
    SELECT registered.* FROM outbox_home.outbox_registry AS registered JOIN outbox_home.outbox_shards AS shard USING (outbox_table)
    WHERE shard.slot_name = slot AND outbox_home.outbox_is_owned(outbox_table)
    ORDER BY outbox_table
  LOOP
    published_by := outbox_home.outbox_publication_entry(entry.outbox_table, entry.publication_name::name, entry.shards);
    IF entry.publication_entry <> published_by THEN
      UPDATE outbox_home.outbox_registry
      SET publication_entry = published_by, possible_gap_at = clock_timestamp(),
          possible_gap = format('publication "%s" was changed or recreated, which events written at that moment can miss', publication)
      WHERE outbox_table = entry.outbox_table;
    END IF;
    CONTINUE WHEN NOT outbox_home.outbox_is_published(entry.outbox_table, publication);

    IF entry.relay IN ('unknown', 'polling') OR entry.relay = 'cdc' AND messages <> (entry.messages_until = 'infinity') THEN
      -- The other kind of relay may be registering at the same time.
      PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
      PERFORM outbox_home.outbox_set_relay(
        CASE WHEN (outbox_home.outbox_entry(entry.outbox_table)).relay IN ('unknown', 'cdc') THEN 'cdc' ELSE 'switching' END::text,
        messages, entry.outbox_table);
    END IF;
    PERFORM outbox_home.outbox_note_payloads(entry.outbox_table, slot, carries_bytes);
    UPDATE outbox_home.outbox_registry SET publication_entry = published_by
    WHERE outbox_table = entry.outbox_table AND publication_entry IS NULL;
    -- From here on, outbox_status can count the rows that the slot has missed.
    IF outbox_home.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards) IS NULL
       AND outbox_home.outbox_relay_obstacle(entry.outbox_table, NULL::name, NULL::name, NULL::integer) IS NULL THEN
      PERFORM outbox_home.outbox_start_marks(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards);
    END IF;
  END LOOP;
  PERFORM outbox_home.outbox_advance_bookmarks(slot);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_register(text, text, boolean, boolean) IS
  'Private: registers OutboxCdcSource for the outboxes of its slot, and records what has changed behind its back.';
