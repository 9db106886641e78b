CREATE FUNCTION outbox_record_gap(slot text, reason text, is_slot_loss boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  noted CONSTANT timestamptz := clock_timestamp();
  entry outbox_home.outbox_registry;
  copied_since timestamptz;
BEGIN
  FOR entry IN
    SELECT registered.* FROM outbox_home.outbox_registry AS registered JOIN outbox_home.outbox_shards AS shard USING (outbox_table)
    WHERE shard.slot_name = slot AND shard.relay <> 'polling'
      -- An outbox has a slot name by default, also if it never uses a slot.
      AND (shard.relay <> 'unknown' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = shard.outbox_table)
           OR EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name AND puballtables)
           OR NOT EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name))
    FOR UPDATE OF registered
  LOOP
    SELECT greatest(starts, enabled_at) INTO copied_since
    FROM outbox_home.outbox_copying AS state,
      outbox_home.outbox_copying_starts(state, (SELECT copy_after FROM outbox_home.outbox_copy_times WHERE outbox_table = entry.outbox_table)) AS starts
    WHERE is_slot_loss AND slot_name = slot AND starts IS NOT NULL AND relay_cluster = outbox_home.outbox_cluster()
      -- The migration may have been unable to regenerate the write functions.
      AND EXISTS (
        SELECT FROM pg_class JOIN pg_proc ON pronamespace = relnamespace AND proname = (relname || '_write')::name
        WHERE pg_class.oid = entry.outbox_table AND strpos(prosrc, outbox_home.outbox_template_copy_setting(entry.outbox_table)) > 0)
      -- Whoever may delete rows can write transient events without the functions, and so without copies.
      AND NOT EXISTS (
        SELECT FROM pg_class, aclexplode(relacl) AS granted
        WHERE oid = entry.outbox_table AND privilege_type = 'DELETE' AND grantee <> relowner
          AND pg_get_userbyid(grantee) !~ '^outbox_housekeeper(_|$)');
    CONTINUE WHEN copied_since <= outbox_home.outbox_secured_until(slot);

    UPDATE outbox_home.outbox_registry SET possible_gap = reason, possible_gap_at = noted WHERE outbox_table = entry.outbox_table;
    INSERT INTO outbox_home.outbox_gap_starts (outbox_table, since)
    SELECT entry.outbox_table, min(secured) FROM outbox_home.outbox_shards, outbox_home.outbox_secured_until(slot_name) AS secured
    WHERE outbox_table = entry.outbox_table AND entry.possible_gap IS NULL AND outbox_home.outbox_is_plain_name(entry.publication_name)
    HAVING count(secured) = count(*) AND count(*) > 0
    ON CONFLICT DO NOTHING;
    -- The period includes an earlier gap that has not been cleared.
    UPDATE outbox_home.outbox_gap_starts
    SET noted_at = noted,
        until = greatest(least(copied_since, noted), CASE WHEN noted_at = entry.possible_gap_at THEN until ELSE entry.possible_gap_at END)
    WHERE outbox_table = entry.outbox_table;
  END LOOP;
  UPDATE outbox_home.outbox_copying SET read_from = NULL, copied_lsn = NULL WHERE slot_name = slot AND is_slot_loss;
END
$function$;

COMMENT ON FUNCTION outbox_record_gap(text, text, boolean) IS
  'Private: records a possible gap for the outboxes of a slot. If the slot has lost its events, the gap omits the time with safety copies, and those become due.';
