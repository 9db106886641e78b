CREATE TABLE outbox_registry (
  outbox_table        regclass    NOT NULL,
  slot_name           text        NOT NULL,
  publication_name    text        NOT NULL,
  shards              integer     NOT NULL,
  relay               text        NOT NULL DEFAULT 'unknown',
  relay_since         timestamptz NOT NULL DEFAULT now(),
  messages_until      timestamptz NOT NULL DEFAULT '-infinity',
  publication_entry   text,
  retired_after       bigint,
  possible_gap        text,
  possible_gap_at     timestamptz,
  adopted_publication text,
  publish_errors      bigint      NOT NULL DEFAULT 0,
  publish_error       text,
  publish_error_at    timestamptz,
  quarantined_events  bigint      NOT NULL DEFAULT 0,
  binary_payloads     boolean     NOT NULL DEFAULT false,
  text_only_relays    text[]      NOT NULL DEFAULT '{}',

  CONSTRAINT outbox_registry_pkey PRIMARY KEY (outbox_table),
  CONSTRAINT outbox_registry_relay CHECK (relay IN ('unknown', 'cdc', 'polling', 'switching'))
);

COMMENT ON TABLE outbox_registry IS
  'One row per outbox. Change it with outbox_create and outbox_set_relay, which regenerate the write functions.';
COMMENT ON COLUMN outbox_registry.relay IS
  'cdc or polling once such a connector has registered, switching once both have, otherwise unknown.';
COMMENT ON COLUMN outbox_registry.messages_until IS
  'infinity while the relay reads logical decoding messages, so that <table>_emit writes them. Otherwise the latest commit time of a message that the relay still accepts.';
COMMENT ON COLUMN outbox_registry.publication_entry IS
  'Private: outbox_publication_entry at the CDC relay''s last check.';
COMMENT ON COLUMN outbox_registry.retired_after IS
  'Private: set from recovery/retire_slot.sql until admin/3_slot.sql, while writers keep and flag every row. The last position before that.';
COMMENT ON COLUMN outbox_registry.possible_gap IS
  'The latest reason why events may have been skipped. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_registry.adopted_publication IS
  'Private: the publication that outbox_adopt took over with a slot. Others may need its updates and deletes.';
COMMENT ON COLUMN outbox_registry.binary_payloads IS
  'A relay, or outbox_allow_binary, has declared that binary payloads and tombstones are carried.';
COMMENT ON COLUMN outbox_registry.text_only_relays IS
  'The relays that have declared that they cannot carry them: slot names, and "polling relay". Only current relays count.';
