-- Only recovery adds flags with old LSNs, and it calls outbox_void_flag_bookmarks in the same transaction.
CREATE FUNCTION outbox_flag_basis(outbox regclass) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
BEGIN
  IF pg_is_in_recovery() THEN
    RETURN NULL;
  END IF;
  RETURN coalesce((SELECT basis FROM outbox_home.outbox_bookmarks WHERE subject = 'old flags' AND scope = outbox::oid::text), '');
END
$function$;

COMMENT ON FUNCTION outbox_flag_basis(regclass) IS 'Private: the basis of the bookmarks in outbox_fallback.';
