-- Generates a UUIDv7. The write functions call it for an event that has no ID. The UUID consists of the Unix time in
-- milliseconds, 12 bits for the fraction of a millisecond, and random bits (RFC 9562, method 3). This function does not use
-- the built-in uuidv7() of PostgreSQL 18, so that a dump can be restored on any server version.
CREATE FUNCTION outbox_uuidv7() RETURNS uuid
LANGUAGE sql VOLATILE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT encode(
           overlay(uuid_send(gen_random_uuid())
                   PLACING int8send(micros / 1000 << 16 | 28672 | micros % 1000 * 4096 / 1000)
                   FROM 1 FOR 8),
           'hex')::uuid
  FROM (SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint AS micros) AS now
$function$;

COMMENT ON FUNCTION outbox_uuidv7() IS 'Returns a new event ID: a UUIDv7 with microsecond resolution.';
