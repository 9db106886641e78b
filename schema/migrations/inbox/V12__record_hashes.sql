-- Lets the inbox tell records apart that share an event ID, by hashes of their keys and event types.
--
-- Run it in one transaction, in the schema of V1. It rewrites no table, but consumers wait while it takes its locks.

DO $block$
DECLARE
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
BEGIN
  IF callers_timeout = '0' THEN
    SET LOCAL lock_timeout = '3s'; -- consumers queue behind these statements while they wait for their locks
  END IF;
  ALTER TABLE inbox ADD COLUMN key_hash bigint, ADD COLUMN type_hash bigint;
  ALTER TABLE inbox_parked ADD COLUMN own_id uuid, ADD COLUMN record_key_hash bigint, ADD COLUMN record_type_hash bigint;
  PERFORM pg_catalog.set_config('lock_timeout', callers_timeout, true);
END
$block$;

COMMENT ON COLUMN inbox.key_hash IS 'A hash of the record key. NULL matches every key.';
COMMENT ON COLUMN inbox.type_hash IS 'A hash of the event type. NULL matches every type.';
COMMENT ON COLUMN inbox_parked.own_id IS 'The ID that the record gets in the inbox if another record has its message_id.';
COMMENT ON COLUMN inbox_parked.record_key_hash IS 'The key_hash that the record gets in the inbox.';
COMMENT ON COLUMN inbox_parked.record_type_hash IS 'The type_hash that the record gets in the inbox.';

-- scripts/migration writes the lines from here to the next such comment.
DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  IF inbox_home.inbox_installed_version() <> 11 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 11 of the inbox.',
      HINT = 'SELECT inbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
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
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Calls inbox_claim for the inbox of this function's schema, as inbox_record_local calls inbox_record.
CREATE FUNCTION inbox_claim_local(consumer text, message_ids uuid[], own_ids uuid[], key_hashes bigint[], type_hashes bigint[])
RETURNS uuid[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  RETURN inbox_claim(consumer, message_ids, own_ids, key_hashes, type_hashes);
END
$function$;

COMMENT ON FUNCTION inbox_claim_local(text, uuid[], uuid[], bigint[], bigint[]) IS
  'Private: Like inbox_claim, but always uses the inbox in the schema of this function.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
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
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the hashes of a consumer's rows with these IDs. Each call is planned with the range of its IDs. A cached plan would
-- lock the old partitions, which pruning must truncate, or could be one that was made while the table was small.
CREATE FUNCTION inbox_hashes(inbox regclass, consumer text, message_ids uuid[])
RETURNS TABLE (message_id uuid, key_hash bigint, type_hash bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
SET plan_cache_mode = force_custom_plan
AS $function$
BEGIN
  RETURN QUERY EXECUTE format($query$
    SELECT found.* FROM unnest($2) AS wanted, LATERAL (
      SELECT message_id, key_hash, type_hash FROM %s
      WHERE consumer = $1 AND message_id = wanted AND message_id BETWEEN $3 AND $4 OFFSET 0) AS found $query$, inbox)
  USING consumer, message_ids,
    (SELECT id FROM unnest(message_ids) AS id ORDER BY id LIMIT 1),
    (SELECT id FROM unnest(message_ids) AS id ORDER BY id DESC NULLS LAST LIMIT 1);
END
$function$;

COMMENT ON FUNCTION inbox_hashes(regclass, text, uuid[]) IS 'Private: Returns the hashes of the inbox rows with these IDs.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the tables and routines that the inbox migrations have created, for the code that manages their privileges.
-- scripts/migration generates the list. The list is kept in a function instead of a table, because tests truncate tables,
-- and a dump can omit the rows of a table.
--
-- In the list, the signature is the argument types of a routine, or the columns of a table or view. The result columns
-- "relation" and "routine" refer to the installed object with that name and signature. Both are NULL if there is no such
-- object.
CREATE OR REPLACE FUNCTION inbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('table', 'inbox', 'consumer, message_id, received_at, key_hash, type_hash'),
    ('table', 'inbox_attempt', 'consumer, topic, partition, record_offset, attempts, error, last_at'),
    ('function', 'inbox_claim', 'text, uuid[], uuid[], bigint[], bigint[]'),
    ('function', 'inbox_claim_local', 'text, uuid[], uuid[], bigint[], bigint[]'),
    ('function', 'inbox_create_partitioned', 'integer'),
    ('function', 'inbox_create_partitions', 'integer, date'),
    ('function', 'inbox_delete_rows', 'regclass, timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_drop_partition', 'regclass'),
    ('procedure', 'inbox_drop_partitions', 'integer'),
    ('function', 'inbox_empty_partition', 'timestamp with time zone'),
    ('function', 'inbox_first_id', 'timestamp with time zone'),
    ('function', 'inbox_first_record', 'text, uuid, text, text, text'),
    ('function', 'inbox_first_time', 'text, uuid'),
    ('function', 'inbox_hashes', 'regclass, text, uuid[]'),
    ('function', 'inbox_id_time', 'uuid'),
    ('function', 'inbox_installed_objects', ''),
    ('function', 'inbox_installed_version', ''),
    ('table', 'inbox_parked', 'consumer, topic, partition, record_offset, message_key, message_id, reason, error, attempts, parked_at, key_hash, retry, own_id, record_key_hash, record_type_hash'),
    ('function', 'inbox_partitions', ''),
    ('table', 'inbox_progress', 'consumer, topic, partition, finished_to, started_to, run, started_at'),
    ('function', 'inbox_prune', 'interval, integer'),
    ('function', 'inbox_prune_until', 'timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_record', 'text, uuid[]'),
    ('function', 'inbox_record_local', 'text, uuid[]'),
    ('function', 'inbox_unpark_applied', 'timestamp with time zone')
  ), home AS (SELECT to_regnamespace($name$inbox_home$name$) AS schema)
  SELECT kind, name::name, CASE WHEN kind IN ('function', 'procedure') THEN signature END,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')
       AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = oid) @> string_to_array(signature, ', ')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND kind IN ('function', 'procedure')
       AND replace(replace(oidvectortypes(proargtypes), schema || '.', ''), '"', '') = signature)
  FROM listed, home
