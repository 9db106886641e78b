-- Deletes a batch of the inbox rows that are older than "keep", and returns their number. Housekeeping jobs call it.
-- inbox_prune_until does the work. That function also deletes a dead letter (a row of inbox_parked) if the same message has
-- been applied, for example from a duplicate record.
--
-- inbox_prune checks that the cutoff, now() - keep, is in the past. It would not be enough to check that "keep" itself is
-- positive. PostgreSQL treats the interval '1 month -29 days' as positive, because it compares intervals as if a month had
-- 30 days. Suppose that it is March 15, and that February had 28 days. Subtracting the interval goes back to February 15,
-- and then 29 days forward. The cutoff is March 16, which is in the future.
CREATE FUNCTION inbox_prune(keep interval, batch integer DEFAULT 10000) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  cutoff CONSTANT timestamptz := now() - keep;
BEGIN
  -- Not keep itself: '1 month -29 days' is positive and ends in the future from a February on.
  IF (cutoff <= now()) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('inbox_prune: expected a retention period for applied messages, found %s.', coalesce(keep::text, 'NULL')),
      HINT = 'For example inbox_prune(''30 days''): longer than the broker can redeliver.';
  END IF;
  RETURN (inbox_prune_until(cutoff, '-infinity', batch)).deleted;
END
$function$;

COMMENT ON FUNCTION inbox_prune(interval, integer) IS
  'Deletes up to `batch` messages that were applied more than `keep` ago, oldest first, or truncates one daily partition. Returns their number. Repeat until it returns 0. It also deletes the inbox_parked rows of applied messages, and waits if a redrive has locked one. It does not check Kafka''s retention.';
