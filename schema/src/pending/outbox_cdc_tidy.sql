-- Tries again to settle up to max_rows rows of each outbox that are listed in outbox_unsettled, and returns whether another
-- call should follow at once.
CREATE FUNCTION outbox_cdc_tidy(slot text, max_rows integer) RETURNS boolean
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT coalesce(bool_or(outbox_home.outbox_retry_unsettled(served.outbox, max_rows)), false)
  FROM outbox_home.outbox_served_by(slot) AS served
  WHERE EXISTS (SELECT FROM outbox_home.outbox_unsettled WHERE outbox_table = served.outbox)
$function$;

COMMENT ON FUNCTION outbox_cdc_tidy(text, integer) IS 'Private: retries the rows that could not be settled.';

-- Tries again to settle the rows in outbox_unsettled that have had the fewest retries, and returns whether it has settled
-- any. An error for one row fails its whole batch, so each retry halves the batch until that row is alone.
CREATE FUNCTION outbox_retry_unsettled(outbox regclass, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  fewest CONSTANT integer := (SELECT min(retries) FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox);
  positions bigint[];
  ids uuid[];
  has_settled boolean;
BEGIN
  SELECT array_agg(position), array_agg(id) INTO positions, ids
  FROM (
    SELECT * FROM outbox_home.outbox_unsettled
    WHERE outbox_table = outbox AND retries = fewest
    ORDER BY position LIMIT greatest(1, max_rows >> least(fewest, 30))) AS oldest;
  DELETE FROM outbox_home.outbox_unsettled
  WHERE outbox_table = outbox AND position = ANY (positions) AND ((position, id) IN (
    SELECT * FROM unnest(positions, ids)
    EXCEPT SELECT row_position, row_id FROM outbox_home.outbox_try_settling(outbox, positions, ids))) IS TRUE;
  has_settled := FOUND;
  UPDATE outbox_home.outbox_unsettled SET retries = retries + 1 WHERE outbox_table = outbox AND position = ANY (positions);
  RETURN has_settled;
END
$function$;

COMMENT ON FUNCTION outbox_retry_unsettled(regclass, integer) IS 'Private: part of outbox_cdc_tidy.';
