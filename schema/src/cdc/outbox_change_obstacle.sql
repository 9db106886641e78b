-- Returns why the number of shards cannot be changed yet, and what the operator has to do next. It returns NULL if the
-- change can go ahead. Operators call it during the procedure in docs/operations/sharding.md, and outbox_change_shards
-- calls it before it changes anything. "slot" and "publication" are the base names, from which the names for each shard are
-- derived.
--
-- The function checks these conditions, in the order of that procedure:
-- 1. The old and the new number of shards differ.
-- 2. The slots and publications of the old and the new shards work.
-- 3. The outbox has no held events, which are undelivered events that are stored in the table outbox_held. The connectors
--    of the new shards would not send them.
-- 4. No open transaction has a snapshot that is older than the new publications. A REPEATABLE READ or SERIALIZABLE
--    transaction with such a snapshot cannot see these publications. The write functions would conclude that the
--    publications are missing, and would keep that transaction's rows in the outbox table instead of relying on the slots.
-- 5. The old slots have confirmed all the WAL before the start of the new slots. The new slots cannot deliver the events in
--    that WAL.
-- 6. No connector is reading an old or a new slot.
CREATE FUNCTION outbox_change_obstacle(old_shards integer, new_shards integer, outbox regclass DEFAULT 'outbox', slot name DEFAULT 'outbox', publication name DEFAULT 'outbox')
RETURNS text
LANGUAGE sql
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  WITH shard_slot AS MATERIALIZED (
    SELECT of_set.shards, s.*
    FROM (VALUES (old_shards), (new_shards)) AS of_set (shards)
    CROSS JOIN pg_catalog.generate_series(0, of_set.shards - 1) AS shard
    JOIN pg_catalog.pg_replication_slots AS s ON s.slot_name = outbox_shard_name(slot::text, of_set.shards, shard))
  SELECT coalesce(
    CASE WHEN old_shards = new_shards THEN 'the old and new shard counts are equal' END,
    outbox_relay_obstacle(outbox, slot, publication, old_shards),
    outbox_relay_obstacle(outbox, slot, publication, new_shards),
    (SELECT 'it has held events, which the new shards would not release: resolve them first (docs/operations/undeliverable-events.md)'
     FROM outbox_held AS held WHERE held.outbox_table OPERATOR(pg_catalog.=) outbox LIMIT 1),
    -- Such a transaction (REPEATABLE READ, SERIALIZABLE) doesn't see the new publications, and would keep its rows.
    (SELECT pg_catalog.format('process %s is in a transaction that is older than the new publications: wait for it to end', a.pid)
     FROM pg_catalog.generate_series(0, new_shards - 1) AS shard
     JOIN pg_catalog.pg_publication AS p ON p.pubname = outbox_shard_name(publication::text, new_shards, shard)
     JOIN pg_catalog.pg_stat_activity AS a ON pg_catalog.age(a.backend_xmin) >= pg_catalog.age(p.xmin)
     WHERE a.datname = pg_catalog.current_database() AND a.backend_type = 'client backend'
       AND a.pid <> pg_catalog.pg_backend_pid()
     LIMIT 1),
    (SELECT pg_catalog.format('the new slots begin at %s, and the old ones have confirmed only %s: keep the old connectors running',
                              pg_catalog.max(s.confirmed_flush_lsn), outbox_confirmed(slot, old_shards))
     FROM shard_slot AS s
     WHERE s.shards = new_shards
     HAVING (pg_catalog.max(s.confirmed_flush_lsn) <= outbox_confirmed(slot, old_shards)) IS NOT TRUE),
    (SELECT pg_catalog.format('slot "%s" is being read by process %s: %s', s.slot_name, s.active_pid,
                              CASE WHEN s.shards = new_shards THEN 'delete its connector' ELSE 'stop its connector' END)
     FROM shard_slot AS s
     WHERE s.active
     ORDER BY s.shards = new_shards
     LIMIT 1))
$function$;

COMMENT ON FUNCTION outbox_change_obstacle(integer, integer, regclass, name, name) IS
  'Returns why outbox_change_shards would refuse now and what to do, or NULL.';
