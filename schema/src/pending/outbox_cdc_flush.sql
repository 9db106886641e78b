-- Makes all earlier commits durable, through a write whose own commit is flushed. The CDC relay calls it before it sends rows
-- that only the table has shown, because their writers may have committed asynchronously.
CREATE FUNCTION outbox_cdc_flush(slot text) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF outbox_home.outbox_wal_end() > pg_current_wal_flush_lsn() THEN
    INSERT INTO outbox_home.outbox_slots (slot_name) VALUES (slot) ON CONFLICT (slot_name) DO UPDATE SET slot_name = slot;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_flush(text) IS 'Private: flushes the WAL, unless it is flushed.';
