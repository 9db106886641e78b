-- Returns whether a running replay, which publishes retained events again, has yet to send a row that was created from
-- "starts" up to, but not including, "ends". outbox_drop_partitions uses this check for the period of each daily partition,
-- and keeps a partition that has such a row.
CREATE FUNCTION outbox_is_replaying_day(outbox regclass, starts timestamptz, ends timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox AND created_at >= starts AND created_at < ends)
$function$;

COMMENT ON FUNCTION outbox_is_replaying_day(regclass, timestamp with time zone, timestamp with time zone) IS
  'Private: part of outbox_drop_partitions.';
