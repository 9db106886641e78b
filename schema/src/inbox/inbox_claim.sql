-- Inserts a row with hashes for each of the distinct message IDs, and returns the IDs that it has not inserted. It refuses an
-- ID if the inbox has a row under that ID, or under the record's own ID at the same index of own_ids. The caller then
-- compares the hashes of the existing row; see the table inbox. The own ID is NULL for a record that has none.
--
-- inbox_record explains the durable commit, the two inserts, their order, and the missing search_path. Sequential scans are
-- off, because a session could otherwise keep the plan that it has made while the table was small. The plans are
-- generic, because PostgreSQL would plan each call with a short array again.
CREATE FUNCTION inbox_claim(consumer text, message_ids uuid[], own_ids uuid[], key_hashes bigint[], type_hashes bigint[])
RETURNS uuid[]
LANGUAGE plpgsql VOLATILE
SET enable_seqscan = off
SET jit = off
SET plan_cache_mode = force_generic_plan
AS $function$
#variable_conflict use_column
DECLARE
  taken uuid[]; -- the own IDs that have a row
BEGIN
  IF pg_catalog.current_setting('synchronous_commit') = 'off' THEN
    PERFORM pg_catalog.set_config('synchronous_commit', 'on', true);
  END IF;
  IF pg_catalog.current_setting('transaction_isolation') = 'serializable' THEN
    -- A query would conflict with the inserts of all other consumers, so insert the own IDs, and roll that back.
    BEGIN
      WITH inserted AS (
        INSERT INTO inbox (consumer, message_id)
        SELECT inbox_claim.consumer, id FROM pg_catalog.unnest(own_ids) AS id WHERE id IS NOT NULL ORDER BY id
        ON CONFLICT (consumer, message_id) DO NOTHING RETURNING message_id)
      SELECT ARRAY(SELECT pg_catalog.unnest(own_ids) EXCEPT SELECT message_id FROM inserted) INTO taken;
      RAISE SQLSTATE 'OBUND';
    EXCEPTION WHEN SQLSTATE 'OBUND' THEN
      NULL;
    END;
  ELSIF pg_catalog.pg_partition_root('inbox'::regclass) IS NOT NULL THEN
    taken := ARRAY(SELECT message_id FROM inbox_hashes('inbox', inbox_claim.consumer, own_ids));
  ELSE
    -- One new record needs only one statement. A duplicate continues below.
    IF pg_catalog.cardinality(message_ids) = 1 THEN
      INSERT INTO inbox (consumer, message_id, key_hash, type_hash)
      SELECT inbox_claim.consumer, message_ids[1], key_hashes[1], type_hashes[1]
      WHERE NOT EXISTS (SELECT FROM inbox WHERE consumer = inbox_claim.consumer AND message_id = own_ids[1])
      ON CONFLICT (consumer, message_id) DO NOTHING;
      IF FOUND THEN
        RETURN '{}';
      END IF;
    END IF;
    taken := ARRAY(SELECT id FROM pg_catalog.unnest(own_ids) AS wanted (id) WHERE EXISTS (
      SELECT FROM inbox WHERE consumer = inbox_claim.consumer AND message_id = wanted.id OFFSET 0));
  END IF;

  -- This inserts nothing, but fails if the table lacks its key.
  INSERT INTO inbox (consumer, message_id) SELECT NULL, NULL WHERE false ON CONFLICT (consumer, message_id) DO NOTHING;
  -- A record whose own ID is taken inserts that ID. The insert fails, which writes the WAL that makes the commit wait.
  BEGIN
    INSERT INTO inbox (consumer, message_id, key_hash, type_hash)
    SELECT inbox_claim.consumer, CASE WHEN own = ANY (taken) THEN own ELSE id END, of_key, of_type
    FROM unnest(message_ids, own_ids, key_hashes, type_hashes) AS given (id, own, of_key, of_type) ORDER BY 2;
    RETURN '{}';
  EXCEPTION WHEN unique_violation THEN
    WITH inserted AS (
      INSERT INTO inbox (consumer, message_id, key_hash, type_hash)
      SELECT inbox_claim.consumer, CASE WHEN own = ANY (taken) THEN own ELSE id END, of_key, of_type
      FROM unnest(message_ids, own_ids, key_hashes, type_hashes) AS given (id, own, of_key, of_type) ORDER BY 2
      ON CONFLICT (consumer, message_id) DO NOTHING RETURNING message_id)
    SELECT ARRAY(SELECT pg_catalog.unnest(message_ids) EXCEPT SELECT message_id FROM inserted) INTO taken;
    RETURN taken;
  END;
END
$function$;

COMMENT ON FUNCTION inbox_claim(text, uuid[], uuid[], bigint[], bigint[]) IS
  'Private: Records messages with the hashes of their keys and types, and returns the IDs that it has not inserted.';
