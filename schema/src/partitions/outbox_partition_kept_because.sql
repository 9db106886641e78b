-- Returns all reasons why the partition "candidate" of an outbox must not be dropped yet, as one text, or NULL if there is
-- no reason. A partition is kept while a transaction can still add a row to it, while it has a pending row, and while its
-- rows wait for a replay. outbox_drop_partitions and outbox_expired_partitions use this function.
--
-- Another session may drop the partition while this function runs. The regclass of a dropped table is printed as a number,
-- which would cause a syntax error in the query for pending rows. The function therefore looks up the partition's name
-- first, and builds that query from the name.
CREATE FUNCTION outbox_partition_kept_because(outbox regclass, candidate regclass) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  day record;
  open_because text;
  pending bigint;
BEGIN
  SELECT starts, ends, format('%s.%I', relnamespace::regnamespace, relname) AS name INTO day
  FROM outbox_home.outbox_partitions(outbox) JOIN pg_class ON oid = partition
  WHERE partition = candidate;
  IF NOT FOUND THEN
    RETURN format('it is no longer a partition of %s', outbox);
  END IF;

  open_because := outbox_home.outbox_partition_open_because(candidate, day.ends);
  EXECUTE format('SELECT min(position) FROM %s WHERE published_at IS NULL', day.name) INTO pending;
  RETURN nullif(concat_ws('; ',
    open_because,
    'it holds rows that are not known to be published, the first at position ' || pending,
    CASE WHEN outbox_home.outbox_is_replaying_day(outbox, day.starts, day.ends) THEN 'it holds rows that wait for a replay' END), '');
EXCEPTION WHEN undefined_table THEN
  RETURN format('it is no longer a partition of %s', outbox);
END
$function$;

COMMENT ON FUNCTION outbox_partition_kept_because(regclass, regclass) IS 'Part of outbox_drop_partitions.';
