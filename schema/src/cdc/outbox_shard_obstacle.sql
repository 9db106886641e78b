-- Returns why the slot of one shard would not deliver a row that is inserted now, or NULL if it would deliver the row. The
-- function turns the code from outbox_slot_check into a message, for callers such as outbox_relay_obstacle and
-- outbox_cdc_check. "filter" is the row filter that the shard's publication must have, or NULL for an outbox without
-- shards.
CREATE FUNCTION outbox_shard_obstacle(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(CASE outbox_home.outbox_slot_check(outbox, slot, publication, filter)
    WHEN 'slot_dropped' THEN 'slot "%1$s" has been dropped for good'
    WHEN 'slot_missing' THEN 'slot "%1$s" does not exist in database %4$I'
    WHEN 'slot_temporary' THEN 'slot "%1$s" is temporary'
    WHEN 'slot_plugin' THEN 'slot "%1$s" does not use the plugin pgoutput'
    WHEN 'slot_invalidated' THEN 'slot "%1$s" is lost: PostgreSQL has invalidated it'
    WHEN 'slot_incomplete' THEN 'slot "%1$s" is still being created'
    WHEN 'slot_undecodable' THEN 'slot "%1$s" is undecodable: a file of its WAL is missing, or it holds changes that were written while publication "%2$s" did not exist'
    WHEN 'publication_missing' THEN 'publication "%2$s" does not exist in database %4$I'
    WHEN 'publication_filter' THEN 'publication "%2$s" does not publish exactly the inserts of %3$s with %5$s'
    WHEN 'publication_incomplete' THEN 'publication "%2$s" does not publish all inserts of %3$s with all event columns, position and transient'
    WHEN 'publication_unread' THEN 'the connector reads slot "%1$s" with a publication other than "%2$s"'
    WHEN 'publication_name' THEN 'Debezium cannot read publication "%2$s", whose name has capitals, whitespace, commas, quotes or backslashes'
  END, slot, publication, outbox, current_database(), filter)
$function$;

COMMENT ON FUNCTION outbox_shard_obstacle(regclass, text, text, text) IS 'Part of outbox_relay_obstacle.';
