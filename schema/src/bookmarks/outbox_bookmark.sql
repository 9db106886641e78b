-- Reads a bookmark, which is the stored point at which a repeated scan can start (see the table outbox_bookmarks). The
-- functions that run such scans call this function. of_subject names the kind of scan, and of_scope names the outbox, shard
-- or slot.
--
-- A scan that starts at the bookmark would miss rows that were later added before that point. Each bookmark is therefore
-- stored with a "basis", which is a value that changes whenever such rows may have been added. The caller computes the
-- current value, and passes it as current_basis.
--
-- The result is NULL if the scan has to start at the beginning. That is the case if the bookmark does not exist, has
-- expired, was stored with a different basis, or was stored before the server's last start. The result is also NULL on a
-- standby, because outbox_bookmarks is an unlogged table, which a standby cannot read.
--
-- to_maintain is true if the caller is the relay that maintains the bookmark. A bookmark expires after 10 minutes for that
-- relay, which then scans from the beginning and renews the bookmark. For other readers, the bookmark expires only after 15
-- minutes, so the relay renews it before they would have to scan from the beginning too.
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
