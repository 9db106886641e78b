-- Returns the table <outbox>_parked, in which the polling relay tracks an outbox's parked events, or NULL if there is no
-- such table. outboxctl and the functions that report or resolve parked events call it.
--
-- The function accepts a table only if it has the expected columns and belongs to the outbox's owner. The owner matters in
-- a schema where other roles may create tables, because one of those roles could have created a table with that name.
CREATE FUNCTION outbox_parked_table(outbox regclass) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  SELECT parked.oid::regclass
  FROM pg_catalog.pg_class AS owned
  JOIN pg_catalog.pg_class AS parked
    ON parked.relnamespace = owned.relnamespace AND parked.relowner = owned.relowner AND parked.relkind = 'r'
       AND parked.relname::text = owned.relname::text || '_parked'::text
  JOIN pg_catalog.pg_attribute AS attribute
    ON attribute.attrelid = parked.oid AND NOT attribute.attisdropped
       AND attribute.attname = ANY ('{event_id, aggregate_type, aggregate_id, reason, attempts, first_at, last_at, state}'::name[])
  WHERE owned.oid OPERATOR(pg_catalog.=) outbox
  GROUP BY parked.oid HAVING pg_catalog.count(*) = 8
$function$;

COMMENT ON FUNCTION outbox_parked_table(regclass) IS
  'Returns the table of parked events of an outbox, or NULL if it has none.';
