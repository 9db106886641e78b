-- Stores safety copies of events that have been decoded from a slot, and returns the number of copies stored. The command
-- "outboxctl spill" calls this function when the command cannot advance the slot. The copies let the events survive if the
-- slot is lost.
--
-- "of_outbox" is the OID of the outbox, and "end_lsn" is an LSN by which all the given events have committed. The four
-- arrays are parallel, and have one element for each event:
-- - lsns: the event's LSN.
-- - micros: the event's commit time, in microseconds since 1970.
-- - is_message: whether the event is a logical decoding message instead of a row.
-- - contents: the content of the message, or for a row a JSON object with the text of each column.
--
-- An event needs no copy if its row is still in the outbox, as a RETAINED row is. Nor does it need one if its writer has
-- already stored a safety copy in outbox_copies. The LSN of a writer's copy lies between the event's LSN and the commit of
-- the event's transaction. The function therefore searches for the writers' copies only between the first event's LSN and
-- "end_lsn".
CREATE FUNCTION outbox_cdc_copy(
  slot text, publication text, of_outbox bigint, lsns bigint[], micros bigint[], end_lsn bigint, is_message boolean[], contents bytea[])
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  served outbox_home.outbox_shards;
  messages_until timestamptz;
  copied bigint;
BEGIN
  SELECT * INTO served FROM outbox_home.outbox_shards WHERE slot_name = slot AND outbox_table = of_outbox::oid AND outbox_home.outbox_is_owned(outbox_table);
  IF NOT FOUND THEN
    RETURN 0;
  END IF;
  PERFORM outbox_home.outbox_track_copies(slot);
  SELECT outbox_home.outbox_cdc_messages_until(slot, publication, concat('outbox.', nspname, '.', relname)) INTO messages_until
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = served.outbox_table;

  -- A writer's copy lies between its event and the commit. A retained row needs none.
  EXECUTE format($copy$
    WITH given AS MATERIALIZED (
      SELECT '0/0'::pg_lsn + lsn AS lsn, number, committed_at, CASE
          WHEN NOT is_message THEN %3$s(($1).outbox_table, convert_from(content, 'UTF8')::jsonb)
          WHEN committed_at <= $7 THEN %4$s(($1).outbox_table, content, committed_at) END AS event
      FROM unnest($2, $3, $5, $6) WITH ORDINALITY AS given (lsn, micros, is_message, content, number),
      LATERAL (SELECT timestamptz 'epoch' + micros * interval '1 microsecond') AS commit (committed_at))
    INSERT INTO %2$s (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
    SELECT ($1).outbox_table, ($1).shards, ($1).shard, lsn, number - 2147483647, committed_at, (event ->> 'id')::uuid, event
    FROM given
    WHERE event IS NOT NULL
      AND NOT EXISTS (SELECT FROM %1$s WHERE id = (given.event ->> 'id')::uuid OFFSET 0)
      AND (event ->> 'id')::uuid NOT IN (
        SELECT event_id FROM %2$s
        WHERE (outbox_table, shards, shard) = (($1).outbox_table, ($1).shards, ($1).shard)
          AND lsn BETWEEN (SELECT lsn FROM given ORDER BY lsn LIMIT 1) AND '0/0'::pg_lsn + $4)
    ON CONFLICT DO NOTHING$copy$,
    served.outbox_table, $name$outbox_home.outbox_copies$name$, $name$outbox_home.outbox_event_of_row$name$, $name$outbox_home.outbox_event_of_message$name$)
  USING served, lsns, micros, end_lsn, is_message, contents, messages_until;
  GET DIAGNOSTICS copied = ROW_COUNT;
  RETURN copied;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_copy(text, text, bigint, bigint[], bigint[], bigint, boolean[], bytea[]) IS
  'Private: stores safety copies of decoded events that are only in the slot, and returns their number. The content of a row is a JSON object of its column texts.';
