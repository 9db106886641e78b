-- Lists the transactions whose rows the trigger outbox_order could not check or move. outbox_status reports the latest one.
-- Writers only insert here, so they never wait for each other, and the relays delete all but the latest entry of an outbox.
-- position is that of the transaction's first row. The error's message is not stored, because it could quote a payload.
CREATE TABLE outbox_unmoved (
  outbox_table regclass    NOT NULL,
  failed_at    timestamptz NOT NULL,
  position     bigint      NOT NULL,
  error_code   text        NOT NULL,
  PRIMARY KEY (outbox_table, failed_at, position)
);

COMMENT ON TABLE outbox_unmoved IS 'Private: the transactions that have committed although the trigger outbox_order failed.';
