-- Lists the outboxes whose rows the connector of a slot may settle and read. Only the registered slot may do that, because
-- a second slot on the same table delivers to another destination. The outbox must also belong to the calling function's
-- owner, because the table's triggers run with that role's privileges. An outbox without a relay is listed if it is in its
-- publication. Otherwise it merely has the default slot name, and may be meant for another relay.
--
-- The relay calls this function for each batch. PL/pgSQL keeps the plan, which costs more than the query.
CREATE FUNCTION outbox_served_by(slot text)
RETURNS TABLE (outbox regclass, schema_name name, table_name name, relay text, publication text, row_filter text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan SET jit = off
AS $function$
BEGIN
  RETURN QUERY SELECT outbox_table, nspname, relname, shard.relay, publication_name, shard.row_filter
  FROM outbox_home.outbox_shards AS shard
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE slot_name = slot AND pg_has_role(relowner, 'USAGE')
    AND (shard.relay IN ('cdc', 'switching') OR shard.relay = 'unknown' AND outbox_home.outbox_is_published(outbox_table, publication_name))
  ORDER BY outbox_table;
END
$function$;

COMMENT ON FUNCTION outbox_served_by(text) IS 'Private: the outboxes whose rows the connector of a slot may settle.';

-- Returns the row filter of the shard that a slot carries, or "true" for an outbox without shards. It fails unless the slot
-- serves the outbox, so that the relay's functions cannot be used to read another table.
CREATE FUNCTION outbox_served_filter(slot text, outbox regclass) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  filter CONSTANT text := (
    SELECT coalesce(served.row_filter, 'true') FROM outbox_home.outbox_served_by(slot) AS served
    WHERE served.outbox = outbox_served_filter.outbox);
BEGIN
  IF filter IS NULL THEN
    RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state', MESSAGE = format('Slot "%s" does not serve %s.', slot, outbox);
  END IF;
  RETURN filter;
END
$function$;

COMMENT ON FUNCTION outbox_served_filter(text, regclass) IS 'Private: the row filter of a slot''s share of an outbox.';
