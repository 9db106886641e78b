-- Stores the IDs of the events that an operator has discarded, for example with outbox_discard. The row of a discarded
-- event is marked as published, although the event was never sent. A replay, which is an operator's request to send stored
-- events again, uses this table to omit such events unless the operator names them by ID.
CREATE TABLE outbox_discarded (
  outbox_table regclass NOT NULL,
  id uuid NOT NULL,
  PRIMARY KEY (outbox_table, id)
);

COMMENT ON TABLE outbox_discarded IS
  'Private: the events that outbox_discard has marked as published without sending them.';
