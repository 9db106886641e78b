-- Counts an outbox's missed rows, which are unpublished rows that the slot may never have seen and that the relay will not
-- send. Unlike outbox_missed_rows, this function examines at most 1,000 rows per call. It serves callers that repeat the
-- check often: the view outbox_status, and the CDC relay with each heartbeat.
--
-- A "candidate" is an unpublished row that may have been written before the slot was created. The relay delivers two kinds
-- of candidates without the slot: fallback rows, which outbox_fallback lists, and held events, which wait in outbox_held.
-- Every other candidate is a missed row. The result "missed" is the number of missed rows among the examined candidates. If
-- the result "is_finished" is false, more candidates may follow, so that number is only a lower bound.
--
-- The function examines the candidates in the order of the column "position". It starts at a stored position, which is
-- called the bookmark. If "advances" is true, the function then moves the bookmark to the first missed row, or past the
-- examined candidates if none of them is missed. Only the relay passes true.
--
-- Suppose that a missed row follows 5,000 fallback rows. Each call from the relay moves the bookmark past 1,000 of them.
-- The missed row is therefore found eventually, even if the fallback rows stay in the table.
CREATE FUNCTION outbox_check_missed(outbox regclass, advances boolean, OUT missed bigint, OUT is_finished boolean)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  page CONSTANT integer := 1000;
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  baseline CONSTANT bigint := outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards);
  basis CONSTANT text := concat_ws(' ', baseline, pg_relation_filenode(outbox), pg_relation_filenode(flags));
  start CONSTANT bigint := outbox_home.outbox_bookmark('missed'::text, outbox::oid::text, basis, advances);
  first_missed bigint;
  last_examined bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*) FILTER (WHERE is_missed), count(*) < $4, min(position) FILTER (WHERE is_missed), max(position)
     FROM (
       SELECT position,
         NOT EXISTS (SELECT FROM %2$s AS flag WHERE (flag.outbox_table, flag.position, flag.id) = ($1, event.position, event.id) OFFSET 0)
         AND NOT EXISTS (SELECT FROM %3$s AS held WHERE held.event_id = event.id AND held.outbox_table::oid::bigint = $1::oid::bigint OFFSET 0)
       FROM %1$s AS event WHERE published_at IS NULL AND position BETWEEN $2 AND $3 ORDER BY position LIMIT $4
     ) AS examined (position, is_missed)', outbox, flags, $name$outbox_home.outbox_held$name$)
  INTO missed, is_finished, first_missed, last_examined
  USING outbox, coalesce(start, -9223372036854775807), baseline, page;

  IF advances AND baseline IS NOT NULL AND (start IS NOT NULL OR NOT is_finished OR outbox_home.outbox_needs_bookmarks(flags)) THEN
    PERFORM outbox_home.outbox_set_bookmark(
      'missed'::text, outbox::oid::text, basis,
      coalesce(first_missed, CASE WHEN is_finished THEN baseline ELSE last_examined END + 1)::numeric, missed > 0 OR NOT is_finished);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_missed(regclass, boolean) IS
  'Private: outbox_missed_rows for callers that repeat. Unless it is finished, the number is a lower bound.';
