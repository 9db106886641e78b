-- Returns the oldest fallback rows that the connector of a slot has to publish, at most max_rows of them. A fallback row is
-- an event that stays in the outbox table because the slot cannot deliver it. The rows are found by their flags. A flag is
-- a row of outbox_fallback that marks an outbox row as a fallback row. Each result names the outbox table, the flag's LSN,
-- and the position and ID of the outbox row.
--
-- Fallback rows have to be published before newer events, so OutboxCdcSource calls this function before it sends new
-- changes from the slot. These calls almost never find a flag. The function therefore first checks whether outbox_fallback
-- is empty, and returns at once if it is. That check is cheap only if the table is small on disk, including its deleted
-- rows, so the function skips the check for a larger table.
CREATE FUNCTION outbox_cdc_fallback(slot text, publication text, max_rows integer)
RETURNS TABLE (schema_name name, table_name name, flag_lsn pg_lsn, row_position bigint, row_id uuid)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET plan_cache_mode = force_generic_plan
SET jit = off
AS $function$
DECLARE
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
BEGIN
  -- The connector calls this before it hands over new changes, and there is almost never a flag.
  IF NOT outbox_home.outbox_needs_bookmarks(flags) THEN
    PERFORM FROM outbox_home.outbox_fallback LIMIT 1;
    IF NOT FOUND THEN
      RETURN;
    END IF;
  END IF;
  RETURN QUERY
  SELECT home.nspname, class.relname, flag.lsn, flag.position, flag.id
  FROM outbox_home.outbox_shards AS served
  JOIN pg_class AS class ON class.oid = served.outbox_table
  JOIN pg_namespace AS home ON home.oid = class.relnamespace,
  outbox_home.outbox_next_flags(served.outbox_table, served.shards, served.shard, max_rows) AS flag
  WHERE served.slot_name = slot AND served.relay <> 'polling' AND pg_has_role(class.relowner, 'USAGE')
    AND outbox_home.outbox_is_published(served.outbox_table, publication)
  ORDER BY flag.lsn, flag.position LIMIT max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_fallback(text, text, integer) IS
  'Private: the oldest fallback rows that the connector of a slot has to publish.';

-- Returns the oldest flags of one shard of an outbox, for outbox_cdc_fallback. "shards" is the number of shards, and
-- "shard" selects one of them.
--
-- The function disables sorting, so that the planner reads the flags in the order of the index. The table is normally
-- empty, but an outage of the slot can fill it with flags while its statistics still show an empty table. With those
-- statistics, the planner would choose to sort all flags.
CREATE FUNCTION outbox_next_flags(outbox regclass, shards integer, shard integer, max_rows integer) RETURNS SETOF outbox_fallback
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_sort = off
AS $function$
BEGIN
  RETURN QUERY
  SELECT * FROM outbox_home.outbox_fallback
  WHERE outbox_table = outbox AND lsn >= (SELECT outbox_home.outbox_first_flag(outbox, shards, shard)) AND mod(shard_hash, shards) = shard
  ORDER BY outbox_table, lsn, position LIMIT max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_next_flags(regclass, integer, integer, integer) IS 'Private: part of outbox_cdc_fallback.';
