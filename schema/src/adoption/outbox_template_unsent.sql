-- Returns the SQL condition for the rows of an adopted table (see outbox_adopt) that still have to be forwarded to the
-- outbox. outbox_template_backlog selects these rows, and outbox_count_unsent counts them.
--
-- Before the adoption, another program published the table's rows. adoption.backlog says where that program's unsent events
-- were at the time of the adoption. If they were in a slot, or if no existing row was to be sent, the condition is "false".
-- If they were in the adopted table, a row has to meet all of these requirements:
-- - The row is waiting, which means that the other program would send it.
-- - The row does not meet adoption.presumed_sent, the condition for rows that the adoption treats as already sent.
-- - The row is not listed as forwarded in outbox_adoption_rows. This requirement applies only to an adoption that keeps
--   such a list.
--
-- For the last requirement, it is normally enough to look up the row's ID in the list, because the adopted table's trigger
-- deletes a row's entry when the row is deleted. But suppose that the trigger was missing for a while (has_gap). The
-- application may then have deleted a listed row, and reused its ID for a new event. To detect that, the condition also
-- compares the row with the fingerprint in the list's entry. A fingerprint consists of three hashes: one of the aggregate
-- ID and the event type, one of the creation time, and one of the payload. A row with a listed ID counts as a new event in
-- these cases:
-- - Its aggregate ID or its event type differs.
-- - Both its creation time and its payload differ. A difference in only one of the two is tolerated, because a migration of
--   the application's table can change the text of the time or of the payload.
-- - Its payload differs, and the adoption also sends updates of rows (send_updates).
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
