CREATE TABLE outbox_discarded (
  outbox_table regclass NOT NULL,
  id uuid NOT NULL,
  PRIMARY KEY (outbox_table, id)
);

COMMENT ON TABLE outbox_discarded IS
  'Private: the events that outbox_discard has marked as published without sending them.';
