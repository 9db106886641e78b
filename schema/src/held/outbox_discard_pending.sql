-- Discards a batch of pending events, whether or not they are held or parked. outboxctl passes all batches in one transaction,
-- and is_last is true for the last one. "lsns" is ignored. It stays, because outboxctl of other releases passes it.
--
-- The function deletes transient rows, and marks the others. It records the IDs in outbox_discarded, because "outboxctl replay"
-- omits those events unless the operator names them. A held transient event needs no such entry.
CREATE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  deleted uuid[];
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);

  PERFORM outbox_home.outbox_settle_listed(outbox, array_agg(row_position), array_agg(event_id))
  FROM outbox_home.outbox_held WHERE event_id = ANY (event_ids) AND (outbox_table = outbox) IS TRUE;
  PERFORM set_config('outbox.marking', 'on', true);
  EXECUTE format(
    'WITH gone AS (DELETE FROM %s WHERE id = ANY ($1) AND num_nulls(published_at) = 1 AND transient RETURNING id) SELECT ARRAY(TABLE gone)', outbox)
  INTO deleted USING event_ids;
  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox) USING event_ids;
  PERFORM set_config('outbox.marking', '', true);
  EXECUTE format(
    'INSERT INTO %s SELECT $2, id FROM %s WHERE id = ANY ($1) AND published_at >= now() UNION SELECT $2, unnest($3) ON CONFLICT DO NOTHING',
    $name$outbox_home.outbox_discarded$name$, outbox)
  USING event_ids, outbox, deleted;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: discards a batch of pending events.';
