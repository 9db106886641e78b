-- Marks outbox rows as fallback rows, by inserting a "flag" for each of them. A fallback row is an event that the connector
-- reads from the outbox table instead of the slot. A flag is a row of the table outbox_fallback.
--
-- The write functions call this function when the slot cannot deliver their events, and outbox_replay_unmarked calls it for
-- rows that are to be published again. Each of the three arrays has one element for each outbox row. If "is_retained" is
-- true, the connector marks the outbox rows as published after their delivery instead of deleting them.
--
-- Each flag holds an LSN, which is the end of the WAL at the time when the flag was written. The connector's search for
-- flags starts at a stored LSN, which is called the "bookmark". outbox_advance_flag_bookmark moves the bookmark forward. If
-- the bookmark moved beyond the LSN of a flag that is not yet committed, the connector would miss that flag.
--
-- To prevent that, this function locks outbox_fallback before it reads the end of the WAL. While the lock is held,
-- outbox_advance_flag_bookmark assumes that there is an uncommitted flag. It then keeps the bookmark at or below an LSN
-- that it read before the lock was taken. The new flag's LSN cannot be lower than that LSN, so the connector finds the
-- flag.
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
