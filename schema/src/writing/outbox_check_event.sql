-- Checks the event rules in a function, which is faster than separate constraints. PostgreSQL prepares a constraint
-- again for each statement, but keeps the plans of a function.
--
-- The checks are skipped only while outbox_mark_published marks rows, which it announces with the setting outbox.marking. A
-- value in published_at is not enough to skip them, because CDC also publishes a row that is inserted with that column set.
-- A row is checked again when its published_at is reset to NULL.
--
-- outbox_merge_constraints makes the table call this function, and leaves a placeholder constraint, CHECK (true), for each
-- rule. The table's owner switches a rule off by dropping or replacing its placeholder. A placeholder can also seem to be
-- missing because it has been renamed, or because the transaction's snapshot is from before outbox_merge_constraints ran.
-- In these two cases, the rule still applies. The worker of a logical replication subscription passes 0 as "outbox". Its
-- rows are accepted, because the publishing database has checked them.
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
