-- Checks the slot and the publication of each shard of an outbox. It returns a message about the first problem that would
-- keep a new event from arriving through its slot, or NULL if there is none. Operators and outboxctl call it.
CREATE FUNCTION outbox_relay_obstacle(
  outbox regclass DEFAULT 'outbox', slot name DEFAULT NULL, publication name DEFAULT NULL, shards integer DEFAULT NULL
) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
BEGIN
  shards := coalesce(shards, entry.shards, 1);
  IF shards < 1 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox %s: expected 1 or more shards, found %s.', outbox, shards);
  END IF;
  FOR shard IN 0 .. shards - 1 LOOP
    obstacle := outbox_home.outbox_shard_obstacle(
      outbox,
      outbox_home.outbox_shard_name(coalesce(slot::text, entry.slot_name, 'outbox'), shards, shard),
      outbox_home.outbox_shard_name(coalesce(publication::text, entry.publication_name, 'outbox'), shards, shard),
      outbox_home.outbox_shard_filter(shards, shard));
    EXIT WHEN obstacle IS NOT NULL;
  END LOOP;
  RETURN obstacle;
END
$function$;

COMMENT ON FUNCTION outbox_relay_obstacle(regclass, name, name, integer) IS
  'Returns why the slot would not deliver an event that is written now, or NULL. The CDC relay then reads the event from the table. Slot, publication and shards default to the registered ones.';
