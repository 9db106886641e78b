-- Stores bookmarks, which record where the relay's repeated scans can start. outbox_set_bookmark writes them, and
-- outbox_bookmark reads them. When the relay has delivered a backlog, the deleted rows leave dead index entries. These stay
-- until VACUUM removes them, which a long-lived snapshot can prevent. Without a bookmark, each scan for the first live row
-- would have to step over all of those entries.
--
-- - subject names the kind of scan, and scope names the outbox, shard or slot that is scanned.
-- - start is the point at which the scan can start, such as an LSN, a position or a time, converted to a number.
-- - basis is a value that changes whenever rows may have been added before start. A reader computes the current value, and
--   ignores the bookmark if the stored value differs.
-- - noted_at is the time at which the bookmark was created or last renewed. Ten minutes later, the relay treats the
--   bookmark as expired, and scans from the beginning again.
-- - server_started is the start time of the server that stored the bookmark. A reader ignores the bookmark if its own
--   server has a different start time, for example because a dump was restored on another server.
--
-- The table is unlogged, so it writes no WAL, and a publication FOR ALL TABLES does not include it. A crash empties the
-- table, but a lost bookmark only makes the next scan slower.
--
-- Some rows are not bookmarks, but hold other state that a crash may safely erase. For example,
-- outbox_advance_waiting_bookmark stores a list of open transactions here, in the column
-- basis. Such a list is needed only until its transactions have ended, and a crash ends them.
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
