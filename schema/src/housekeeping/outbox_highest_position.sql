-- Takes the greater of the sequence's last value and the highest unpublished position. Rows that were loaded with their
-- own positions can lie above the sequence.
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
