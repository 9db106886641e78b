-- Marks outbox rows as fallback rows. For each of them, it inserts a row into outbox_fallback, which is called a flag. The
-- write functions call this function when the slot cannot deliver their events, and outbox_replay_unmarked calls it for
-- rows that are to be published again. The three arrays are parallel, and describe the outbox rows. If "is_retained" is
-- true, the connector marks the rows as published after their delivery instead of deleting them.
--
-- Each flag holds the LSN at which the WAL ended when the flag was written. The connector searches for flags from a stored
-- LSN, the bookmark, which outbox_advance_flag_bookmark moves forward. If the bookmark moved beyond the LSN of a flag that
-- is not yet committed, the connector would miss that flag. This function therefore locks outbox_fallback before it reads
-- the end of the WAL. When outbox_advance_flag_bookmark sees the lock, it knows that a flag may be uncommitted, and does
-- not move the bookmark beyond that flag.
CREATE FUNCTION outbox_flag_fallback(
  outbox regclass, positions bigint[], ids uuid[], aggregate_ids text[], is_retained boolean
) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  after_insert pg_lsn;
BEGIN
  LOCK TABLE outbox_home.outbox_fallback IN ROW EXCLUSIVE MODE; -- before the LSN, as outbox_advance_flag_bookmark explains
  after_insert := outbox_home.outbox_wal_end();
  INSERT INTO outbox_home.outbox_fallback (outbox_table, lsn, position, id, shard_hash, system_identifier, retained)
  SELECT outbox, after_insert, event.position, event.id, hashtextextended(event.aggregate_id, 0) & 9223372036854775807,
         server.system_identifier, is_retained
  FROM unnest(positions, ids, aggregate_ids) AS event (position, id, aggregate_id), pg_control_system() AS server
  ON CONFLICT (outbox_table, position, id) DO UPDATE SET lsn = excluded.lsn, retained = excluded.retained;
END
$function$;

COMMENT ON FUNCTION outbox_flag_fallback(regclass, bigint[], uuid[], text[], boolean) IS
  'Private: flags rows that were just inserted as fallback rows.';
