-- Returns whether the triggers that forward an adopted table's inserts to the outbox still exist and have stayed enabled,
-- on the table and on all its partitions. outbox_adopt and outbox_adoption_fault use the result to notice that inserts may
-- have been missed.
--
-- outbox_adopt enables these triggers with ENABLE ALWAYS (tgenabled = 'A'). If someone disables such a trigger and later
-- runs a plain ENABLE TRIGGER, the ordinary enabled state ('O') replaces ENABLE ALWAYS. This function therefore also
-- notices a trigger that was disabled for a while. The ordinary state is accepted only for a trigger from before schema
-- version V13 (trigger_version = 1).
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
