CREATE FUNCTION outbox_cdc_fallback(slot text, publication text, max_rows integer)
RETURNS TABLE (schema_name name, table_name name, flag_lsn pg_lsn, row_position bigint, row_id uuid)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  -- The connector calls this before it hands over new changes, and there is almost never a flag.
  IF EXISTS (SELECT FROM outbox_home.outbox_fallback) THEN
    RETURN QUERY
    SELECT home.nspname, class.relname, flag.lsn, flag.position, flag.id
    FROM outbox_home.outbox_shards AS served
    JOIN pg_class AS class ON class.oid = served.outbox_table
    JOIN pg_namespace AS home ON home.oid = class.relnamespace,
    LATERAL (
      SELECT * FROM outbox_home.outbox_fallback
      WHERE outbox_table = served.outbox_table AND mod(shard_hash, served.shards) = served.shard
      ORDER BY outbox_table, lsn, position LIMIT max_rows) AS flag
    WHERE served.slot_name = slot AND served.relay <> 'polling' AND pg_has_role(class.relowner, 'USAGE')
      AND outbox_home.outbox_is_published(served.outbox_table, publication)
    ORDER BY flag.lsn, flag.position LIMIT max_rows;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_fallback(text, text, integer) IS
  'Private: the oldest fallback rows that the connector of a slot has to publish.';
