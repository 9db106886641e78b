-- Shows the state of each registered outbox: its relay, how late its events are, and any problem that needs an operator.
-- Operators, the monitor and outboxctl read this view. The function outbox_read_status computes its rows.
--
-- Under CDC, an undelivered event is normally still in the slot, or waits in a table in one of the four ways below. The
-- columns rows_missed and possible_gap report the events that the slot has missed or may have lost.
-- - A fallback row waits in the outbox table, for example because no slot was working when the event was written.
-- - A parked event could not be published, and waits in the table outbox_held until it is retried or discarded.
-- - A held event waits in outbox_held, either behind a parked event or for its topic to become available.
-- - A spilled event waits in outbox_held, because "outboxctl spill" has moved it there from the slot.
--
-- These columns need an explanation:
--
-- - relay is the kind of relay that has registered in outbox_registry. It is "unknown" until a relay has registered, and
--   "switching" once both a CDC relay and a polling relay have registered.
-- - slot_name and publication_name are the names in outbox_registry. If the outbox has several shards, each shard's slot
--   and publication have that name plus a suffix for the shard. The column slots lists the full names of the slots.
-- - max_event_age is an upper bound on the age of the undelivered events. The paragraph after this list explains how it is
--   computed under CDC.
-- - relay_delay is computed like max_event_age, but ignores fallback rows and parked events. It includes spilled and held
--   events.
-- - heartbeat_age shows whether the CDC relays still write heartbeats. The view takes the newest heartbeat of each shard,
--   and reports the age of the oldest of these.
-- - possible_gap is the latest reason why events may have been lost. If the start of the affected period is known, the text
--   also names that period.
-- - quarantined_events counts how often an event was quarantined. An event that the relay sends to the quarantine topic
--   twice is counted twice.
-- - unfinished_check is the code of a problem that has been neither found nor ruled out yet, or NULL. The only such code is
--   rows_missed, which stands for unpublished rows that the slot may never have seen, for example because they are older
--   than the slot. The search for those rows cannot finish at once if the outbox has too many unpublished rows. The CDC
--   connector then continues the search, and examines another 1,000 rows with each heartbeat.
--
-- Under CDC, the view cannot see the events that wait in the WAL, so it estimates their age from heartbeats. A slot
-- delivers in commit order. Once it has delivered a heartbeat, every event that is still in the slot was committed after
-- that heartbeat, and so is younger than the heartbeat. Other undelivered events wait in tables, where the view can read
-- their age. max_event_age is the greatest of these three ages:
--
-- 1. The age of the newest heartbeat that the slowest shard has delivered. Even on an idle outbox, this age can reach two
--    heartbeat intervals.
-- 2. The age of the oldest fallback row.
-- 3. The age of the oldest event in outbox_held.
CREATE VIEW outbox_status AS SELECT * FROM outbox_home.outbox_read_status();

COMMENT ON VIEW outbox_status IS
  'One row per outbox. Query it on the primary, as a member of outbox_monitor, outbox_housekeeper, outbox_relay or outbox_poller.';
COMMENT ON COLUMN outbox_status.relay IS 'unknown, cdc, polling or switching.';
COMMENT ON COLUMN outbox_status.slot_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.publication_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.messages IS 'Whether the relay reads logical decoding messages.';
COMMENT ON COLUMN outbox_status.max_event_age IS
  'An upper bound on the age of undelivered events. Under CDC, the age of the newest heartbeat that the slowest shard has delivered, or of the oldest fallback row or held event; up to two heartbeat intervals when idle. Under polling, the age of the first unpublished row. NULL if the relay is unknown, writes no heartbeats and has no fallback rows.';
COMMENT ON COLUMN outbox_status.fallback_rows IS 'Events that stayed in the table because no working slot existed.';
COMMENT ON COLUMN outbox_status.problem IS 'What needs an operator now, and what to do. NULL if nothing does.';
COMMENT ON COLUMN outbox_status.possible_gap IS
  'The latest reason why events may have been lost, with the period if its start is known. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_status.slots IS 'The slot of each shard, in shard order.';
COMMENT ON COLUMN outbox_status.relay_delay IS
  'max_event_age without fallback rows and parked events. Spilled events count, as do those that wait behind a parked one or for their topic. NULL if unknown.';
COMMENT ON COLUMN outbox_status.heartbeat_age IS
  'The age of the newest heartbeat, delivered or not, of the shard where that is oldest. NULL if a shard has none, or under polling.';
COMMENT ON COLUMN outbox_status.fallback_age IS 'The age of the oldest fallback row.';
COMMENT ON COLUMN outbox_status.parked_events IS
  'Events that the relay has parked. parked_event_id and parked_reason describe the oldest.';
COMMENT ON COLUMN outbox_status.publish_errors IS 'Publish errors that the relay has reported. It never decreases.';
COMMENT ON COLUMN outbox_status.last_publish_error IS 'The cause of the latest publish error. It contains no payload.';
COMMENT ON COLUMN outbox_status.quarantined_events IS
  'Events quarantined since outbox_clear_quarantine was last called. A redelivered event counts again.';
COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, polled_with_slot, slot_retired, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_in_repair, slot_undecodable, slot_unproven, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, probe_lost, rows_unsettled, rows_missed, held_stranded, topic_held, topic_denied, topic_missing and topic_unavailable.';
COMMENT ON COLUMN outbox_status.fallback_rows_estimated IS
  'Whether fallback_rows is an estimate, which it is above 10,000. Zero always means none.';
COMMENT ON COLUMN outbox_status.parked_events_estimated IS 'Whether parked_events is an estimate, which it is above 10,000 under CDC.';
COMMENT ON COLUMN outbox_status.unfinished_check IS
  'The problem code that a backlog has kept from being ruled out so far, or NULL. It is rows_missed while OutboxCdcSource examines 1,000 more rows with each heartbeat. It needs no action.';
