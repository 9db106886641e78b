-- Reads a bookmark. Some functions repeatedly scan a table for its first live row. A bookmark is a stored point, such as an
-- LSN, at which such a scan can start. The scan then need not step over the dead index entries before that point (see the
-- table outbox_bookmarks). of_subject names the kind of scan, and of_scope names the outbox, shard or slot.
--
-- If rows are later added before the bookmark, a scan that starts at the bookmark misses them. Each bookmark is therefore
-- stored with a "basis", which is a value that changes whenever such rows may have been added. The caller computes the
-- current value, and passes it as current_basis.
--
-- The result is NULL if the scan has to start at the beginning. That is the case if the bookmark does not exist, has
-- expired, was stored with a different basis, or was stored before the server's last start. The result is also NULL on a
-- standby, because outbox_bookmarks is an unlogged table, which a standby cannot read.
--
-- to_maintain is true if the caller is the relay that maintains the bookmark. For that relay, a bookmark expires after 10
-- minutes. The relay then scans from the beginning, and renews the bookmark. For other callers, a bookmark expires after 15
-- minutes. The extra 5 minutes let the relay renew the bookmark before those callers have to scan from the beginning too.
CREATE FUNCTION outbox_bookmark(of_subject text, of_scope text, current_basis text, to_maintain boolean) RETURNS numeric
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  lifetime CONSTANT interval := CASE WHEN to_maintain THEN interval '10 minutes' ELSE interval '15 minutes' END;
BEGIN
  IF pg_is_in_recovery() THEN
    RETURN NULL; -- a standby cannot read an unlogged table
  END IF;
  RETURN (
    SELECT start FROM outbox_home.outbox_bookmarks
    WHERE subject = of_subject AND scope = of_scope AND basis = current_basis AND server_started = pg_postmaster_start_time()
      AND noted_at BETWEEN now() - lifetime AND clock_timestamp());
END
$function$;

COMMENT ON FUNCTION outbox_bookmark(text, text, text, boolean) IS
  'Private: where a scan can start, or NULL if it has to start at the beginning.';
