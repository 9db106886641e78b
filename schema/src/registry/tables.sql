-- Lists the outboxes, each with its slot, its publication and its kind of relay. The write functions are generated from
-- these rows, and the relays update the rows when they register. These columns need an explanation:
--
-- - slot_name and publication_name lack the suffix of a shard. The view outbox_shards has the full names.
-- - relay is "cdc" or "polling" once a relay of that kind has registered, and "switching" once relays of both kinds have
--   registered. relay_since is the time at which that value, or the slot, was last changed.
-- - possible_gap and possible_gap_at are the reason and the time of the latest warning that events may have been lost.
-- - adopted_publication names the publication of an earlier connector, if outbox_adopt took it over together with that
--   connector's slot. Other programs may need the updates and deletes that this publication includes, so outboxctl neither
--   restricts the publication to inserts nor drops it.
-- - publish_errors, publish_error, publish_error_at and quarantined_events hold what the relays report through
--   outbox_relay_report.
-- - binary_payloads is true once a relay has reported that it can publish binary payloads and tombstones. A call of
--   outbox_allow_binary can also set the column, before a relay has started.
-- - text_only_relays lists the relays that have reported that they cannot publish binary payloads and tombstones. A CDC
--   relay is listed under its slot's name, and the polling relay as "polling relay". The write functions refuse binary
--   payloads and tombstones while a listed relay serves the outbox. The entry of a former relay has no effect.
CREATE TABLE outbox_registry (
  outbox_table        regclass    NOT NULL,
  slot_name           text        NOT NULL,
  publication_name    text        NOT NULL,
  shards              integer     NOT NULL,
  relay               text        NOT NULL DEFAULT 'unknown',
  relay_since         timestamptz NOT NULL DEFAULT now(),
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
COMMENT ON COLUMN outbox_registry.possible_gap IS
  'The latest reason why events may have been skipped. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_registry.adopted_publication IS
  'Private: the publication that outbox_adopt took over with a slot. Others may need its updates and deletes.';
COMMENT ON COLUMN outbox_registry.binary_payloads IS
  'A relay, or outbox_allow_binary, has declared that binary payloads and tombstones are carried.';
COMMENT ON COLUMN outbox_registry.text_only_relays IS
  'The relays that have declared that they cannot carry them: slot names, and "polling relay". Only current relays count.';
