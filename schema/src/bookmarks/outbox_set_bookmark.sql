-- Stores a bookmark, which is the point at which a repeated scan of a table can start. Starting there saves the scan from
-- stepping over the dead index entries that delivered events have left. The functions that maintain bookmarks call this
-- function. new_start is the point to store, of_subject names the kind of scan, and of_scope names the outbox, shard or
-- slot.
--
-- A row can later be added in the part of the table that the bookmark skips, and a scan from the bookmark would miss that
-- row. Each bookmark is therefore stored with a "basis" (current_basis). The basis is a value that changes whenever a row
-- may have been added in the skipped part. Readers ignore the bookmark once the basis has changed.
--
-- The caller must read the basis first, and then run the scan that finds new_start. Suppose that a row is added in the
-- skipped part while that scan runs. The basis changes, but the bookmark is stored with the earlier basis. Readers
-- therefore ignore the bookmark, and do not miss the row.
--
-- A bookmark also expires after some minutes (see outbox_bookmark). The argument "renews" decides what happens to an
-- existing bookmark that has the same basis and has not expired:
-- - If "renews" is true, the bookmark's lifetime starts again.
-- - If "renews" is false, the bookmark keeps its time of expiry, and the function updates the bookmark only if new_start
--   differs from the stored point. The function avoids needless updates because each one leaves an old version of the row,
--   which VACUUM cannot remove while a long-lived snapshot exists.
CREATE FUNCTION outbox_set_bookmark(of_subject text, of_scope text, current_basis text, new_start numeric, renews boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  previous CONSTANT numeric := outbox_home.outbox_bookmark(of_subject, of_scope, current_basis, true);
BEGIN
  IF previous = new_start AND NOT renews THEN
    RETURN;
  END IF;
  INSERT INTO outbox_home.outbox_bookmarks AS known (subject, scope, basis, start, noted_at, server_started)
  VALUES (of_subject, of_scope, current_basis, new_start, now(), pg_postmaster_start_time())
  ON CONFLICT (subject, scope) DO UPDATE
  SET basis = excluded.basis, start = excluded.start, server_started = excluded.server_started,
      noted_at = CASE WHEN renews OR previous IS NULL THEN excluded.noted_at ELSE known.noted_at END;
END
$function$;

COMMENT ON FUNCTION outbox_set_bookmark(text, text, text, numeric, boolean) IS
  'Private: moves a bookmark. Read its basis before the scan that finds its start. Unless it is renewed, it keeps its expiry.';
