-- Returns the name of the custom setting in which a writer's database session caches whether it has to store safety copies.
-- A safety copy is a copy of an event in the table outbox_copies, from which the event can be restored if the slot is lost.
--
-- The templates of the write functions use the setting's name. The name contains a hash of four values: the outbox, its
-- slot, its number of shards, and the delay from outbox_set_copy_after. Writers start to store copies when Kafka has
-- acknowledged nothing for that delay. A change of any of the four values gives a new name, so the answer that was cached
-- under the old name is not used.
--
-- The result is NULL if the writers of the outbox never store copies. That is the case if the registered relay is not
-- "cdc", if the table is partitioned, or if outbox_set_copy_after has set "never".
CREATE FUNCTION outbox_template_copy_setting(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 'outbox.copies_' || to_hex(hashtextextended(concat_ws(' ', outbox, slot_name, shards, extract(epoch FROM copy_after)::float8), 0))
  FROM outbox_home.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table LEFT JOIN outbox_home.outbox_copy_times AS chosen USING (outbox_table)
  WHERE outbox_table = outbox AND relay = 'cdc' AND relkind = 'r' AND (chosen IS NULL OR copy_after IS NOT NULL)
$function$;

COMMENT ON FUNCTION outbox_template_copy_setting(regclass) IS
  'Private: the setting in which a session keeps whether to store safety copies, or NULL if the outbox has none.';
