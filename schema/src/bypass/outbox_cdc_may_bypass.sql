-- Returns whether the tables can take the place of a slot that is still readable. The waiting rows must have the order of
-- commits, and outbox_removed must list every row that does not stay.
CREATE FUNCTION outbox_cdc_may_bypass(slot text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    IF outbox_home.outbox_check_doubt(slot, outbox)
       OR (outbox_home.outbox_order_problem(outbox)).code <> 'order_move_failed'
       OR EXISTS (SELECT FROM outbox_home.outbox_shards JOIN outbox_home.outbox_slots USING (slot_name) WHERE outbox_table = outbox AND NOT knows_moves)
       OR NOT outbox_home.outbox_lists_removed(slot, outbox)
    THEN
      RETURN false;
    END IF;
  END LOOP;
  RETURN true;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_may_bypass(text) IS 'Private: whether the tables of a slot have all its events, in the order of commits.';

-- Returns whether rows wait for a slot that were written while the table's order may have been wrong. Whenever the basis of
-- the order has changed, all rows so far are in doubt, until none of them waits any more. The relay calls this function with
-- each heartbeat, so a doubt has normally ended long before the answer is needed.
--
-- During a bypass, each call notes in trusted_until how far the rows have the right order. A doubt makes that position the
-- baseline, so that the slot supplies the later rows. It repeats those of them that the table has already supplied.
CREATE FUNCTION outbox_check_doubt(slot text, outbox regclass) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  checked_at CONSTANT timestamptz := clock_timestamp();
  last_position CONSTANT bigint := outbox_home.outbox_last_position(outbox);
  basis CONSTANT text := outbox_home.outbox_order_basis(outbox);
  stored outbox_home.outbox_baselines;
  is_in_doubt boolean;
BEGIN
  UPDATE outbox_home.outbox_baselines SET baseline = trusted_until, trusted_until = NULL
  WHERE slot_name = slot AND outbox_table = outbox AND trusted_until IS NOT NULL AND (order_basis <> basis OR last_position < trusted_until);
  UPDATE outbox_home.outbox_baselines SET trusted_until = last_position, taken_at = checked_at, taken_by = pg_current_xact_id()
  WHERE slot_name = slot AND outbox_table = outbox AND trusted_until < last_position;
  UPDATE outbox_home.outbox_baselines SET order_basis = basis, doubted_until = outbox_home.outbox_highest_position(outbox)
  WHERE slot_name = slot AND outbox_table = outbox AND order_basis IS DISTINCT FROM basis;
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox AND doubted_until IS NOT NULL;
  IF NOT FOUND THEN
    RETURN false;
  END IF;
  EXECUTE format(
    'SELECT (SELECT position FROM %s AS event WHERE published_at IS NULL AND position > $1 AND position <= $2 AND %s AND %s ORDER BY position LIMIT 1) IS NOT NULL',
    outbox, outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox))
  INTO is_in_doubt USING stored.baseline, stored.doubted_until;
  UPDATE outbox_home.outbox_baselines SET doubted_until = NULL WHERE slot_name = slot AND outbox_table = outbox AND NOT is_in_doubt;
  RETURN is_in_doubt;
END
$function$;

COMMENT ON FUNCTION outbox_check_doubt(text, regclass) IS 'Private: whether waiting rows may lack the order of commits.';

-- Returns a value that changes when an outbox's sequence is altered, one of its triggers is turned off or on, a move fails,
-- or a connector that knows moves takes the place of one that does not.
CREATE FUNCTION outbox_order_basis(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ',
    pg_relation_filenode(pg_get_serial_sequence(outbox::text, 'position')::regclass),
    (SELECT string_agg(xmin::text, ' ' ORDER BY tgname) FROM pg_trigger
     WHERE tgrelid = outbox AND (tgname = 'outbox_order' OR starts_with(tgname, 'outbox_removed_by_'))),
    (SELECT extract(epoch FROM max(failed_at)) FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox),
    EXISTS (SELECT FROM outbox_home.outbox_shards JOIN outbox_home.outbox_slots USING (slot_name) WHERE outbox_table = outbox AND NOT knows_moves))
$function$;

COMMENT ON FUNCTION outbox_order_basis(regclass) IS 'Private: part of outbox_check_doubt.';
