-- Checks whether a slot would deliver a row that is inserted into the given table now. It returns NULL if so, and otherwise
-- a code such as slot_missing, which outbox_shard_obstacle turns into a message. "filter" is the row filter that the
-- publication of a shard must have, or NULL for an outbox without shards.
--
-- The query reads the columns prqual and prattrs of pg_publication_rel, which PostgreSQL 14 lacks. There, these names
-- resolve to the subquery postgres_14.
CREATE FUNCTION outbox_slot_check(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT CASE
      WHEN known.is_dropped THEN 'slot_dropped'
      WHEN s.slot_name IS NULL THEN 'slot_missing'
      WHEN s.temporary THEN 'slot_temporary'
      WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
      WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
      WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
      WHEN p.oid IS NULL THEN 'publication_missing'
      WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
      WHEN NOT outbox_home.outbox_is_plain_name(publication) THEN 'publication_name'
      WHEN filter IS NOT NULL AND outbox_home.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
        THEN 'publication_filter'
      WHEN NOT outbox_home.outbox_is_published(outbox, publication) OR NOT p.puballtables AND NOT EXISTS (
        SELECT FROM pg_publication_rel
        WHERE prpubid = p.oid AND prrelid = outbox AND (filter IS NOT NULL OR prqual IS NULL)
          AND (prattrs IS NULL OR prattrs::smallint[] @> ARRAY(
            SELECT attnum FROM pg_attribute
            WHERE attrelid = outbox
              AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))))
        THEN 'publication_incomplete'
      WHEN known.relay_publication <> publication THEN 'publication_unread'
    END
    FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
    LEFT JOIN pg_publication AS p ON p.pubname = publication::name
    LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot);
END
$function$;

COMMENT ON FUNCTION outbox_slot_check(regclass, text, text, text) IS
  'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';

-- Checks the row filter of a shard's publication, for outbox_slot_check. It returns NULL if the publication publishes the
-- outbox's inserts with exactly this filter, and a message if it does not. PostgreSQL ignores the filter if the publication
-- also includes the table's whole schema, or if it publishes partitions under their own names. The function reports those
-- two cases too.
--
-- PostgreSQL 14 lacks the catalog entries for row filters and schemas that the query reads, so an SQL function with this
-- query could not be created there. The function is therefore written in PL/pgSQL, which resolves names only when it runs a
-- statement.
CREATE FUNCTION outbox_filter_obstacle(outbox regclass, publication text, filter text) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
BEGIN
  RETURN CASE WHEN NOT EXISTS (
    SELECT FROM pg_catalog.pg_publication AS p
    JOIN pg_catalog.pg_publication_rel AS entry
      ON entry.prpubid = p.oid AND entry.prrelid OPERATOR(pg_catalog.=) outbox
    JOIN pg_catalog.pg_class AS c ON c.oid = entry.prrelid
    WHERE p.pubname = publication AND p.pubinsert AND (p.pubviaroot OR c.relkind = 'r')
      AND pg_catalog.pg_get_expr(entry.prqual, entry.prrelid) = filter
      AND NOT EXISTS (
        SELECT FROM pg_catalog.pg_publication_namespace AS unfiltered
        WHERE unfiltered.pnpubid = p.oid AND unfiltered.pnnspid = c.relnamespace))
    THEN pg_catalog.format('publication "%s" does not publish exactly the inserts of %s with %s', publication, outbox, filter)
  END;
END
$function$;

COMMENT ON FUNCTION outbox_filter_obstacle(regclass, text, text) IS 'Part of outbox_relay_obstacle.';
