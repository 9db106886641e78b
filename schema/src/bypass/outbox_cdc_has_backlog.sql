-- Returns whether so many rows wait for a slot that reading them from the table is worth a switch. It examines only the
-- newest positions, and those only if an older one of them is pending, so a call without a backlog is cheap.
CREATE FUNCTION outbox_cdc_has_backlog(slot text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  min_rows CONSTANT integer := 20000;
  served record;
  has_backlog boolean;
BEGIN
  FOR served IN SELECT * FROM outbox_home.outbox_served_by(slot) LOOP
    EXECUTE format(
      $query$SELECT CASE WHEN (
         SELECT position FROM %1$s WHERE published_at IS NULL AND position > $1 - 4 * $2 AND position <= $1 - $2 ORDER BY position DESC LIMIT 1) IS NOT NULL
       THEN (SELECT count(*) >= $2 / $3 FROM (
         SELECT FROM %1$s AS event WHERE published_at IS NULL AND position > greatest($1 - 4 * $2, $4) AND %2$s AND %3$s LIMIT $2) AS waiting) END$query$,
      served.outbox, coalesce(served.row_filter, 'true'), outbox_home.outbox_waiting_condition(served.outbox))
    INTO has_backlog USING outbox_home.outbox_last_position(served.outbox), min_rows, (outbox_home.outbox_entry(served.outbox)).shards,
      (outbox_home.outbox_stored_held_until(slot, served.outbox)).stored;
    IF has_backlog THEN
      RETURN true;
    END IF;
  END LOOP;
  RETURN false;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_has_backlog(text) IS 'Private: whether the CDC relay should read its tables because of a backlog.';
