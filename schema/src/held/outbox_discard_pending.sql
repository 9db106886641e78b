-- Discards a batch of undelivered events. outboxctl selects the events from the result of outbox_pending_events, and passes
-- all batches in one transaction. event_ids and lsns identify the events, and is_last is true for the last batch.
--
-- It settles the rows of held events, and marks the others, which have -1 as their LSN. It records in outbox_discarded the IDs
-- of the rows that stay, because "outboxctl replay" omits those events unless the operator names them. After the last batch,
-- outbox_resume_repaired makes the relays notice the changes.
CREATE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);

  PERFORM outbox_home.outbox_settle_listed(outbox, array_agg(row_position), array_agg(event_id))
  FROM outbox_home.outbox_held WHERE event_id = ANY (event_ids) AND (outbox_table = outbox) IS TRUE;
  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox)
  USING ARRAY(SELECT id FROM unnest(event_ids, lsns) AS given (id, lsn) WHERE lsn = -1);
  EXECUTE format(
    'INSERT INTO %s SELECT $2, id FROM %s WHERE id = ANY ($1) AND published_at >= now() ON CONFLICT DO NOTHING',
    $name$outbox_home.outbox_discarded$name$, outbox)
  USING event_ids, outbox;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: outbox_discard for a batch of outbox_pending_events.';
