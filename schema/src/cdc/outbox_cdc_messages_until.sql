-- Returns the latest commit time that a logical decoding message may have in order to count as an event for a slot. Every
-- slot receives every message, and any role can write a message. The connector, outboxctl spill and the recovery of a slot
-- therefore use the result to decide which messages are meant for their slot.
--
-- "prefix" is the message's prefix, which names a table in the form outbox.<schema>.<table>. If that table belongs to this
-- slot or to this publication, the result is based on the column messages_until of outbox_registry:
-- - While the relay reads messages, the result is infinity, so every message counts.
-- - After the write functions have stopped writing messages, open transactions can still commit some. The result is then
--   the deadline for those commits.
-- - If the relay has never read messages, or the table is not registered, the result is 1970-01-01, so no message counts.
--
-- If the table belongs to neither this slot nor this publication, the result is -infinity. If the prefix names no table,
-- the result is NULL.
CREATE FUNCTION outbox_cdc_messages_until(slot text, publication text, prefix text) RETURNS timestamptz
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT max(CASE WHEN entry.slot_name = slot OR outbox_home.outbox_is_published(class.oid::regclass, publication)
                  THEN coalesce(entry.messages_until, '1970-01-01') ELSE '-infinity' END)
  FROM pg_class AS class
  JOIN pg_namespace AS home ON home.oid = class.relnamespace
  LEFT JOIN (
    SELECT outbox_table, slot_name, greatest(messages_until, '1970-01-01') AS messages_until FROM outbox_home.outbox_registry
  ) AS entry ON entry.outbox_table = class.oid
  WHERE class.relkind IN ('r', 'p') AND prefix = concat('outbox.', home.nspname, '.', class.relname)
$function$;

COMMENT ON FUNCTION outbox_cdc_messages_until(text, text, text) IS
  'Private: the latest commit time of a message with this prefix that writers may have emitted for the slot. -infinity if its table belongs to another relay, NULL if it names no table.';
