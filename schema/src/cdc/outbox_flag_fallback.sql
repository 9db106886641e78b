-- Marks outbox rows as fallback rows, by inserting a flag for each into outbox_fallback. It locks that table before it
-- reads the LSN, because outbox_advance_flag_bookmark relies on the lock to detect flags that are not committed yet.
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
