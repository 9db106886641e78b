-- Returns a unique index of an adopted table that would make later inserts conflict with rows that have already been
-- forwarded to the outbox, or NULL if there is no such index. outbox_adoption_findings and outbox_adoption_fault report the
-- index to the operator.
--
-- A row is "waiting" if its columns say that it still has to be sent. A table can limit the number of waiting rows with an
-- index such as UNIQUE (aggregate_id) WHERE state = 'pending'. That index relies on a relay that changes the state of each
-- row it has sent. An adoption with tracking = 'list' never changes the rows, and only lists their IDs in
-- outbox_adoption_rows. Forwarded rows then stay waiting, and so stay in the index. In the example, the application's next
-- insert for the same aggregate would violate the index.
--
-- An index is ignored if its key includes the row's ID or creation time, because a new row is expected to differ from the
-- forwarded rows in that column.
CREATE FUNCTION outbox_adoption_waiting_index(adoption outbox_adoptions) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT indexrelid::regclass
  FROM pg_index JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = indexrelid AND refobjid = indrelid
  JOIN pg_attribute AS used ON attrelid = indrelid AND attnum = refobjsubid
  WHERE adoption.tracking = 'list' AND indrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table))
    AND (indisunique OR indisexclusion) AND attname = ANY (adoption.waiting_columns || (adoption.columns ->> 'published_at'))
    AND NOT EXISTS (
      SELECT FROM pg_attribute AS key
      WHERE key.attrelid = indrelid AND key.attnum = ANY (indkey[0:indnkeyatts - 1])
        AND key.attname IN (adoption.columns ->> 'id', adoption.columns ->> 'created_at'))
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_waiting_index(outbox_adoptions) IS
  'Private: a unique index that limits the number of waiting rows, although forwarded rows stay waiting.';
