-- Shows the state of each registered outbox: its relay, how late its events are, and any problem that needs an operator.
-- Operators, the monitor and outboxctl read this view. The function outbox_read_status computes its rows.
--
-- These columns need an explanation:
--
-- - relay is the kind of relay that has registered in outbox_registry. It is "unknown" until a relay has registered, and
--   "switching" once both a CDC relay and a polling relay have registered.
-- - slot_name and publication_name are the names in outbox_registry. If the outbox has several shards, each shard's slot
--   and publication have that name plus a suffix for the shard. The column slots lists the full names of the slots.
-- - max_event_age is an upper bound on the age of the undelivered events. The paragraph after this list explains how it is
--   computed under CDC.
-- - relay_delay is computed like max_event_age, but ignores parked events. It includes the other held events.
-- - heartbeat_age shows whether the CDC relays still write heartbeats. The view takes the newest heartbeat of each shard,
--   and reports the age of the oldest of these.
-- - possible_gap is the latest reason why events may have been lost.
-- - quarantined_events counts how often an event was quarantined. An event that the relay sends to the quarantine topic
--   twice is counted twice.
--
-- Under CDC, the view estimates the age of the undelivered events from heartbeats. Once the relay has delivered a
-- heartbeat, every event that it still has to send was committed after that heartbeat. Even on an idle outbox, this age can
-- reach two heartbeat intervals. If an event in outbox_held is older, its age counts instead.
CREATE VIEW outbox_status AS SELECT * FROM outbox_home.outbox_read_status();

COMMENT ON VIEW outbox_status IS
  'One row per outbox. Query it on the primary, as a member of outbox_monitor, outbox_housekeeper, outbox_relay or outbox_poller.';
COMMENT ON COLUMN outbox_status.relay IS 'unknown, cdc, polling or switching.';
COMMENT ON COLUMN outbox_status.slot_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.publication_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.max_event_age IS
  'An upper bound on the age of undelivered events. Under CDC, the age of the newest heartbeat that the slowest shard has delivered, or of the oldest held event; up to two heartbeat intervals when idle. Otherwise, the age of the first pending row. NULL if the relay is unknown and no row is pending.';
COMMENT ON COLUMN outbox_status.problem IS 'What needs an operator now, and what to do. NULL if nothing does.';
COMMENT ON COLUMN outbox_status.possible_gap IS
  'The latest reason why events may have been lost, such as a restore or failover that can undo commits. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_status.slots IS 'The slot of each shard, in shard order.';
COMMENT ON COLUMN outbox_status.relay_delay IS
  'max_event_age without parked events. Events that wait behind a parked one or for their topic count. NULL if unknown.';
COMMENT ON COLUMN outbox_status.heartbeat_age IS
  'The age of the newest heartbeat, delivered or not, of the shard where that is oldest. NULL if a shard has none, or under polling.';
COMMENT ON COLUMN outbox_status.parked_events IS
  'Events that the relay has parked. parked_event_id and parked_reason describe the oldest.';
COMMENT ON COLUMN outbox_status.publish_errors IS 'Publish errors that the relay has reported. It never decreases.';
COMMENT ON COLUMN outbox_status.last_publish_error IS 'The cause of the latest publish error. It contains no payload.';
COMMENT ON COLUMN outbox_status.quarantined_events IS
  'Events quarantined since outbox_clear_quarantine was last called. A redelivered event counts again.';
COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, relay_unknown, polled_with_slot, slot_dropped, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_undecodable, slot_stalled, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, rows_unsettled, held_stranded, topic_held, topic_denied, topic_missing, topic_unavailable, sequence_cached, sequence_restarted, order_trigger_off and order_move_failed.';
COMMENT ON COLUMN outbox_status.parked_events_estimated IS 'Whether parked_events is an estimate, which it is above 10,000 under CDC.';
COMMENT ON COLUMN outbox_status.pending_rows IS 'Rows whose events Kafka is not known to have. A number above 10,000 is an estimate.';
COMMENT ON COLUMN outbox_status.table_bytes IS 'The size of the outbox on disk, with its indexes and partitions.';
