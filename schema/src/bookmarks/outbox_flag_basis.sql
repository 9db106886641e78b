-- Returns a value that changes whenever flags may have been added before a shard's bookmark. A flag is a row of
-- outbox_fallback that marks a fallback row, and the bookmark is the LSN at which the search for flags starts. Only the
-- recovery of events after a slot problem adds flags with old LSNs. In the same transaction, the recovery calls
-- outbox_void_flag_bookmarks, which changes this
-- value. Such a call is ignored only if it was for a different shard with the same shard count, because that shard's flags
-- cannot belong to this shard.
CREATE FUNCTION outbox_flag_basis(outbox regclass, shards integer, shard integer) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
BEGIN
  IF pg_is_in_recovery() THEN
    RETURN NULL;
  END IF;
  RETURN (
    SELECT coalesce(string_agg(basis, ' ' ORDER BY scope), '') FROM outbox_home.outbox_bookmarks
    WHERE subject = 'old flags' AND starts_with(scope, outbox::oid || ' ')
      -- Only another shard of the same division cannot have added flags for this one.
      AND (scope = concat_ws(' ', outbox::oid, shards, shard) OR split_part(scope, ' ', 2) <> shards::text));
END
$function$;

COMMENT ON FUNCTION outbox_flag_basis(regclass, integer, integer) IS 'Private: the basis of the bookmarks in outbox_fallback.';
