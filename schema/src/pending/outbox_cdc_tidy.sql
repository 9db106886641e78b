-- Settles up to max_rows rows of each outbox that were delivered earlier, and returns whether another call should follow at
-- once. These are the rows in outbox_unsettled, and the history that outbox_baselines describes.
CREATE FUNCTION outbox_cdc_tidy(slot text, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
  has_more boolean := false;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    IF EXISTS (SELECT FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox) THEN
      has_more := outbox_home.outbox_retry_unsettled(outbox, max_rows) OR has_more;
    END IF;
    has_more := outbox_home.outbox_settle_history(slot, outbox, max_rows) OR has_more;
  END LOOP;
  RETURN has_more;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_tidy(text, integer) IS
  'Private: retries the rows that could not be settled, and marks the rows that were delivered before the first baseline.';

-- Tries again to settle the rows in outbox_unsettled that have had the fewest retries, and returns whether it has settled
-- any. An error for one row fails its whole batch, so each retry halves the batch until that row is alone. A transaction
-- holds the lock on its own ID until it is visible, so the function leaves the rows of such a transaction.
CREATE FUNCTION outbox_retry_unsettled(outbox regclass, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  running CONSTANT bigint[] := ARRAY(SELECT transactionid::text::bigint FROM pg_locks WHERE locktype = 'transactionid');
  fewest CONSTANT integer := (
    SELECT min(retries) FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox AND (transaction_id = ANY (running)) IS NOT TRUE);
  positions bigint[];
  ids uuid[];
  has_settled boolean;
BEGIN
  SELECT array_agg(position), array_agg(id) INTO positions, ids
  FROM (
    SELECT * FROM outbox_home.outbox_unsettled
    WHERE outbox_table = outbox AND retries = fewest AND (transaction_id = ANY (running)) IS NOT TRUE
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

-- Takes the next step in marking the rows that the slot delivered before the relay began to settle rows, and returns
-- whether more of them can be marked at once. The comment of the table outbox_baselines describes the steps.
CREATE FUNCTION outbox_settle_history(slot text, outbox regclass, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  state outbox_home.outbox_baselines;
  positions bigint[];
  ids uuid[];
  reached bigint;
BEGIN
  SELECT * INTO state FROM outbox_home.outbox_baselines
  WHERE slot_name = slot AND outbox_table = outbox AND history_until IS NOT NULL FOR UPDATE;
  IF NOT FOUND THEN
    RETURN false;
  ELSIF state.history_lsn IS NULL THEN
    IF NOT EXISTS (SELECT FROM outbox_home.outbox_open_writers(outbox) WHERE is_prepared OR writer = ANY (state.history_writers)) THEN
      UPDATE outbox_home.outbox_baselines SET history_lsn = pg_current_wal_insert_lsn() WHERE slot_name = slot AND outbox_table = outbox;
    END IF;
    RETURN false;
  ELSIF state.confirmed_lsn < state.history_lsn
        OR state.publication_entry IS DISTINCT FROM (
          SELECT outbox_home.outbox_publication_entry(served.outbox, served.publication::name, 1)
          FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_settle_history.outbox)
  THEN
    RETURN false;
  END IF;
  SELECT page.positions, page.ids, page.scanned_until INTO positions, ids, reached
  FROM outbox_home.outbox_cdc_pending(slot, outbox, state.history_after, state.history_until, '{}'::bigint[], max_rows) AS page;
  PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  UPDATE outbox_home.outbox_baselines SET history_after = reached, history_until = nullif(history_until, reached)
  WHERE slot_name = slot AND outbox_table = outbox;
  RETURN reached < state.history_until;
END
$function$;

COMMENT ON FUNCTION outbox_settle_history(text, regclass, integer) IS 'Private: part of outbox_cdc_tidy.';
