-- Records one Kafka record in the inbox, and returns whether the consumer must apply it. It is for consumers without the Java
-- client, and derives the same hashes and the same own ID as that client's class InboxEntry; see the table inbox.
CREATE FUNCTION inbox_first_record(consumer text, event_id uuid, record_key text, event_type text, replay_for text)
RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  low_62_bits CONSTANT bigint := 4611686018427387903;
  key_text CONSTANT text := coalesce(encode(convert_to(record_key, 'UTF8'), 'hex'), 'none');
  of_key CONSTANT bigint := ('x' || right(md5(key_text), 16))::bit(64)::bigint & low_62_bits;
  of_type CONSTANT bigint := ('x' || right(md5(convert_to(event_type, 'UTF8')), 16))::bit(64)::bigint & low_62_bits;
  digest CONSTANT text := md5(
    convert_to('reused ' || event_id, 'UTF8') || decode('00', 'hex') || convert_to(concat_ws(' ', key_text, event_type), 'UTF8'));
  -- A name-based UUID of version 3, which begins with the timestamp of the event ID.
  own_id CONSTANT uuid := left(event_id::text, 13) || '3' || substr(digest, 14, 3)
    || to_hex(8 | (('x' || substr(digest, 17, 1))::bit(4)::integer & 3)) || substr(digest, 18);
BEGIN
  IF replay_for <> consumer THEN
    RETURN false;
  ELSIF inbox_claim(consumer, ARRAY[event_id], ARRAY[own_id], ARRAY[of_key], ARRAY[of_type]) = '{}' THEN
    RETURN true;
  END IF;
  IF EXISTS (
    SELECT FROM inbox_hashes('inbox', consumer, ARRAY[event_id])
    WHERE key_hash >= 0 AND key_hash <> of_key OR type_hash <> of_type)
  THEN
    RETURN inbox_first_time(consumer, own_id);
  END IF;
  RETURN false;
END
$function$;

COMMENT ON FUNCTION inbox_first_record(text, uuid, text, text, text) IS
  'Records that the consumer applies this Kafka record, given its key and its headers eventId, eventType and outboxReplayFor. Returns false for a duplicate, and for a replay for another consumer. Records that share an event ID are duplicates only if they have the same key and type. Call it in the transaction that applies the record.';
