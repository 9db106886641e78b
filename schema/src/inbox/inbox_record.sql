-- Records message IDs in the inbox for one consumer, and returns those that were already recorded, which are the
-- duplicates. The Java client and the function inbox_first_time call it in the transaction that applies the messages.
--
-- 1. It turns synchronous_commit on for this transaction if the setting is off. The caller commits a Kafka offset after
--    this transaction. If a crash of PostgreSQL then undid the transaction, Kafka would not redeliver the messages, and
--    their effects would be lost.
-- 2. It checks that the table has the unique key (consumer, message_id), and that the caller has the privilege to read the
--    key's columns. The check is an insert of no rows with ON CONFLICT, which fails if either is missing. Step 4 needs
--    both, but runs only for a batch with duplicates. Without the check, the problem would stay hidden until then.
-- 3. It tries a plain insert of all IDs. If that succeeds, there are no duplicates.
-- 4. If the plain insert violates a unique key, it inserts the IDs again with ON CONFLICT, and returns those that were not
--    inserted. ON CONFLICT names only the key (consumer, message_id), so a conflict on any other index raises an error.
--
-- The plain insert comes first because duplicates are rare, and ON CONFLICT makes every row more expensive: it searches the
-- index once more, takes a lock and writes a second WAL record. Both inserts are ordered by ID, because two batches that
-- overlap could deadlock if they inserted in different orders. The migration V5__record.sql gives the same reasons.
--
-- The order by ID has a second benefit. Version 7 UUIDs sort by age, and duplicates are older than the other messages. The
-- plain insert therefore reaches the duplicates first, and has done little work when it fails.
--
-- The function has no search_path of its own, so the name "inbox" refers to the same table as in the caller's own
-- statements. That is safe because the function runs with the caller's privileges: a caller gains no further access by
-- choosing a search_path.
CREATE FUNCTION inbox_record(consumer text, message_ids uuid[]) RETURNS SETOF uuid
LANGUAGE plpgsql VOLATILE
AS $function$
#variable_conflict use_column
BEGIN
  -- The caller commits a Kafka offset after this transaction.
  IF pg_catalog.current_setting('synchronous_commit') = 'off' THEN
    PERFORM pg_catalog.set_config('synchronous_commit', 'on', true);
  END IF;
  BEGIN
    -- Inserts nothing, but needs the key and the privilege to read it.
    INSERT INTO inbox (consumer, message_id) SELECT NULL, NULL WHERE false ON CONFLICT (consumer, message_id) DO NOTHING;
    -- V5 explains why a plain insert comes first, and why both are ordered.
    INSERT INTO inbox (consumer, message_id)
    SELECT inbox_record.consumer, id FROM pg_catalog.unnest(message_ids) AS id ORDER BY id;
  EXCEPTION
    WHEN invalid_column_reference THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_column_reference',
        MESSAGE = 'Table inbox cannot detect duplicates, because it has no unique key on (consumer, message_id).',
        HINT = 'Give it PRIMARY KEY (consumer, message_id), and drop any other key on message_id.';
    WHEN unique_violation THEN
      -- A conflict on any other index is an error, not a duplicate.
      RETURN QUERY
        WITH inserted AS (
          INSERT INTO inbox (consumer, message_id)
          SELECT inbox_record.consumer, id FROM pg_catalog.unnest(message_ids) AS id ORDER BY id
          ON CONFLICT (consumer, message_id) DO NOTHING RETURNING message_id)
        SELECT pg_catalog.unnest(message_ids) EXCEPT SELECT message_id FROM inserted;
  END;
END
$function$;

COMMENT ON FUNCTION inbox_record(text, uuid[]) IS
  'Records that the consumer applies these messages, and returns the IDs that were already recorded: skip those. Call it in the transaction that applies the others.';
