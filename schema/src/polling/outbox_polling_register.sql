-- Records in outbox_registry that a polling relay reads an outbox, so that the write functions write rows that it
-- marks. Returns a warning for the relay's log, or NULL. The polling relay calls the function when it starts, and then
-- every ten seconds. "carries_bytes" says whether the relay can publish binary payloads and tombstones. If it is NULL, the
-- recorded value stays unchanged.
--
-- If the outbox is not in the registry, the function does nothing. If a CDC relay is already registered, the function sets
-- the outbox's kind of relay to "switching", which means that both kinds of relay have registered.
--
-- If the outbox was already registered as polled, the function also advances the bookmark at which the scan for unpublished
-- rows can start.
CREATE FUNCTION outbox_polling_register(outbox regclass, carries_bytes boolean DEFAULT NULL) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  registered CONSTANT text := (outbox_home.outbox_entry(outbox)).relay;
BEGIN
  IF registered IS NULL THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN format('%s does not belong to %I, so its relay cannot be registered. Run admin/1_roles.sql for it.', outbox, current_user);
  ELSIF registered IN ('unknown', 'cdc') THEN
    PERFORM outbox_home.outbox_set_relay(CASE registered WHEN 'cdc' THEN 'switching' ELSE 'polling' END::text, outbox);
  END IF;
  PERFORM outbox_home.outbox_note_payloads(outbox, 'polling relay'::text, carries_bytes);
  PERFORM outbox_home.outbox_prune_unmoved(outbox);
  IF registered = 'polling' AND pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint)) THEN
    PERFORM outbox_home.outbox_advance_waiting_bookmark(outbox);
  END IF;
  RETURN outbox_home.outbox_relay_problem(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_polling_register(regclass, boolean) IS
  'Private: registers the polling relay, and returns a warning for its log or NULL.';
