-- Deletes the obsolete flags of an outbox. A flag is a row of outbox_fallback that marks an outbox row as a fallback row.
-- It is obsolete when that outbox row has been deleted or marked as published. outbox_resend calls this function after it
-- has sent the unpublished rows again.
CREATE FUNCTION outbox_prune_flags(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  EXECUTE format(
    'DELETE FROM %s AS flag WHERE outbox_table = $1 AND NOT EXISTS (
       SELECT FROM %s WHERE id = flag.id AND position = flag.position AND published_at IS NULL)',
    $name$outbox_home.outbox_fallback$name$, outbox)
  USING outbox;
END
$function$;

COMMENT ON FUNCTION outbox_prune_flags(regclass) IS
  'Private: deletes the flags of fallback rows that were resent, published or deleted.';
