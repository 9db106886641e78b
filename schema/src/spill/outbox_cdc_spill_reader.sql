-- Records whether the connector OutboxCdcSource can send the spilled changes of a slot, and returns the slot's state of
-- spilling. The spilled changes are those that "outboxctl spill" has moved from the slot to the table outbox_held.
--
-- A "session" is one connection of the connector to the slot. The connector calls this function whenever it begins a
-- session, and also with each heartbeat. Only one session may read the spilled changes, and a call for a new session makes
-- that session the reader.
--
-- Arguments:
-- - "session" is the ID of the new session. A heartbeat passes NULL, which keeps the current reader.
-- - "refusal" is the reason why the connector's configuration rules out spilling, or NULL if spilling is allowed.
-- - "stored_micros" identifies the offset that Kafka Connect has stored for the connector. It is the commit time in that
--   offset, in microseconds since 1970.
--
-- Results:
-- - "is_offset_stale" is true if the connector must not conclude from the stored offset that the spilled changes were sent.
--   Suppose that a session begins while spilled changes are still waiting, and that the stored offset is X. This function
--   then records X as stale. The result is true in this session and in later ones, until Connect stores a different offset.
-- - "inherited_until" is the number (outbox_held.place) of the last change that was spilled before the database moved to
--   another PostgreSQL cluster. The LSNs of the changes up to this number belong to the old cluster's WAL. The value
--   matters only after such a move.
-- - "end_lsn", "transaction_id" and "micros" are the end LSN, the ID and the commit time of the last spilled transaction.
--   "end_lsn" is NULL if that LSN lies beyond the end of this server's WAL.
CREATE FUNCTION outbox_cdc_spill_reader(slot text, session uuid, refusal text, stored_micros bigint,
  OUT is_offset_stale boolean, OUT inherited_until bigint, OUT end_lsn bigint, OUT transaction_id bigint, OUT micros bigint)
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  INSERT INTO outbox_home.outbox_spills AS known (slot_name, relay_session, obstacle)
  SELECT slot, session, refusal
  WHERE session IS NOT NULL OR NOT EXISTS (SELECT FROM outbox_home.outbox_spills WHERE slot_name = slot AND obstacle IS NOT DISTINCT FROM refusal)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = coalesce(session, known.relay_session), is_served = true, obstacle = refusal;
  UPDATE outbox_home.outbox_spills AS known
  SET offset_micros = CASE WHEN outbox_home.outbox_first_spilled(slot) IS NOT NULL THEN stored_micros ELSE offset_micros END,
      inherited_place = CASE WHEN known.system_identifier <> server.system_identifier THEN last_place ELSE inherited_place END,
      system_identifier = server.system_identifier
  FROM pg_control_system() AS server WHERE slot_name = slot AND session IS NOT NULL;
  SELECT offset_micros = stored_micros, inherited_place,
         CASE WHEN last_lsn <= pg_current_wal_insert_lsn() - '0/0' THEN last_lsn END, last_transaction, last_micros
  FROM outbox_home.outbox_spills WHERE slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_spill_reader(text, uuid, text, bigint) IS
  'Private: declares whether OutboxCdcSource wants spilled events. A session becomes their only reader, and learns the last spilled transaction.';
