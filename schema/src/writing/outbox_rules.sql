-- Lists the check constraints of an outbox as they would read if they had not been merged. outbox_merge_constraints calls
-- this function, and so does the code that generates the write functions.
--
-- An outbox starts with eight standard constraints. To make writes cheaper, outbox_merge_constraints merges them into the
-- constraint merged_event_rules, and leaves a placeholder, CHECK (true), under each of the eight names. This function omits
-- merged_event_rules, and returns the original condition for each placeholder. is_standard is true if the constraint is one
-- of the eight, and the user has not changed it.
--
-- The returned conditions become part of the generated write functions. PostgreSQL prints a date, time or interval in a
-- condition according to the session's settings. This function uses fixed values for those settings, so that sessions in
-- different regions generate the same write functions.
CREATE FUNCTION outbox_rules(outbox regclass) RETURNS TABLE (name name, condition text, is_standard boolean)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'postgres'
AS $function$
  SELECT conname, CASE WHEN conkey IS NULL THEN coalesce(standard.condition, own) ELSE own END,
         standard.condition IS NOT NULL AND regexp_replace(own, '[[:space:]]+', ' ', 'g') IN (standard.condition, 'true')
  FROM pg_constraint CROSS JOIN pg_get_expr(conbin, conrelid) AS own LEFT JOIN (VALUES
    ('outbox_aggregate_id_not_blank', $sql$((aggregate_id COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_aggregate_type_topic_characters', $sql$((aggregate_type COLLATE "C") !~ '[^a-zA-Z0-9._-]|^\.{0,2}$'::text)$sql$),
    ('outbox_aggregate_type_topic_length', $sql$(length(aggregate_type) <= 242)$sql$),
    ('outbox_event_type_not_blank', $sql$((event_type COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_headers_not_reserved', $sql$(NOT jsonb_path_exists(headers, '$.keyvalue()."key"?(@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")'::jsonpath, silent => true))$sql$),
    ('outbox_headers_object', $sql$(jsonb_typeof(headers) = 'object'::text)$sql$),
    ('outbox_key_and_headers_size', $sql$(((octet_length(aggregate_id) + octet_length(event_type)) + octet_length((headers)::text)) <= 65536)$sql$),
    ('outbox_payload_size', $sql$(octet_length((payload)::text) <= CASE WHEN (headers ? '__connect.outbox.payload'::text) THEN 1200002 ELSE 900000 END)$sql$)
  ) AS standard (name, condition) ON standard.name = conname
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules'
$function$;

COMMENT ON FUNCTION outbox_rules(regclass) IS
  'Private: the check constraints of an outbox, as they would read if they were not merged.';
