-- Returns the time at which the event of an outbox's oldest safety copy was written, or NULL if the outbox has no copies. A
-- safety copy is a row of outbox_copies from which an event can be restored if the slot is lost. outboxctl status shows the
-- returned time.
--
-- Deleted copies leave entries in the index until a vacuum removes them, and a search from the start of the index would
-- have to read all those entries. The search therefore starts at the LSN up to which outbox_cdc_settle_copies has deleted
-- copies, if that function has stored such an LSN in outbox_bookmarks.
CREATE FUNCTION outbox_copies_since(outbox regclass) RETURNS timestamptz
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT min(written_at) FROM outbox_home.outbox_shards AS served LEFT JOIN outbox_home.outbox_copying USING (slot_name),
    outbox_home.outbox_bookmark('passed copies'::text, concat_ws(' ', outbox::oid, shards, shard), read_from::text, false) AS start,
    outbox_home.outbox_next_copies(outbox, shards, shard, '0/0'::pg_lsn + coalesce(start, 0), 'FFFFFFFF/FFFFFFFF'::pg_lsn, 1)
  WHERE served.outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_copies_since(regclass) IS
  'Returns when the event of the oldest safety copy was written, or NULL if the outbox has no copies.';
