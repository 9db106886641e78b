-- Returns the lower bound of all UUIDv7 values with the given timestamp: the milliseconds since 1970 in the first 48 bits,
-- followed by zeros. inbox_create_partitions uses it for the bounds of the daily partitions.
CREATE FUNCTION inbox_first_id(moment timestamptz) RETURNS uuid
LANGUAGE sql STABLE STRICT
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
  SELECT rpad(lpad(to_hex(floor(extract(epoch FROM moment) * 1000)::bigint), 12, '0'), 32, '0')::uuid
$function$;

COMMENT ON FUNCTION inbox_first_id(timestamp with time zone) IS 'Returns the smallest UUIDv7 with this timestamp.';
