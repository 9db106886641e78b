-- Stores a bookmark, which is the point at which a repeated scan can start. If "renews" is true, the bookmark's lifetime
-- starts again. If it is false, an unchanged bookmark is not written, because a long-lived snapshot would keep VACUUM from
-- removing the old versions of the row.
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
