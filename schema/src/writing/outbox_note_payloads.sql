-- Records which kinds of event a relay can publish, so that the write functions can refuse the other kinds. The accepted
-- kinds are part of the generated code of the write functions. So if the recorded kinds have changed, this function also
-- regenerates the write functions.
--
-- outbox_cdc_register and outbox_polling_register call this function when a relay registers. relay_name is the slot name of
-- a CDC relay, or 'polling relay' for every polling relay. The function records two facts:
--
-- 1. Whether the relay can publish binary payloads and tombstones. A tombstone is a record with a null value. The relay
--    passes the answer in carries_bytes, and the function stores it in outbox_registry. If carries_bytes is NULL, the
--    stored answer stays unchanged.
-- 2. The relay's explicit topics. These are the topics that a writer may name for an event, instead of the topic that the
--    aggregate type selects. The relay passes them as a comma-separated list in the PostgreSQL setting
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
