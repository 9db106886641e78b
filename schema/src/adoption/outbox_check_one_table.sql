-- Refuses to adopt the table of a one-table setup (docs/guides/one-table.md) while the adoption would hide a loss:
--
-- - A row has "stayed" if no slot would have carried it. The writer marks such a row with a published_at in the far future,
--   so the adoption would take it for a published row.
-- - The setup's repair notes a possible gap in the publication's comment, which the full installation does not read.
--
-- outbox_plan_adoption calls this function. The step "start" of outbox_adoption_step calls it again while the table is
-- locked, because rows can stay until the trigger exists.
CREATE FUNCTION outbox_check_one_table(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  is_new CONSTANT boolean := (outbox_home.outbox_adoption_of(source)).id IS NULL;
  stayed bigint;
  noted record;
BEGIN
  IF outbox_home.outbox_is_forwarded(source) OR (
    SELECT count(*) < 6 FROM pg_attribute
    WHERE attrelid = source AND (attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'headers')
      OR attname = 'id' AND atttypid = 'uuid'::regtype OR attname = 'published_at' AND atttypid = 'timestamptz'::regtype))
  THEN
    RETURN;
  END IF;
  EXECUTE format('SELECT count(*) FROM %s WHERE published_at >= ''3000-01-01 00:00:00+00''', source) INTO stayed;
  IF stayed > 0 THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('%s of its rows have stayed because no slot would have carried them, and the adoption would skip them', stayed),
      CASE WHEN is_new THEN 'Send them with schema/one-table/repair.sql, and try again (docs/guides/one-table.md#rows-that-stay).'
           ELSE 'Their published_at is in the year 3000 or later. Set it to NULL, and give send_unpublished => true.' END);
  END IF;

  -- The times have one format, so they can be compared as text.
  SELECT pubname, max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap') AS gap_until INTO noted
  FROM pg_publication AS publication JOIN pg_publication_rel ON prpubid = publication.oid,
    regexp_matches(obj_description(publication.oid, 'pg_publication'), '^Outbox Connect: (possible gap|gaps acknowledged) until (\S+)', 'gn') AS note
  WHERE prrelid = source AND NOT puballtables AND is_new
  GROUP BY pubname
  HAVING max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap')
       > coalesce(max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'gaps acknowledged'), '');
  IF FOUND THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('publication "%s" notes a possible gap until %s, which the full installation would not report', noted.pubname, noted.gap_until),
      'Deal with that gap, acknowledge it with schema/one-table/acknowledge.sql, and try again (docs/guides/one-table.md#a-possible-gap).');
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_one_table(outbox_adoptions) IS
  'Private: refuses to adopt a table of the one-table setup that has rows that stayed, or a possible gap.';
