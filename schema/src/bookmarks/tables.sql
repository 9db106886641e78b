-- Stores bookmarks, which record where the relay's repeated scans can start. A deleted row stays in its index until VACUUM
-- removes it, and a long-lived snapshot prevents that removal. Without a bookmark, a statement that looks for the first row
-- would have to step over all the dead index entries that a delivered backlog has left.
--
-- The table is unlogged, so it writes no WAL, and joins no publication of all tables. Losing a bookmark costs only
-- time. outbox_note_new_rule also stores a list of open transactions here, and explains why that list may be lost too.
CREATE UNLOGGED TABLE outbox_bookmarks (
  subject        text        NOT NULL,
  scope          text        NOT NULL,
  basis          text        NOT NULL,
  start          numeric,
  noted_at       timestamptz NOT NULL,
  server_started timestamptz NOT NULL,
  PRIMARY KEY (subject, scope)
);

COMMENT ON TABLE outbox_bookmarks IS 'Private: where repeated scans start, so that their cost does not depend on a backlog.';
COMMENT ON COLUMN outbox_bookmarks.scope IS 'The outbox, shard or slot.';
COMMENT ON COLUMN outbox_bookmarks.basis IS 'A value that changes when rows may have been added before start, which voids the bookmark.';
COMMENT ON COLUMN outbox_bookmarks.noted_at IS 'Ten minutes later, the relay scans from the beginning again.';
COMMENT ON COLUMN outbox_bookmarks.server_started IS 'Voids the bookmark in a dump that is restored on another server.';
