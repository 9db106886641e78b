-- Returns the timestamp of a UUIDv7, whose first 48 bits are the milliseconds since 1970. inbox_partitions uses it to
-- convert the bounds of a partition to times.
CREATE FUNCTION inbox_id_time(id uuid) RETURNS timestamptz
LANGUAGE sql STABLE STRICT
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
  SELECT to_timestamp(('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint / 1000.0)
$function$;

COMMENT ON FUNCTION inbox_id_time(uuid) IS 'Returns the timestamp of a UUIDv7.';
