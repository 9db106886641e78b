-- The one-table setup: an outbox table and a publication of its inserts. See docs/guides/one-table.md.
--
-- Run this file as the owner of the database, with psql or as a migration. It can run in one
-- transaction. Then run repair.sql, which creates the replication slot. Until then, OutboxWriter keeps
-- its events in the table.
--
-- The table is created in the first schema of the search path. These settings change the other names:
--
--   outbox.service_role      the role that writes events; the default is my_service
--   outbox.publication_name  the default is outbox
--   outbox.slot_name         the default is the publication's name
--
--   psql -v ON_ERROR_STOP=1 -1 -c "SET outbox.service_role = 'shop'" -f outbox.sql

CREATE TABLE outbox (
  id             uuid        PRIMARY KEY,
  aggregate_type text        NOT NULL,
  aggregate_id   text        NOT NULL,
  event_type     text        NOT NULL,
  payload        jsonb       NOT NULL,
  headers        jsonb       NOT NULL DEFAULT '{}',
  created_at     timestamptz NOT NULL DEFAULT now(),
  -- A time in the year 3000 or later marks a row that stayed, because no slot would have carried it.
  published_at   timestamptz,

  -- These constraints refuse the rows that would stop the connector, and with it every topic.
  CONSTRAINT outbox_aggregate_type_topic_name CHECK (aggregate_type !~ '[^a-zA-Z0-9._-]|^[.]{0,2}$' AND length(aggregate_type) <= 242),
  CONSTRAINT outbox_aggregate_id_not_blank CHECK (aggregate_id ~ '[^ \t-\r]'),
  CONSTRAINT outbox_event_type_not_blank CHECK (event_type ~ '[^ \t-\r]'),
  CONSTRAINT outbox_headers_object_without_reserved_names CHECK (headers @@ 'strict $.type() == "object" &&
    !exists($.keyvalue().key ? (@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect(?![.]outbox[.]payload$)"))'),
  CONSTRAINT outbox_key_and_headers_size CHECK (octet_length(aggregate_id || event_type || headers::text) <= 65536),
  -- This header marks a binary payload, which is a string in Base64, or a tombstone, which is null.
  CONSTRAINT outbox_payload_format CHECK (headers -> '__connect.outbox.payload' IS NULL
    OR concat(headers -> '__connect.outbox.payload', payload)
      ~ '^("bytes""([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}[A-Za-z0-9+/=]=)?"|"tombstone"null)$'),
  -- Replace this constraint if you raise the limits of the writer, the connector and the topics.
  CONSTRAINT outbox_payload_size CHECK (
    octet_length(payload::text) <= CASE WHEN headers -> '__connect.outbox.payload' IS NULL THEN 900000 ELSE 1200002 END)
-- The service deletes each row at once. Vacuum would then truncate the empty table under an exclusive
-- lock, which cancels queries on a standby.
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

DO $setup$
DECLARE
  service     text := coalesce(quote_ident(nullif(current_setting('outbox.service_role', true), '')), 'my_service');
  publication text := coalesce(nullif(current_setting('outbox.publication_name', true), ''), 'outbox');
  slot        text := coalesce(nullif(current_setting('outbox.slot_name', true), ''), publication);
  other       text;
BEGIN
  -- Default privileges would let other roles publish, read and delete events.
  FOR other IN
    SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
    FROM pg_class, aclexplode(relacl) WHERE oid = 'outbox'::regclass AND grantee <> relowner
  LOOP
    EXECUTE format('REVOKE ALL ON outbox FROM %s', other);
  END LOOP;

  -- The service deletes a row by its ID, and the monitor counts the rows that stayed. Neither can read
  -- a payload. The connector reads the WAL, and needs no privilege on the table.
  EXECUTE format('GRANT INSERT, DELETE, SELECT (id) ON outbox TO %s', service);
  GRANT SELECT (created_at, published_at) ON outbox TO pg_monitor;
  IF NOT has_schema_privilege('public', current_schema(), 'USAGE') THEN
    EXECUTE format('GRANT USAGE ON SCHEMA %I TO %s, pg_monitor', current_schema(), service);
  END IF;

  IF EXISTS (SELECT FROM pg_publication WHERE pubname = publication) THEN
    -- A publication belongs to no schema, so it survives a tool that empties one, such as Flyway's clean.
    EXECUTE format('ALTER PUBLICATION %I ADD TABLE outbox', publication);
  ELSIF EXISTS (SELECT FROM pg_get_replication_slots() JOIN pg_database ON oid = datoid
                WHERE slot_name = slot AND datname = current_database()) THEN
    -- A slot that is older than its publication may be unreadable, so the writer must not rely on it yet.
    RAISE WARNING 'Slot % exists without publication %, so events will stay in the table.', slot, publication
      USING HINT = 'Run schema/one-table/repair.sql, which checks the slot and creates the publication.';
  ELSE
    EXECUTE format('CREATE PUBLICATION %I FOR TABLE outbox WITH (publish = ''insert'')', publication);
    -- This note tells repair.sql that the missing slot has not been lost.
    EXECUTE format('COMMENT ON PUBLICATION %I IS ''Outbox Connect: the first slot is still to come''', publication);
  END IF;
END
$setup$;
