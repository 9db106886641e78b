-- Creates the trigger that replays a row whose published_at is set to NULL, unless the trigger exists. It is an AFTER
-- trigger with a condition, so that marking a row as published neither locks the row again nor calls a function. The
-- function first takes a lock that blocks no writer, and that makes PostgreSQL cancel an autovacuum of the table. Writers
-- do queue behind the lock request of CREATE TRIGGER, so that request times out after 200 ms.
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

-- Adds an outbox row to the table outbox_unmarked when its published_at is set to NULL. The rows are not replayed at once,
-- because an UPDATE visits rows in any order. Another trigger sends them at commit, in the order of their positions.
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
