-- Deletes up to "batch" rows that were published more than "keep" ago, and returns their number. Housekeeping jobs call
-- this function. The argument "outbox" can also be an adopted table. That is an application's own table, from which a
-- trigger forwards each new row to an outbox.
--
-- An operator can start a replay, which publishes stored events again. The function does not delete the rows that a running
-- replay has yet to publish.
--
-- The function checks that the cutoff, now() - keep, is not in the future. It would not be enough to check that "keep"
-- itself is positive. PostgreSQL considers '1 month -29 days' positive, because it counts a month as 30 days. But if the
-- month that is subtracted is a February of 28 days, the cutoff is tomorrow.
--
-- The DELETE selects its rows by id, but also repeats the conditions of its subquery. The id alone is not enough: in a
-- partitioned outbox, two partitions can each have a row with the same id, and perhaps only one of those rows has expired.
CREATE FUNCTION outbox_cleanup(
  keep interval, batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox'
) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $function$
DECLARE
  cutoff CONSTANT timestamptz := now() - keep;
  is_adopted CONSTANT boolean := EXISTS (
    SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_forward' AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$');
  deleted integer;
BEGIN
  PERFORM outbox_home.outbox_check_arguments(
    'outbox_cleanup'::text, batch, CASE WHEN is_adopted THEN $name$outbox_home.outbox$name$::regclass ELSE outbox END);
  -- Not keep itself: '1 month -29 days' is positive, but can end in the future.
  IF (cutoff <= now()) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_cleanup: expected a retention period for published rows, found %s.', coalesce(keep::text, 'NULL')),
      HINT = 'For example outbox_cleanup(''7 days'').';
  ELSIF is_adopted THEN
    RETURN outbox_home.outbox_cleanup_adopted(outbox, cutoff, batch);
  END IF;

  PERFORM pg_advisory_xact_lock_shared(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  EXECUTE format(
    'DELETE FROM %1$s WHERE id = ANY (ARRAY(
       SELECT id FROM %1$s AS event
       WHERE published_at < $1 AND published_at <> created_at %2$s
       ORDER BY published_at LIMIT $2
       FOR UPDATE SKIP LOCKED))
     AND published_at < $1 AND published_at <> created_at', -- partitions may have an id twice
    outbox, CASE WHEN outbox_home.outbox_is_replaying(outbox) THEN format(
      'AND NOT %s($3, position)', $name$outbox_home.outbox_is_replaying$name$) END)
  USING cutoff, batch, outbox;
  GET DIAGNOSTICS deleted = ROW_COUNT;
  RETURN deleted;
END
$function$;

COMMENT ON FUNCTION outbox_cleanup(interval, integer, regclass) IS
  'Deletes up to `batch` rows that were published more than `keep` ago, oldest first, and returns their number. It never deletes an unpublished row. The argument `outbox` can also be an adopted table. Repeat while it returns `batch`.';
