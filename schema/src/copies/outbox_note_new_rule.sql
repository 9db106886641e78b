-- A transaction that is open when the rule for copying changes can have events without copies. outbox_beat therefore
-- postpones enabled_at until these have ended. A crash ends them too, so the list needs no logged table.
CREATE FUNCTION outbox_note_new_rule(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_copying SET enabled_at = clock_timestamp() WHERE slot_name = slot;
  SELECT outbox_home.outbox_set_bookmark('open at new rule'::text, slot, open::text, NULL::numeric, true)
  FROM outbox_home.outbox_open_transactions() AS open WHERE cardinality(open) > 0;
$function$;

COMMENT ON FUNCTION outbox_note_new_rule(text) IS 'Private: records that the rule for copying has changed.';
