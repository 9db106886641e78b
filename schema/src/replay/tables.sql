-- Lists the running and the ended replays. A replay republishes events that are still in the outbox table.
-- outbox_replay_start inserts the row of a replay, and outbox_replay_step and outbox_replay_cancel update it.
--
-- - "id" is sent with each replayed event, in the record header outboxReplayId.
-- - "for_consumer" names the one consumer that is to apply the events again. All other consumers skip them. If the column is
--   NULL, every inbox that has already recorded the event skips it.
-- - "follow_ups" is sent in the record header outboxReplayFollowUps. It says what becomes of the events that this consumer
--   writes while it applies them. It is NULL without a consumer, and in a replay that began before outbox V43.
-- - "events" is the number of events that were selected for the replay, and "sent" is the number that have been handed to
--   the relay. If "sent" is lower in a completed replay, the remaining events were deleted from the outbox before the
--   replay reached them.
-- - "rate" is the limit in events per second that outboxctl uses when it resumes an interrupted replay.
CREATE TABLE outbox_replays (
  id           uuid        NOT NULL,
  outbox_table regclass    NOT NULL,
  label        text,
  for_consumer text,
  events       bigint      NOT NULL DEFAULT 0,
  sent         bigint      NOT NULL DEFAULT 0,
  state        text        NOT NULL DEFAULT 'running' CHECK (state IN ('running', 'completed', 'cancelled')),
  started_by   name        NOT NULL DEFAULT session_user,
  started_at   timestamptz NOT NULL DEFAULT now(),
  ended_at     timestamptz,
  rate         integer     CHECK (rate >= 0),
  follow_ups   text        CHECK (follow_ups IN ('publish', 'drop')),

  CONSTRAINT outbox_replays_pkey PRIMARY KEY (id)
);

-- Allows only one running replay per outbox, because two replays at once would interleave the events of an aggregate.
CREATE UNIQUE INDEX outbox_replays_running ON outbox_replays (outbox_table) WHERE state = 'running';

COMMENT ON TABLE outbox_replays IS
  'One row per call of outbox_replay_start. Its id is the record header outboxReplayId.';
COMMENT ON COLUMN outbox_replays.sent IS
  'Events handed to the relay. In a completed replay, the others were deleted before their turn.';
COMMENT ON COLUMN outbox_replays.rate IS
  'The events per second at which outboxctl resumes it; 0 for no limit, NULL for the default. The SQL functions ignore it.';

-- Lists the outbox rows that the running replay of each outbox has yet to send. outbox_replay_start fills the queue, and
-- outbox_replay_step empties it. Housekeeping does not delete an outbox row while it is listed here.
CREATE TABLE outbox_replay_queue (
  outbox_table regclass    NOT NULL,
  position     bigint      NOT NULL,
  id           uuid        NOT NULL,
  created_at   timestamptz NOT NULL,

  CONSTRAINT outbox_replay_queue_pkey PRIMARY KEY (outbox_table, position, id)
);

COMMENT ON TABLE outbox_replay_queue IS 'Private: the rows that the running replay of each outbox has yet to send.';

-- Lists the outbox rows that an open transaction has "unmarked", by setting their published_at back to NULL so that they
-- are published again. The trigger function outbox_note_unmarked adds the entries. When the transaction commits,
-- outbox_replay_unmarked deletes the entries and replays the rows. No entry outlives its transaction, so the table can be
-- unlogged.
CREATE UNLOGGED TABLE outbox_unmarked (LIKE outbox_replay_queue INCLUDING INDEXES);

COMMENT ON TABLE outbox_unmarked IS
  'Private: the rows whose published_at an open transaction has set to NULL. Emptied before it commits.';
