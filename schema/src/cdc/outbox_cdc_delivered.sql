CREATE FUNCTION outbox_cdc_delivered(outbox regclass, lsns pg_lsn[], positions bigint[], ids uuid[])
RETURNS void
LANGUAGE plpgsql
SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  -- The triggers of any other table would run with this function's privileges.
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox of %I.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;
  EXECUTE format(
    'WITH unflagged AS (
       DELETE FROM %1$s AS flag USING unnest($2, $3, $4) AS given (lsn, position, id)
       WHERE flag.outbox_table = $1 AND (flag.lsn, flag.position, flag.id) = (given.lsn, given.position, given.id)
       RETURNING flag.position, flag.id, flag.retained),
     marked AS (
       UPDATE %2$s AS event SET published_at = now() FROM unflagged
       WHERE (event.id, event.position) = (unflagged.id, unflagged.position) AND unflagged.retained AND event.published_at IS NULL
         AND NOT EXISTS (SELECT FROM %3$s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $1) AND held.place + 0 > 0))
     DELETE FROM %2$s AS event USING unflagged
     WHERE (event.id, event.position) = (unflagged.id, unflagged.position) AND NOT unflagged.retained',
    $name$outbox_home.outbox_fallback$name$, outbox, $name$outbox_home.outbox_held$name$)
  USING outbox, lsns, positions, ids;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_delivered(regclass, pg_lsn[], bigint[], uuid[]) IS
  'Private: deletes fallback rows that Kafka has acknowledged or that are held, or marks them if they are retained and not held. It never changes an unflagged row.';
