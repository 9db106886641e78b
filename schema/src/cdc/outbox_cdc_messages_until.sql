-- Decides which logical decoding messages are meant for a slot. The connector needs this check because every slot receives
-- every message, and any role can write a message.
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
