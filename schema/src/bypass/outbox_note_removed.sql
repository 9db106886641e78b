-- Lists a row in outbox_removed, or all pending rows before a TRUNCATE. The triggers of outbox_create_removal_triggers call
-- it. Nothing is listed for an outbox without a slot, or while a polling relay also marks its rows. Nor does a
-- subscription list anything, because it may also receive the publisher's entries.
--
-- From time to time, the function deletes the entries that no slot can deliver any more. It does so itself, because the slot
-- may have another reader than our connector. Above READ COMMITTED, that could fail the caller's transaction.
CREATE FUNCTION outbox_note_removed() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass);
  removed record;
BEGIN
  IF NOT EXISTS (
    SELECT FROM outbox_home.outbox_registry AS entry
    WHERE outbox_table = outbox AND relay IN ('cdc', 'unknown')
      AND EXISTS (SELECT FROM pg_get_replication_slots() AS s WHERE starts_with(s.slot_name, entry.slot_name)
                  AND datoid = (SELECT oid FROM pg_database WHERE datname = current_database())))
     OR current_setting('session_replication_role') = 'replica' AND EXISTS (SELECT FROM pg_stat_subscription WHERE pid = pg_backend_pid())
  THEN
    RETURN NULL;
  ELSIF TG_OP = 'TRUNCATE' THEN
    EXECUTE format(
      'INSERT INTO %s SELECT $1, coalesce(first_position, position), id, $2 FROM %s WHERE published_at IS NULL ON CONFLICT DO NOTHING',
      $name$outbox_home.outbox_removed$name$, outbox)
    USING outbox, outbox_home.outbox_wal_end();
    -- An older snapshot hides the rows that have committed since, and TRUNCATE removes them too.
    INSERT INTO outbox_home.outbox_removed
    SELECT outbox, -9223372036854775808, gen_random_uuid(), outbox_home.outbox_wal_end(), outbox_home.outbox_last_position(outbox)
    WHERE current_setting('transaction_isolation') IN ('repeatable read', 'serializable');
    RETURN NULL;
  ELSIF TG_OP = 'INSERT' THEN
    removed := NEW;
  ELSE
    removed := OLD;
  END IF;
  INSERT INTO outbox_home.outbox_removed
  VALUES (outbox, coalesce(removed.first_position, removed.position), removed.id, outbox_home.outbox_wal_end()) ON CONFLICT DO NOTHING;
  IF random() < 0.001 AND current_setting('transaction_isolation') = 'read committed' THEN
    DELETE FROM outbox_home.outbox_removed WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM outbox_home.outbox_removed
      WHERE ctid = ANY (ARRAY(SELECT ctid FROM outbox_home.outbox_removed WHERE outbox_table = outbox ORDER BY position LIMIT 4000))
        AND lsn < ALL (
          SELECT restart_lsn FROM outbox_home.outbox_shards AS shard JOIN pg_replication_slots AS s ON s.slot_name = shard.slot_name
          WHERE outbox_table = outbox AND restart_lsn IS NOT NULL)
      FOR UPDATE SKIP LOCKED));
  END IF;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_note_removed() IS 'Private: lists the rows that somebody else removes before the CDC relay has settled them.';

-- Creates the triggers that call outbox_note_removed, unless they exist, and makes them fire in every session. The relays
-- turn the setting outbox.marking on while they settle rows. The function locks the table as outbox_create_replay_trigger does.
CREATE FUNCTION outbox_create_removal_triggers(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  is_pending CONSTANT text := $sql$OLD.published_at IS NULL AND current_setting('outbox.marking', true) IS DISTINCT FROM 'on'$sql$;
  lacking record;
BEGIN
  FOR lacking IN
    SELECT wanted.*, tgenabled FROM (VALUES
      ('outbox_removed_by_delete', 'AFTER DELETE', format('ROW WHEN (%s)', is_pending)),
      ('outbox_removed_by_insert', 'AFTER INSERT', 'ROW WHEN (NEW.published_at IS NOT NULL)'),
      ('outbox_removed_by_truncate', 'BEFORE TRUNCATE', 'STATEMENT'),
      ('outbox_removed_by_update', 'AFTER UPDATE OF published_at', format('ROW WHEN (%s AND NEW.published_at IS NOT NULL)', is_pending))
    ) AS wanted (name, event, scope)
    LEFT JOIN pg_trigger ON tgrelid = outbox AND tgname = name WHERE tgenabled IS DISTINCT FROM 'A' ORDER BY name
  LOOP
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    IF lacking.tgenabled IS NULL THEN
      EXECUTE format('CREATE TRIGGER %I %s ON %s FOR EACH %s EXECUTE FUNCTION %s()',
        lacking.name, lacking.event, outbox, lacking.scope, $name$outbox_home.outbox_note_removed$name$);
    END IF;
    EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER %I', outbox, lacking.name);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_removal_triggers(regclass) IS 'Private: part of outbox_regenerate.';

-- Returns whether outbox_removed lists every removed row whose change is still in a slot. The triggers must have been on since
-- before the slot's oldest transaction, whose ID is at least its catalog_xmin. An ID that is old enough to wrap around can
-- only make the answer false. A partition's triggers may be newer if they were created with it.
CREATE FUNCTION outbox_lists_removed(slot text, outbox regclass) RETURNS boolean
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT (outbox_home.outbox_entry(outbox)).relay = 'cdc' AND count(*) FILTER (WHERE tgrelid = outbox) = 4
     AND bool_and(tgenabled = 'A' AND (age(pg_trigger.xmin) > age(s.catalog_xmin) OR pg_trigger.xmin = pg_inherits.xmin) IS TRUE)
  FROM pg_trigger LEFT JOIN pg_inherits ON inhrelid = tgrelid, pg_replication_slots AS s
  WHERE s.slot_name = slot AND starts_with(tgname, 'outbox_removed_by_')
    AND tgrelid IN (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox))
$function$;

COMMENT ON FUNCTION outbox_lists_removed(text, regclass) IS 'Private: whether outbox_removed is complete for a slot.';