$function$;

COMMENT ON FUNCTION inbox_installed_objects() IS
  'Lists the tables and routines of the inbox, with the argument types of each routine. relation and routine are NULL if the object is missing.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the number of the last inbox migration that was applied to this schema. scripts/migration sets the number in the
-- body. A role that lacks the privilege to call this function reads the number from the function's source text in pg_proc.
-- The SELECT line must therefore keep its form, including the comment at its end.
--
-- The second comment in the body makes it possible to install the inbox again after an incomplete uninstall:
-- 1. The uninstall command of release 0.6.0 and earlier does not know this function, and leaves it behind.
-- 2. A later installation runs migration V8, which creates this function. V8 therefore has to drop the leftover first.
-- 3. V8 recognizes the leftover by searching its source for the SELECT line with the number 8.
-- 4. If the leftover comes from a migration after V8, its SELECT line has a higher number. The second comment quotes the
--    line with the number 8, so that V8 recognizes such a leftover too.
CREATE OR REPLACE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 12 -- of Outbox Connect
  -- V8 removes a leftover of this function only if it has the text "SELECT 8 -- of Outbox Connect".
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes the dead letters (rows of inbox_parked) of the messages that were applied before "until". inbox_prune_until calls
-- it before it prunes the IDs of those messages.
--
-- A message can have a dead letter although it has been applied. Suppose that Kafka has two records of the same message.
-- The consumer dead-letters one record, and applies the other. The dead letter remains, even after both records have
-- expired from their topic. As long as the inbox holds the message's ID, a redrive skips the dead letter as a duplicate.
-- Once the ID is pruned, a redrive would apply the message a second time. The dead letter therefore has to be deleted
-- before the ID. A dead letter stays if the row of its ID may be that of a record with another key or event type.
--
-- The DELETE locks all partitions of the inbox, so it is skipped if there are no dead letters.
CREATE OR REPLACE FUNCTION inbox_unpark_applied(until timestamptz) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM inbox_parked) THEN -- or all partitions of the inbox would be locked for nothing
    DELETE FROM inbox_parked AS parked
    WHERE until > (
        SELECT received_at FROM inbox
        WHERE inbox.consumer = parked.consumer AND inbox.message_id = parked.message_id
          AND (inbox.key_hash IS NULL
            OR inbox.key_hash = parked.record_key_hash AND (inbox.type_hash = parked.record_type_hash) IS NOT FALSE))
      OR until > (SELECT received_at FROM inbox WHERE inbox.consumer = parked.consumer AND inbox.message_id = parked.own_id);
  END IF;
