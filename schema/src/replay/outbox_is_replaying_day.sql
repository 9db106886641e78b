-- Returns whether a running replay still has to send a row that was created in a given period. A replay is an operator's
-- request to publish retained events again. The period runs from "starts" up to, but not including, "ends".
-- outbox_partition_kept_because calls this function with the period of a daily partition. outbox_drop_partitions keeps the
-- partition if the result is true.
CREATE FUNCTION outbox_is_replaying_day(outbox regclass, starts timestamptz, ends timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox AND created_at >= starts AND created_at < ends)
$function$;

COMMENT ON FUNCTION outbox_is_replaying_day(regclass, timestamp with time zone, timestamp with time zone) IS
  'Private: part of outbox_drop_partitions.';
