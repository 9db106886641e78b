-- Returns the number of an outbox's events in outbox_held whose column "state" has one of the given values, such as
-- "parked". The view outbox_status uses this function to count the parked events.
--
-- Above 10,000 events, the function estimates the number from a sample of evenly spaced pages. It does not use the
-- planner's statistics, because they lag behind a growing backlog, and describe the whole table instead of one outbox.
CREATE FUNCTION outbox_count_held(outbox regclass, states text[]) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  counted CONSTANT bigint := (
    SELECT count(*) FROM (
      SELECT FROM unnest(states) AS kind, outbox_home.outbox_first_held(outbox) AS start, LATERAL (
        SELECT FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = kind AND committed_at >= start OFFSET 0) AS held
      LIMIT 10001) AS found);
  pages CONSTANT bigint := pg_relation_size($name$outbox_home.outbox_held$name$) / current_setting('block_size')::integer;
  step CONSTANT bigint := pages / 200 + 1;
BEGIN
  IF counted <= 10000 THEN
    RETURN counted;
  END IF;
  RETURN greatest(counted, step * (
    SELECT sum(matches) FROM generate_series(step / 2, pages, step) AS page, LATERAL (
      SELECT count(*) FILTER (WHERE outbox_table = outbox AND state = ANY (states)) FROM outbox_home.outbox_held
      WHERE ctid > concat('(', page, ',0)')::tid AND ctid < concat('(', page + 1, ',0)')::tid) AS on_page (matches)));
END
$function$;

COMMENT ON FUNCTION outbox_count_held(regclass, text[]) IS
  'Private: the held events in these states. A number above 10,000 is an estimate.';
