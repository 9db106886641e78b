-- Records which kinds of event a relay can publish. The write functions refuse the other kinds, so this function
-- regenerates the write functions if the recorded kinds have changed. outbox_cdc_register and outbox_polling_register call
-- this function when a relay registers. relay_name is the slot name of a CDC relay, or 'polling relay' for every polling
-- relay.
--
-- 1. carries_bytes says whether the relay can publish binary payloads and tombstones, which are records with a null value.
--    The function stores that value in outbox_registry. If carries_bytes is NULL, the stored value stays unchanged.
-- 2. The function records the relay's explicit topics. These are the topics that a writer may name for an event, instead of
--    the topic that the aggregate type selects. The relay passes them as a comma-separated list in the PostgreSQL setting
--    outbox.explicit_topics. If that setting is missing, the recorded list is empty.
CREATE FUNCTION outbox_note_payloads(outbox regclass, relay_name text, carries_bytes boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
BEGIN
  IF carries_bytes = (relay_name = ANY (entry.text_only_relays)) OR carries_bytes AND NOT entry.binary_payloads THEN
    PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
    UPDATE outbox_home.outbox_registry
    SET binary_payloads = binary_payloads OR carries_bytes,
        text_only_relays = array_remove(text_only_relays, relay_name) || CASE WHEN NOT carries_bytes THEN ARRAY[relay_name] END
    WHERE outbox_table = outbox;
    PERFORM outbox_home.outbox_regenerate(outbox);
  END IF;
  PERFORM outbox_home.outbox_note_topics(
    outbox, relay_name, string_to_array(coalesce(current_setting('outbox.explicit_topics', true), ''), ','));
END
$function$;

COMMENT ON FUNCTION outbox_note_payloads(regclass, text, boolean) IS
  'Private: records whether a relay carries binary payloads and tombstones, unless that is NULL, and the topics in its setting outbox.explicit_topics.';
