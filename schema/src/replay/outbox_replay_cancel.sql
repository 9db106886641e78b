-- Cancels an outbox's running replay, which publishes retained events again (see outbox_replay_start). It removes the
-- unsent events from the replay's queue and returns their number, or returns 0 if no replay is running. Operators call it,
-- directly or with "outboxctl replay --cancel".
CREATE FUNCTION outbox_replay_cancel(outbox regclass DEFAULT 'outbox') RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  unsent bigint := 0;
BEGIN
  UPDATE outbox_home.outbox_replays SET state = 'cancelled', ended_at = clock_timestamp() WHERE outbox_table = outbox AND state = 'running';
  IF FOUND THEN
    DELETE FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox;
    GET DIAGNOSTICS unsent = ROW_COUNT;
  END IF;
  RETURN unsent;
END
$function$;

COMMENT ON FUNCTION outbox_replay_cancel(regclass) IS
  'Ends the running replay of an outbox, and returns the number of events that it had not sent.';