END
$function$;

COMMENT ON FUNCTION inbox_unpark_applied(timestamp with time zone) IS 'Part of inbox_prune.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if one of our new routines would make calls of a user's routine with the same name ambiguous. PostgreSQL lets you
-- create two routines that differ only in optional arguments, but then rejects a call that matches both.
--
-- scripts/migration copies this block into the installation scripts and into each migration that adds objects. It fills in
-- new_names with the names of those objects, and replaces the placeholder "part" with "outbox" or "inbox".
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{inbox_claim, inbox_claim_local, inbox_first_record, inbox_hashes}';
  ambiguous text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT string_agg(other.oid::regprocedure::text, ', ' ORDER BY other.proname) INTO ambiguous
  FROM inbox_home.inbox_installed_objects() AS object
  JOIN pg_proc AS ours ON ours.oid = object.routine
  JOIN pg_proc AS other ON (other.pronamespace, other.proname) = (ours.pronamespace, ours.proname) AND other.oid <> ours.oid,
  greatest(ours.pronargs - ours.pronargdefaults, other.pronargs - other.pronargdefaults) AS required
  WHERE object.name = ANY (new_names) AND required <= least(ours.pronargs, other.pronargs)
    AND ours.proargtypes[0 : required - 1] = other.proargtypes[0 : required - 1];
  IF ambiguous IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Calls of your %s would become ambiguous, because the inbox has a routine with the same name.', ambiguous),
      HINT = 'Rename yours, or choose another schema for a new installation, such as outbox_connect.';
  END IF;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Sets the owner and the privileges of new inbox objects. scripts/migration copies this block into the installation script
-- and into each migration that adds objects, and fills in new_names with the names of those objects.
--
-- 1. The block gives each new object the same owner as the table "inbox", and sets the object's privileges:
--    - PUBLIC may execute the routines in the array for_everyone. Every routine of the inbox runs with its caller's
--      privileges, so this grant gives no role access to data that the role could not access anyway.
--    - The objects in the array keeps_default_privileges keep the privileges with which they were created.
--    - On all other objects, PUBLIC loses its privileges.
-- 2. The block grants SELECT on each new table to the roles that have been granted SELECT on the table inbox_parked. Those
--    roles may be making backups, and pg_dump fails if it cannot read a table.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{inbox_claim, inbox_claim_local, inbox_first_record, inbox_hashes}';
  for_everyone CONSTANT name[] := '{
    inbox_record, inbox_record_local, inbox_claim, inbox_claim_local, inbox_hashes, inbox_first_time, inbox_first_record,
    inbox_installed_version, inbox_installed_objects}';
  keeps_default_privileges CONSTANT name[] := '{
    inbox, inbox_progress, inbox_attempt, inbox_parked, inbox_first_id, inbox_id_time, inbox_partitions,
    inbox_prune_until, inbox_delete_rows, inbox_empty_partition, inbox_unpark_applied}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT relowner INTO STRICT owner FROM pg_class WHERE oid = $name$inbox_home.inbox$name$::regclass;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM inbox_home.inbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = ANY (for_everyone) THEN
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSIF object.name <> ALL (keeps_default_privileges) THEN
      EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object.identity);
    END IF;
    EXECUTE format('ALTER %s OWNER TO %s', object.identity, owner);
  END LOOP;

  -- Backups must keep working.
  FOR object IN
    SELECT DISTINCT added.relation, grantee::regrole FROM inbox_home.inbox_installed_objects() AS added, pg_class, aclexplode(relacl)
    WHERE added.name = ANY (new_names) AND added.kind = 'table'
      AND oid = $name$inbox_home.inbox_parked$name$::regclass AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
      AND 'inbox_parked' <> ALL (new_names)
  LOOP
    EXECUTE format('GRANT SELECT ON %s TO %s', object.relation, object.grantee);
  END LOOP;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'inbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.
