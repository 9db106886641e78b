-- Stores a bookmark, which is the point (new_start) at which a repeated scan can start. The functions that maintain
-- bookmarks call it. of_subject names the kind of scan, and of_scope names the outbox, shard or slot.
--
-- current_basis is a value that changes whenever rows may have been added before the bookmark. The bookmark is valid only
-- as long as that value stays the same. The caller must read the basis before it runs the scan that finds new_start. If a
-- row is added during the scan, the stored basis is then already outdated, so the bookmark cannot hide that row.
--
-- A bookmark expires after some minutes (see outbox_bookmark). If "renews" is true, its lifetime starts again. If "renews"
-- is false, a valid bookmark keeps its time of expiry, and is written only if it has moved. Each write leaves an old
-- version of the row, which VACUUM cannot remove while a long-lived snapshot exists.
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
