-- Deletes the obsolete rows of outbox_fallback that belong to an outbox. Each row of that table is called a "flag", and
-- points to a fallback row. A fallback row is an event that stays in the outbox table because the slot cannot deliver it.
--
-- A flag is obsolete when its fallback row has been resent, marked as published or deleted. outbox_resend calls this
-- function after it has resent the unpublished rows through the slot.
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
