-- Returns the number of an outbox's events in outbox_held whose column "state" has one of the given values, such as
-- "parked". That table holds undelivered events that have been taken out of the slot. Above 10,000 events, the function
-- estimates the number instead of counting further. The view outbox_status uses this function to count the parked events.
CREATE FUNCTION outbox_count_held(outbox regclass, states text[]) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  counted CONSTANT bigint := (
    SELECT count(*) FROM (
      SELECT FROM unnest(states) AS kind, outbox_home.outbox_first_held(outbox, kind) AS start, LATERAL (
        SELECT FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = kind AND committed_at >= start OFFSET 0) AS held
      LIMIT 10001) AS found);
BEGIN
  IF counted <= 10000 THEN
    RETURN counted;
  END IF;
  RETURN greatest(counted, outbox_home.outbox_estimate($name$outbox_home.outbox_held$name$::regclass, outbox, format('state = ANY (%L)', states)));
END
$function$;

COMMENT ON FUNCTION outbox_count_held(regclass, text[]) IS
  'Private: the held events in these states. A number above 10,000 is an estimate.';
