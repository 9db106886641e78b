-- Returns the SQL condition for the rows of an adopted table (see outbox_adopt) that still have to be forwarded to the
-- outbox. outbox_template_backlog selects these rows, and outbox_count_unsent counts them. The condition is "false" unless
-- adoption.backlog says that the unsent events are in the table. In that case, a row has to meet these requirements:
-- - It is waiting, which means that the program that published the table before the adoption would send it.
-- - It does not meet adoption.presumed_sent, the condition for rows that the adoption treats as already sent.
-- - If the adoption lists its forwarded rows in outbox_adoption_rows, the row is not listed there as forwarded.
--
-- If the trigger was missing for a while (has_gap), the application may have reused a listed ID for a new event. The row is
-- then also compared with the fingerprint in the list. A fingerprint consists of three hashes. The first covers the
-- aggregate ID and the event type, and must match. The second covers the creation time, and the third covers the payload. A
-- migration of the application's table can change the text of the time or of the payload, so a difference in one of these
-- two is tolerated. If both differ, the row counts as a new event. With send_updates, a different payload alone makes the
-- row a new event.
CREATE FUNCTION outbox_template_unsent(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN adoption.backlog <> 'table' THEN 'false' ELSE concat_ws(' AND ',
    outbox_home.outbox_template_waiting(adoption),
    '(' || adoption.presumed_sent || ') IS NOT TRUE',
    CASE adoption.tracking WHEN 'list' THEN format(
      'NOT EXISTS (SELECT FROM %s AS listed WHERE listed.adoption_id = %L AND listed.source_id = new.%I::text COLLATE "C" AND %s)',
      $name$outbox_home.outbox_adoption_rows$name$, adoption.id, adoption.columns ->> 'id',
      -- A migration can change the text of the time or of the payload. If both differ, it is another event.
      format(CASE WHEN adoption.has_gap IS NOT TRUE THEN 'listed.fingerprint IS NOT NULL'
                  WHEN adoption.send_updates THEN 'listed.fingerprint[1] = (%1$s)[1] AND listed.fingerprint[3] = (%1$s)[3]'
                  ELSE 'listed.fingerprint[1] = (%1$s)[1] AND (listed.fingerprint[2] = (%1$s)[2] OR listed.fingerprint[3] = (%1$s)[3])' END,
             outbox_home.outbox_template_fingerprint(adoption))) END) END
$function$;

COMMENT ON FUNCTION outbox_template_unsent(outbox_adoptions) IS
  'Private: the condition for waiting rows that have not been forwarded.';
