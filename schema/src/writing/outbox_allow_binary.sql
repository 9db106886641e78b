-- Lets the write functions of an outbox accept binary payloads and tombstones, even if no relay has started yet. A
-- tombstone is a record with a null value. The outbox's owner, "outboxctl install" and outbox_allow_topics call this
-- function.
--
-- A connector can publish such events only if its value converter is OutboxConverter. When a relay registers, it reports
-- whether it can publish them. Without a call of this function, the write functions refuse such events until a relay has
-- reported that it can.
--
-- The result says whether the write functions accept such events after the call. It is false if a registered relay has
-- reported that it cannot publish them.
CREATE FUNCTION outbox_allow_binary(outbox regclass DEFAULT 'outbox') RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_allow_binary'::text, 1, outbox);
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  UPDATE outbox_home.outbox_registry SET binary_payloads = true WHERE outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);
  RETURN outbox_home.outbox_accepts_binary(outbox_home.outbox_entry(outbox));
END
$function$;

COMMENT ON FUNCTION outbox_allow_binary(regclass) IS
  'Accepts binary payloads and tombstones before a connector with OutboxConverter has started. Returns false if a registered relay has declared that it cannot carry them.';
