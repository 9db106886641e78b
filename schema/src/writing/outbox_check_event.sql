-- Checks a row of an outbox against the eight standard rules for events, such as the limit on the payload's size. It
-- returns true, or raises the error that the separate check constraint of the violated rule would raise. One function is
-- faster than eight constraints, because PostgreSQL prepares a constraint again for each statement, but keeps the plans of
-- a function.
--
-- The table's constraint merged_event_rules calls this function, and passes the row's tableoid as "outbox".
-- outbox_merge_constraints adds that constraint, in a step called the merge. The merge also turns the constraint of each
-- rule into a placeholder, CHECK (true), with the same name.
--
-- 1. The function skips the checks for a mark, which is the update with which housekeeping or a polling relay sets
--    published_at. The time in published_at alone does not prove a mark, because CDC also publishes a row that is inserted
--    with that column set. So the setting outbox.marking must be on as well, and the role must have the privilege to update
--    the column. A row is checked again when it is unmarked, which means that its published_at is reset to NULL.
-- 2. The function evaluates all eight rules. If the row violates a rule, the function looks up whether that rule still
--    applies. The table's owner ends a rule by dropping or replacing its placeholder. However, a missing placeholder does
--    not prove that in two cases. The placeholder may have been renamed, or the transaction's snapshot may be from before
--    the merge. In these two cases, the rule still applies.
-- 3. The function raises the error, unless "outbox" is 0. The worker of a logical replication subscription passes 0 instead
--    of a table. Its rows are accepted, because the publishing database has checked them.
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
  -- CDC sends every inserted row, so the time alone does not prove a mark. A row is checked again when it is unmarked.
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
