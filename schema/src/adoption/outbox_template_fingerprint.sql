-- Returns the SQL expression that computes the fingerprint of a row of an adopted table (see outbox_adopt). The expression
-- refers to the row by the alias "new". A fingerprint is an array of three hashes. The first covers the aggregate ID and
-- the event type, the second covers the creation time, and the third covers the payload.
--
-- An application may delete a row and reuse its ID for a new event. The fingerprint tells the two events apart, and is used
-- in two ways:
-- - The table outbox_adoption_rows lists the rows that have been forwarded to the outbox. The adopted table's trigger and
--   outbox_list_adopted store each row's fingerprint in that list. outbox_template_unsent compares a row with the stored
--   fingerprint, so that a new event with a reused ID does not count as already forwarded.
-- - outbox_template_mapping can include the fingerprint when it derives an event's UUID from the row's ID, so that the two
--   events get different UUIDs.
CREATE FUNCTION outbox_template_fingerprint(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('ARRAY[hashtextextended(concat(%s, '' '', %s) COLLATE "C", 0), %s, hashtextextended(%s COLLATE "C", 0)]',
    coalesce('new.' || quote_ident(adoption.columns ->> 'aggregate_id'), 'NULL'), coalesce('new.' || quote_ident(adoption.columns ->> 'event_type'), 'NULL'),
    coalesce('hashtextextended(extract(epoch FROM new.' || quote_ident(adoption.columns ->> 'created_at') || ')::text, 0)', 'NULL'), payload)
  FROM (SELECT CASE outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload')
    WHEN 'bytea'::regtype THEN format('encode(new.%I, ''hex'')', adoption.columns ->> 'payload')
    ELSE format('new.%I::text', adoption.columns ->> 'payload') END) AS source (payload)
$function$;

COMMENT ON FUNCTION outbox_template_fingerprint(outbox_adoptions) IS
  'Private: the value of outbox_adoption_rows.fingerprint.';
