-- Records a batch of messages in one call. Needs V1 only.

-- Repeats are rare, and ON CONFLICT makes each row pay for them: it searches the index once more, takes a
-- lock and writes a second WAL record. So a plain insert comes first. Little is lost when that fails: repeats
-- are older than the rest, and ids of version 7 sort by age.
--
-- Both insert in the order of the ids, or two batches that overlap could wait for each other.
--
-- No search_path of its own: it finds the inbox that an INSERT of its caller finds, and has no more rights.
CREATE FUNCTION inbox_record(consumer text, message_ids uuid[]) RETURNS SETOF uuid
LANGUAGE plpgsql VOLATILE
AS $function$
BEGIN
  PERFORM message_id FROM inbox WHERE false; -- a role that can't read fails now, and not at the first repeat
  INSERT INTO inbox (consumer, message_id)
  SELECT inbox_record.consumer, id FROM pg_catalog.unnest(message_ids) AS id ORDER BY id;
EXCEPTION
  WHEN unique_violation THEN
    RETURN QUERY
      WITH inserted AS (
        INSERT INTO inbox (consumer, message_id)
        SELECT inbox_record.consumer, id FROM pg_catalog.unnest(message_ids) AS id ORDER BY id
        ON CONFLICT DO NOTHING RETURNING message_id)
      SELECT pg_catalog.unnest(message_ids) EXCEPT SELECT message_id FROM inserted;
END
$function$;

COMMENT ON FUNCTION inbox_record(text, uuid[]) IS
  'Records that the consumer applies these messages, and returns the ids that were recorded before: skip those. Call it in the transaction of the effects.';

GRANT EXECUTE ON FUNCTION inbox_record(text, uuid[]) TO PUBLIC; -- whatever the default privileges are
