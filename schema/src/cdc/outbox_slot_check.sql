-- Checks whether a slot would deliver a row that is inserted into the given outbox table now. It returns NULL if so, and
-- otherwise a code such as slot_missing, which outbox_shard_obstacle turns into a message. "filter" is the row filter that
-- the publication of a shard must have, or NULL for an outbox without shards. The callers include the connector's SQL
-- functions, and the functions that spill or recover a slot.
--
-- pg_upgrade carries functions over to the new server version unchanged, including the generated write functions that rely
-- on this check. The check therefore has the same source code on every version, and adapts to the version when it runs.
-- This keeps the write functions safe after an upgrade.
CREATE FUNCTION outbox_slot_check(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (SELECT fault FROM outbox_home.outbox_slot_state(outbox, slot, publication, filter));
END
$function$;

COMMENT ON FUNCTION outbox_slot_check(regclass, text, text, text) IS
  'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';

-- Evaluates the conditions of outbox_slot_check. "fault" is the code that outbox_slot_check returns. "keeps_wal" is true
-- while the WAL that the slot needs is within the limit max_slot_wal_keep_size. The write functions call outbox_slot_state
-- directly. They cache a successful check, and repeat the call when the cached result has expired.
--
-- Up to PostgreSQL 17, decoding fails at any change that was written while the publication did not exist. A slot that is
-- older than its publication can contain such a change. On those versions, the function therefore reports the fault
-- slot_unproven if the slot may be older than the publication. It does not report that fault if outbox_slots.decodable_with
-- records that the slot can be decoded with this publication.
--
-- The query reads the columns prqual and prattrs of pg_publication_rel. PostgreSQL 14 does not have these two columns. To
-- keep the query valid on that version, the subquery postgres_14 supplies a row with two NULL columns of the same names. On
-- PostgreSQL 14, the names resolve to that row instead of pg_publication_rel.
--
-- The function has no SET clause, so that PostgreSQL inlines it into the caller's query and plans it with the caller's
-- constants. It is safe without its own search_path, because every caller sets a fixed search_path, and only the function's
-- owner may call it.
CREATE FUNCTION outbox_slot_state(outbox regclass, slot text, publication text, filter text)
RETURNS TABLE (fault text, keeps_wal boolean)
LANGUAGE sql STABLE
AS $function$
  SELECT CASE
    WHEN s.slot_name IS NULL THEN 'slot_missing'
    WHEN s.temporary THEN 'slot_temporary'
    WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
    WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
    WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
    WHEN p.oid IS NULL THEN 'publication_missing'
    WHEN known.in_repair THEN 'slot_in_repair'
    WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
    WHEN NOT outbox_home.outbox_is_plain_name(publication) THEN 'publication_name'
    WHEN filter IS NOT NULL AND outbox_home.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
      THEN 'publication_filter'
    WHEN NOT p.pubinsert OR NOT p.puballtables AND NOT EXISTS (
      SELECT FROM pg_publication_rel
      WHERE prpubid = p.oid AND prrelid = outbox AND (filter IS NOT NULL OR prqual IS NULL)
        AND (prattrs IS NULL OR prattrs::smallint[] @> ARRAY(
          SELECT attnum FROM pg_attribute
          WHERE attrelid = outbox AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers'))))
      THEN 'publication_incomplete'
    WHEN known.relay_publication <> publication THEN 'publication_unread'
    -- Up to PostgreSQL 17, decoding fails at any change that was written while the publication did not exist.
    WHEN known.decodable_with IS DISTINCT FROM p.oid AND current_setting('server_version_num')::integer < 180000
         AND age(p.xmin) <= age(s.catalog_xmin)
      THEN 'slot_unproven'
    WHEN reads.lost_lsn IS NOT NULL AND s.confirmed_flush_lsn <= reads.relay_lsn THEN 'probe_lost'
  END,
  s.wal_status IN ('reserved', 'extended')
  -- PostgreSQL 14 lacks these two columns of pg_publication_rel, so there the names resolve to this row.
  FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
  LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
  LEFT JOIN pg_publication AS p ON p.pubname = publication::name
  LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot
  LEFT JOIN outbox_home.outbox_reads AS reads
    ON reads.slot_name = slot AND reads.outbox_table = outbox AND reads.relay_lsn = known.relay_lsn
$function$;

COMMENT ON FUNCTION outbox_slot_state(regclass, text, text, text) IS
  'Private: the code of outbox_slot_check, and whether the slot is within its limit of WAL.';

-- Checks the row filter of a shard's publication, for outbox_slot_state. It returns NULL if the publication publishes the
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
