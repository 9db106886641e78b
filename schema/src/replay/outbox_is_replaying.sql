-- Returns whether an outbox has a running replay. A replay takes events that are still in the outbox table, and publishes
-- them again. If "row_position" is given, the function instead returns whether the replay has yet to send the row with this
-- value in the column "position". outbox_cleanup calls the function, so that it does not delete rows that a replay still
-- needs.
CREATE FUNCTION outbox_is_replaying(outbox regclass, row_position bigint DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF row_position IS NULL THEN
    RETURN EXISTS (SELECT FROM outbox_home.outbox_replays WHERE outbox_table = outbox AND state = 'running');
  END IF;
  RETURN EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox AND position = row_position);
END
$function$;

COMMENT ON FUNCTION outbox_is_replaying(regclass, bigint) IS
  'Private: whether an outbox, or one of its rows, waits for a replay.';
