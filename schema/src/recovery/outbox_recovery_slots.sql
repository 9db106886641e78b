-- Returns the slots of an outbox that recovery should work on. outboxctl recover and the scripts recovery/repair_slot.sql
-- and recovery/retire_slot.sql call this function first. The result has one JSON object for each shard, with the shard's
-- slot name, publication and kind of relay. The result is empty if the outbox is not registered. The settings
-- outbox.slot_name, outbox.publication_name and outbox.shards override the registered values.
--
-- The function fails in three cases, in which it would not be safe to recover a slot:
--
-- 1. The slot and the publication do not belong to the outbox. If recovery read a slot with the wrong publication, the slot
--    would look undecodable or empty.
-- 2. The slot is not a permanent pgoutput slot of this database.
-- 3. The publication includes another outbox that is not registered. Recovery saves only the events of registered outboxes,
--    so the events of the other outbox would be lost. To find the registered outboxes, the function reads outbox_registry
--    in every schema in which the current role owns an installation of Outbox Connect.
--
-- For case 1, a slot and a publication normally belong to the outbox only if they are registered for it. However, an outbox
-- can have left one slot for another, and outbox.slot_name may name the former slot. The function therefore also accepts a
-- slot and a publication that are not registered for the outbox, if all of these conditions hold:
--
-- - The slot exists.
-- - The publication includes the outbox.
-- - The slot is not registered with another publication.
CREATE FUNCTION outbox_recovery_slots(outbox regclass) RETURNS SETOF jsonb
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  base_slot CONSTANT text := coalesce(nullif(current_setting('outbox.slot_name', true), ''), entry.slot_name);
  base_publication CONSTANT text := coalesce(nullif(current_setting('outbox.publication_name', true), ''), entry.publication_name);
  shard_count CONSTANT integer := coalesce(nullif(current_setting('outbox.shards', true), '')::integer, entry.shards);
  registered regclass[] := '{}';
  home regnamespace;
  slot text;
  publication text;
  refusal text;
BEGIN
  IF entry IS NULL THEN
    RETURN;
  END IF;
  FOR home IN
    SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_recovery_slots' AND proargnames = '{outbox}' AND pg_get_userbyid(proowner) = current_user
  LOOP
    EXECUTE format('SELECT $1 || array_agg(outbox_table) FROM %s.outbox_registry', home) INTO registered USING registered;
  END LOOP;

  FOR shard IN 0 .. shard_count - 1 LOOP
    slot := outbox_home.outbox_shard_name(base_slot, shard_count, shard);
    publication := outbox_home.outbox_shard_name(base_publication, shard_count, shard);
    refusal := CASE
      -- With a wrong publication, a slot would look undecodable or empty. An outbox can have left a slot, though.
      WHEN NOT EXISTS (
             SELECT FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND slot_name = slot AND publication_name = publication)
           AND (EXISTS (SELECT FROM outbox_home.outbox_shards WHERE slot_name = slot AND publication_name <> publication)
                OR NOT outbox_home.outbox_is_published(outbox, publication)
                OR NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot))
        THEN format('Outbox %s does not write to slot "%s" and publication "%s".', outbox, slot, publication)
      WHEN EXISTS (
        SELECT FROM pg_replication_slots
        WHERE slot_name = slot AND (database = current_database() AND plugin = 'pgoutput' AND NOT temporary) IS NOT TRUE)
        THEN format('Slot "%s" is not a permanent pgoutput slot of database %I.', slot, current_database())
    END;
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = refusal || ' Nothing was changed.',
        HINT = 'Check the database. Unset outbox.slot_name, outbox.publication_name and outbox.shards to use the registered values.';
    END IF;

    SELECT string_agg(class.oid::regclass::text, ', ') INTO refusal
    FROM pg_class AS class
    WHERE class.relkind IN ('r', 'p') AND class.oid::regclass <> ALL (registered)
      AND outbox_home.outbox_is_published(class.oid::regclass, publication) AND outbox_home.outbox_is_outbox(class.oid::regclass);
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" contains unregistered outboxes, whose events would be lost: %s. Nothing was changed.', publication, refusal),
        HINT = 'Run all migrations and admin/1_roles.sql in their schemas, or register them with outbox_create.';
    END IF;
    RETURN NEXT jsonb_build_object('slot_name', slot, 'publication', publication, 'relay', entry.relay);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_recovery_slots(regclass) IS 'Private: part of the files in recovery/.';
