-- Creates the trigger outbox_replay on an outbox table, unless the trigger exists. When an UPDATE sets a row's published_at
-- back to NULL, that trigger causes the row to be replayed, which means published again. This function runs whenever
-- outbox_regenerate generates the outbox's write functions.
--
-- Most updates of published_at mark a row as published, and the trigger must not slow those updates down. Its WHEN
-- condition therefore keeps them from calling the trigger's function. For the same reason, it is an AFTER trigger: a BEFORE
-- trigger would make PostgreSQL lock the row an extra time.
--
-- outbox_create_replay_trigger takes two locks on the table:
-- 1. It first requests a SHARE UPDATE EXCLUSIVE lock. That request makes PostgreSQL cancel an autovacuum of the table, and
--    it blocks no writer while it waits.
-- 2. CREATE TRIGGER then requests a stronger lock. Writers do queue behind that second request, so it times out after 200
--    ms.
CREATE FUNCTION outbox_create_replay_trigger(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_replay') THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    EXECUTE format(
      'CREATE TRIGGER outbox_replay AFTER UPDATE OF published_at ON %s FOR EACH ROW
       WHEN (NEW.published_at IS NULL AND OLD.published_at IS NOT NULL) EXECUTE FUNCTION %s()',
      outbox, $name$outbox_home.outbox_note_unmarked$name$);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_replay_trigger(regclass) IS 'Private: part of outbox_regenerate.';

-- Notes that an outbox row has to be replayed, by listing the row in the table outbox_unmarked. A row is "unmarked" when an
-- UPDATE sets its published_at back to NULL. The trigger outbox_replay calls this function for each such row.
--
-- The function does not replay the row at once, because an UPDATE visits rows in any order. At commit, the trigger function
-- outbox_replay_unmarked sends all listed rows in the order of the column "position".
--
-- The function fails if the relay cannot publish the row's event, for example because the payload is binary and the relay
-- supports only text. It lists nothing for an outbox with a polling relay, because that relay finds unpublished rows by
-- itself.
CREATE FUNCTION outbox_note_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF NEW.headers ? '__connect.outbox.payload' THEN
    PERFORM outbox_home.outbox_replay_check_payloads(coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass), ARRAY[NEW.id]);
  END IF;
  INSERT INTO outbox_home.outbox_unmarked
  SELECT outbox_table, NEW.position, NEW.id, NEW.created_at FROM outbox_home.outbox_registry
  WHERE outbox_table = coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass) AND relay <> 'polling'
  ON CONFLICT DO NOTHING;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_note_unmarked() IS 'Private: collects the rows whose published_at is set to NULL.';
