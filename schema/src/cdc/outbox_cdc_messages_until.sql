-- Returns the latest commit time at which a logical decoding message is accepted as an event for the given slot. A writer
-- can emit an event as such a message, instead of inserting a row. Messages have to be checked because every slot receives
-- every message, and any role can write a message. The connector, outboxctl spill and the recovery of a slot call this
-- function.
--
-- "prefix" is the message's prefix, which names a table in the form outbox.<schema>.<table>. Suppose that this table is
-- registered with the given slot, or is in the given publication. The result is then based on the column messages_until of
-- outbox_registry:
-- - While the relay is configured to read messages, the result is infinity, so every message is accepted.
-- - If the relay is reconfigured to read no messages, the write functions stop writing them. But open transactions
--   can still commit messages that they wrote earlier. The result is then the deadline for those commits.
-- - If the relay has never read messages, or the table is in the publication but not in the registry, the result is
--   1970-01-01, so no message is accepted.
--
-- If the table is neither registered with the slot nor in the publication, it belongs to another relay, and the result is
-- -infinity. If the prefix names no table, the result is NULL.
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
