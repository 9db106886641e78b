-- Returns a value of the outbox's column "position" that no unpublished row exceeds.
-- The result is the greater of two numbers: the last value of the column's sequence, and the highest position of
-- an unpublished row. The sequence alone is not enough, because rows that were loaded with explicit positions can lie above
-- it.
CREATE FUNCTION outbox_highest_position(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  highest bigint;
BEGIN
  EXECUTE format('SELECT max(position) FROM %s WHERE published_at IS NULL', outbox) INTO highest;
  RETURN greatest(highest, outbox_home.outbox_last_position(outbox));
END
$function$;

COMMENT ON FUNCTION outbox_highest_position(regclass) IS 'Private: a position that no unpublished row exceeds.';
