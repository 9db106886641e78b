-- Sends each inserted event to OutboxRecorder as JSON. A notification holds less than 8000 bytes, so the event is split.
-- PostgreSQL merges equal notifications of a transaction, so each part begins with a random ID of the insert and its offset.
CREATE FUNCTION %1$s() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  channel CONSTANT text := concat('outbox_test_', coalesce(pg_partition_root(TG_RELID)::oid, TG_RELID));
  event CONSTANT text := json_build_object(
    'id', NEW.id, 'aggregate_type', NEW.aggregate_type, 'aggregate_id', NEW.aggregate_id,
    'event_type', NEW.event_type, 'headers', NEW.headers, 'payload', NEW.payload);
  size CONSTANT integer := length(event);
  insert_id CONSTANT uuid := gen_random_uuid();
  mark CONSTANT timestamptz := to_jsonb(NEW) ->> 'published_at';
BEGIN
  -- Without a slot, the one-table writer inserts a transient row a second time, with this mark.
  IF mark >= '3000-01-01 00:00:00+00' AND mark < '4000-01-01 00:00:00+00' THEN
    RETURN NULL;
  END IF;
  FOR start IN 1..size BY 1900 LOOP
    PERFORM pg_notify(channel, concat(
      insert_id, '/', start, CASE WHEN start + 1900 > size THEN ' last ' ELSE ' more ' END, substr(event, start, 1900)));
  END LOOP;
  RETURN NULL;
END
$function$;

CREATE TRIGGER outbox_test_notify AFTER INSERT ON %2$s FOR EACH ROW EXECUTE FUNCTION %1$s();
