-- Returns the state of each given row, in the order of the two parallel arrays. A row that the relay still has to send is
-- "in_table" or "in_slot", depending on which of the two supplies it. A row that the slot supplies is "held_from_slot"
-- while its event is held. A row in outbox_removed is "removed", and so is a missing row that an entry for unknown
-- rows covers. Any other row is "done" if it is published, held or acknowledged, and "gone" if the table does not have it.
CREATE FUNCTION outbox_cdc_states(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS SETOF text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  RETURN QUERY EXECUTE format(
    $query$SELECT coalesce((
       SELECT CASE WHEN %1$s THEN (CASE WHEN %2$s THEN 'in_table' ELSE 'in_slot' END) WHEN NOT %2$s AND %3$s THEN 'held_from_slot'
                   WHEN event.published_at IS NOT NULL AND %5$s THEN 'removed' ELSE 'done' END
       FROM %4$s AS event
       WHERE event.id = given.id AND (given.position IN (event.position, event.first_position)) IS TRUE LIMIT 1),
       CASE WHEN %5$s OR given.position <= (
         SELECT max(last_position) FROM %6$s WHERE outbox_table = $3 AND position = -9223372036854775808
           AND lsn >= (SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = $4)) THEN 'removed' ELSE 'gone' END)
     FROM unnest($1, $2) WITH ORDINALITY AS given (position, id, number) ORDER BY number$query$,
    outbox_home.outbox_waiting_condition(outbox), outbox_home.outbox_table_condition(slot, outbox), outbox_home.outbox_held_condition(outbox), outbox,
    format('EXISTS (SELECT FROM %s AS listed WHERE (listed.outbox_table, listed.position, listed.id) = ($3, given.position, given.id) OFFSET 0)',
           $name$outbox_home.outbox_removed$name$),
    $name$outbox_home.outbox_removed$name$)
  USING positions, ids, outbox, slot;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_states(text, regclass, bigint[], uuid[]) IS
  'Private: whether each of the given rows still waits for the CDC relay.';

-- Lets a connector of 0.9.0 keep delivering between the migration and the replacement of its plugin.
CREATE FUNCTION outbox_cdc_row_states(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS SETOF text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN state IN ('in_table', 'in_slot') THEN 'waiting' WHEN state IN ('gone', 'removed') THEN 'gone' ELSE 'done' END
  FROM outbox_home.outbox_cdc_states(slot, outbox, positions, ids) AS state
$function$;

COMMENT ON FUNCTION outbox_cdc_row_states(text, regclass, bigint[], uuid[]) IS 'Private: outbox_cdc_states for a connector of 0.9.0.';
