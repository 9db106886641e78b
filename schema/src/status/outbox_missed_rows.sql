-- Returns the exact number of an outbox's missed rows. "outboxctl recover" calls this function. It can be slow, because it
-- reads every unpublished row.
--
-- A missed row is an unpublished row that the slot may never have seen, for example because the row is older than the slot.
-- The function recognizes such a row by the column "position", which numbers the rows in the order of insertion. The
-- function outbox_baseline returns a position above which the slot has seen every row. An unpublished row at or below that
-- position counts as missed.
--
-- A row is not counted if it is listed in outbox_fallback, or if its event is stored in outbox_held. The relay reads these
-- events from tables, so it delivers them without the slot.
CREATE FUNCTION outbox_missed_rows(outbox regclass)
RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  missed bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*) FROM (
       SELECT id, position FROM %s AS event
       WHERE published_at IS NULL AND position <= $1 AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $2))
       EXCEPT ALL SELECT id, position FROM %s WHERE outbox_table = $2) AS missed',
    outbox, $name$outbox_home.outbox_held$name$, $name$outbox_home.outbox_fallback$name$)
  INTO missed
  USING outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards), outbox;
  RETURN missed;
END
$function$;

COMMENT ON FUNCTION outbox_missed_rows(regclass) IS 'Private: the exact number, for recovery. It reads every unpublished row.';
