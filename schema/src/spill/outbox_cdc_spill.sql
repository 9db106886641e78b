-- Stores a batch of spilled changes in outbox_held. A change is an insert or a logical decoding message. To spill changes
-- is to move them from a stalled slot into that table, so that PostgreSQL can release their WAL. The command "outboxctl
-- spill" calls this function, and must call outbox_cdc_spill_confirm at the end of the same transaction.
--
-- Each array except "relations" has one element per change:
-- - "outboxes" holds the OID of the change's table, or 0 if the change belongs to no registered outbox.
-- - "ids", "lsns" and "transactions" hold the event ID, the LSN and the transaction ID.
-- - "micros" holds the commit time in microseconds since 1970. For 0, the current time is stored.
-- - "changes" holds the pgoutput message with the change itself.
-- - "relation_numbers" holds an index into "relations", which contains the pgoutput messages that describe the tables.
--
-- Each row of outbox_held must belong to an outbox. If a change has 0 in "outboxes", it is therefore stored under one of
-- the slot's outboxes (default_outbox). outbox_cdc_hold does the same when it stores events that the relay cannot send yet.
--
-- The changes get consecutive numbers in the column outbox_held.place, which records their order.
--
-- The column outbox_spills.relay_session identifies the only connection of the relay that may read the spilled changes. The
-- function clears that column. A connector that connected to the slot before this spill therefore has to reconnect before
-- it can read any more spilled changes.
CREATE FUNCTION outbox_cdc_spill(slot text, outboxes bigint[], ids text[], lsns bigint[], transactions bigint[], micros bigint[],
  relation_numbers integer[], relations bytea[], changes bytea[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  place_before bigint;
  -- As in outbox_cdc_hold.
  default_outbox CONSTANT oid := (SELECT min(outbox_table) FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'));
BEGIN
  UPDATE outbox_home.outbox_spills SET last_place = last_place + cardinality(changes), relay_session = NULL WHERE slot_name = slot
  RETURNING last_place - cardinality(changes) INTO STRICT place_before;
  INSERT INTO outbox_home.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, topic, state, attempts, column_names, column_types, column_texts,
    bytes, transaction_id, relation, change)
  SELECT slot, place_before + given.number, coalesce(nullif(given.outbox, 0)::oid, default_outbox), given.id::uuid, '0/0'::pg_lsn + given.lsn,
         CASE given.micros WHEN 0 THEN now() ELSE timestamptz 'epoch' + given.micros * interval '1 microsecond' END, '', 'spilled', 0, '{}', '{}', '{}',
         octet_length(given.change), given.transaction_id, relations[given.relation_number], given.change
  FROM unnest(outboxes, ids, lsns, transactions, micros, relation_numbers, changes)
    WITH ORDINALITY AS given (outbox, id, lsn, transaction_id, micros, relation_number, change, number);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_spill(text, bigint[], text[], bigint[], bigint[], bigint[], integer[], bytea[], bytea[]) IS
  'Private: appends changes of a slot to outbox_held. The transaction must end with outbox_cdc_spill_confirm.';
