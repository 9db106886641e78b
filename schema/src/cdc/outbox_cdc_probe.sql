-- Writes a probe into an outbox, by inserting a row and deleting it at once. OutboxCdcSource calls this function, and then
-- checks that the insert arrives through the slot. The connector drops the probe instead of publishing it.
--
-- The result "probe" is the ID of the row. If the table accepts no probe, "refusal" gives the reason instead. Both are NULL
-- if no probe was written but a later attempt may succeed, for example because the table was locked.
--
-- 1. The function writes nothing if the slot is not registered for this outbox, or if outbox_slot_check reports a fault of
--    the slot. The one exception is the fault probe_lost, which means that an earlier probe did not arrive. Despite that
--    fault, the function writes a new probe, because the arrival of the new probe would show that the fault has ended.
-- 2. The function returns a refusal if the table or one of its partitions has a rule, or has a trigger for INSERT or
--    DELETE. Such triggers and rules would run for the probe, and could pass it on as an event. The trigger outbox_notify
--    is allowed, because it only wakes a polling relay. In pg_trigger.tgtype, the bit with the value 4 stands for INSERT,
--    and the bit with the value 8 for DELETE.
-- 3. The function inserts the probe with an aggregate ID that belongs to the slot's shard.
--
-- The probe has 0 in the column "position", whereas an ordinary insert takes that value from the outbox's sequence. The
-- connector watches this sequence, and writes a probe when the sequence has advanced although no rows have arrived. If a
-- probe advanced the sequence too, each probe would make the connector write another one.
CREATE FUNCTION outbox_cdc_probe(slot text, outbox regclass, OUT probe uuid, OUT refusal text)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '100ms'
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  served outbox_home.outbox_shards;
BEGIN
  SELECT * INTO served FROM outbox_home.outbox_shards
  WHERE outbox_table = outbox AND slot_name = slot AND relay IN ('cdc', 'switching') AND outbox_home.outbox_is_owned(outbox);
  IF NOT FOUND OR outbox_home.outbox_slot_check(outbox, slot, served.publication_name, served.row_filter) <> 'probe_lost' THEN
    RETURN;
  END IF;
  -- They would run for the probe, and could pass it on. 4 is INSERT, and 8 DELETE.
  SELECT format('it has the trigger or rule %I', name) INTO refusal
  FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS tree (relation),
  LATERAL (
    SELECT tgname FROM pg_trigger
    WHERE tgrelid = relation AND NOT tgisinternal AND tgenabled IN ('O', 'A') AND tgtype & 12 <> 0 AND tgname <> 'outbox_notify'
    UNION ALL SELECT rulename FROM pg_rewrite WHERE ev_class = relation) AS found (name)
  LIMIT 1;
  IF FOUND THEN
    RETURN;
  END IF;

  probe := outbox_home.outbox_uuidv7();
  -- It takes no position, because the connector probes when the sequence has moved.
  EXECUTE format(
    $sql$INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, published_at, position) OVERRIDING SYSTEM VALUE
    SELECT $1, 'outbox-probe', number::text, 'org.outboxconnect.Probe', '{}', now(), 0 FROM generate_series(1, 2000) AS number
    WHERE mod(hashtextextended(number::text, 0) & 9223372036854775807, $2) = $3 LIMIT 1$sql$, outbox)
  USING probe, served.shards, served.shard;
  EXECUTE format('DELETE FROM %s WHERE id = $1', outbox) USING probe;
EXCEPTION
  WHEN lock_not_available OR deadlock_detected OR undefined_table THEN
    probe := NULL;
  WHEN OTHERS THEN
    probe := NULL;
    refusal := format('the insert failed: %s (SQLSTATE %s)', SQLERRM, SQLSTATE);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_probe(text, regclass) IS
  'Private: inserts and deletes a row that OutboxCdcSource drops. Returns its ID, or why the table accepts none, or neither if a later attempt may succeed.';
