-- Checks a row of an outbox against the eight standard rules for events, such as the limit on the payload's size. It
-- returns true, or raises the error that the separate check constraint of the violated rule would raise. One function is
-- faster than eight constraints, because PostgreSQL prepares a constraint again for each statement, but keeps the plans of
-- a function.
--
-- An outbox starts with one check constraint for each rule. outbox_merge_constraints then merges these constraints: it adds
-- the constraint merged_event_rules, which calls this function and passes the row's tableoid as "outbox". The merge also
-- turns each of the eight constraints into a placeholder, CHECK (true), with the same name. The table's owner can still
-- switch a rule off, by dropping or replacing its placeholder.
--
-- The function takes these steps:
-- 1. It skips the checks if an update only "marks" the row as published. To mark a row, the relays
--    turn on the setting outbox.marking, and set published_at to a time after the start of their transaction. The function
--    requires both of these signs, and also that the role has the privilege to update published_at. The time alone would
--    prove nothing: a writer could insert a row with such a time, and a second slot would send it unchecked. An update that
--    resets published_at to NULL is checked as usual.
-- 2. It evaluates all eight rules. If the row violates a rule, the function looks for the rule's placeholder. A missing
--    placeholder normally means that the owner has switched the rule off, so the function ignores the violation. In two
--    cases, however, the rule applies even though its placeholder is not found. In the first case, the table has a
--    placeholder that has been renamed, and that may belong to this rule. In the second case, the transaction's snapshot is
--    from before the merge, and so shows no placeholders at all.
-- 3. It raises the error for the violated rule, unless "outbox" is 0. The row's tableoid is 0 when the worker of a logical
--    replication subscription writes the row. Such a row is accepted, because the publishing database has checked it.
CREATE FUNCTION outbox_check_event(
  outbox oid, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb, published_at timestamptz)
RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  results boolean[];
  broken name;
  relation text[];
BEGIN
  -- A second slot sends every inserted row, so the time alone does not prove a mark. A row is checked again when it is unmarked.
  IF published_at > now() THEN
    IF current_setting('outbox.marking', true) = 'on' AND has_column_privilege(outbox, 'published_at', 'UPDATE') THEN
      RETURN true;
    END IF;
  END IF;

  results := ARRAY[
    aggregate_id COLLATE "C" ~ '[^[:space:]]',
    aggregate_type COLLATE "C" !~ $regex$[^a-zA-Z0-9._-]|^\.{0,2}$$regex$,
    length(aggregate_type) <= 242,
    event_type COLLATE "C" ~ '[^[:space:]]',
    NOT headers @? '$.keyvalue().key ? (@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")',
    jsonb_typeof(headers) = 'object',
    octet_length(aggregate_id) + octet_length(event_type) + octet_length(headers::text) <= 65536,
    octet_length(payload::text) <= CASE WHEN headers ? '__connect.outbox.payload' THEN 1200002 ELSE 900000 END];

  IF false = ANY (results) THEN
    -- A rule ends when the owner drops or replaces its constraint. Nothing proves that once one was renamed,
    -- or in a snapshot from before the merge.
    SELECT min(name) INTO broken
    FROM CAST('{outbox_aggregate_id_not_blank, outbox_aggregate_type_topic_characters,
      outbox_aggregate_type_topic_length, outbox_event_type_not_blank, outbox_headers_not_reserved, outbox_headers_object,
      outbox_key_and_headers_size, outbox_payload_size}' AS name[]) AS names, unnest(results, names) AS rule (is_met, name)
    WHERE NOT is_met AND (
      EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND contype = 'c' AND conkey IS NULL AND (conname = name OR conname <> ALL (names)))
      OR NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND conname = 'merged_event_rules'));
    -- A subscription's worker gives no table, and its publisher has checked the row.
    IF broken IS NOT NULL AND outbox <> 0 THEN
      relation := (pg_identify_object_as_address('pg_class'::regclass, outbox, 0)).object_names;
      RAISE check_violation USING SCHEMA = relation[1], TABLE = relation[2], CONSTRAINT = broken,
        MESSAGE = format('new row for relation "%s" violates check constraint "%s"', relation[2], broken);
    END IF;
  END IF;
  RETURN true;
END
$function$;

COMMENT ON FUNCTION outbox_check_event(oid, text, text, text, jsonb, jsonb, timestamp with time zone) IS
  'Private: checks each rule whose constraint on the table is CHECK (true).';
