-- Fails if an outbox's retained events cannot be replayed (published again) now. The error contains the reason that the
-- function outbox_replay_obstacle returns. outbox_replay_start and outbox_replay_step call this check.
CREATE FUNCTION outbox_replay_check(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  obstacle CONSTANT text := outbox_home.outbox_replay_obstacle(outbox);
BEGIN
  IF obstacle IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('Cannot replay events of %s, because %s.', outbox, obstacle),
      HINT = 'Repair the relay first. The view outbox_status shows the problem.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_replay_check(regclass) IS 'Private: raises outbox_replay_obstacle as an error.';
