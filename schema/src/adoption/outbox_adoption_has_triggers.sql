-- Returns whether the triggers that forward an adopted table's inserts to the outbox still exist and have stayed enabled,
-- on the table and on all its partitions. outbox_adopt and outbox_adoption_fault use the result to notice that inserts may
-- have been missed.
--
-- The function also notices a trigger that was disabled for a while and then enabled again. outbox_adopt leaves the
-- triggers in the state ENABLE ALWAYS (tgenabled = 'A'), whereas a plain ENABLE TRIGGER sets the ordinary enabled state
-- ('O'). The function therefore returns false for a trigger in the ordinary state. The exception is a trigger that was
-- created before schema version V13 (trigger_version = 1), for which both states are accepted.
CREATE FUNCTION outbox_adoption_has_triggers(adoption outbox_adoptions) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- ENABLE TRIGGER replaces ENABLE ALWAYS, so a trigger that was disabled for a while is noticed too.
  SELECT bool_and(coalesce(tgenabled = 'A' OR tgenabled = 'O' AND adoption.trigger_version = 1, false))
  FROM unnest(outbox_home.outbox_adoption_tables(adoption.source_table)) AS member
  CROSS JOIN (VALUES ('outbox_forward', true), ('outbox_forward_mark', adoption.tracking = 'marker')) AS expected (name, is_needed)
  LEFT JOIN pg_trigger ON tgrelid = member AND tgname = name
  WHERE is_needed
$function$;

COMMENT ON FUNCTION outbox_adoption_has_triggers(outbox_adoptions) IS
  'Private: whether the triggers of an adoption are as outbox_adopt left them.';
