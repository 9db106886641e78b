-- Cleans up fallback rows that the CDC relay does not have to read again. A fallback row is an event that stays in the
-- outbox table because the slot cannot deliver it. The connector OutboxCdcSource calls this function when Kafka has
-- acknowledged the rows' events, or when those events have been stored in outbox_held to be sent later.
--
-- Each fallback row has a "flag", which is a row of outbox_fallback that marks the outbox row as a fallback row. The
-- arguments "lsns", "positions" and "ids" are parallel arrays that identify the flags. The function works in four steps:
--
-- 1. It refuses the table "outbox" unless that table is a registered outbox that belongs to the function's owner. The
--    function runs with its owner's privileges, and so do the triggers that it fires. Without this check, a caller could
--    pass another table, and have that table's triggers run with those privileges.
-- 2. It deletes the flags.
-- 3. It deletes the outbox rows of those flags, except for rows that were written in the mode RETAINED.
-- 4. It sets published_at of the RETAINED rows. It skips a row whose event is in outbox_held, because that event has not
--    reached Kafka yet. outbox_cdc_held_outcomes sets published_at when the held event is delivered.
--
-- The function never changes an outbox row that had no flag when the function was called.
--
-- Each flag and each outbox row is looked up by its key instead of with a join. With a join, outdated statistics could make
-- the planner read the whole backlog of fallback rows.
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
  -- Each row is looked up by its key. With a join, outdated statistics can make the planner read the whole backlog.
  EXECUTE format(
    'WITH unflagged AS (
       DELETE FROM %1$s WHERE ctid = ANY (ARRAY(
         SELECT flag.ctid FROM unnest($2, $3, $4) AS given (lsn, position, id), LATERAL (
           SELECT ctid FROM %1$s WHERE (outbox_table, lsn, position, id) = ($1, given.lsn, given.position, given.id) OFFSET 0) AS flag))
       RETURNING position, id, retained),
     marked AS (
       UPDATE %2$s AS event SET published_at = now()
       WHERE id = ANY (ARRAY(SELECT id FROM unflagged WHERE retained)) AND num_nulls(published_at) = 1
         AND ((id, position) IN (SELECT id, position FROM unflagged WHERE retained)) IS TRUE
         AND NOT EXISTS (
           SELECT FROM %3$s AS held
           WHERE held.event_id = event.id AND held.outbox_table::oid::bigint = $1::oid::bigint AND held.place + 0 > 0 OFFSET 0))
     DELETE FROM %2$s
     WHERE id = ANY (ARRAY(SELECT id FROM unflagged WHERE NOT retained))
       AND ((id, position) IN (SELECT id, position FROM unflagged WHERE NOT retained)) IS TRUE',
    $name$outbox_home.outbox_fallback$name$, outbox, $name$outbox_home.outbox_held$name$)
  USING outbox, lsns, positions, ids;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_delivered(regclass, pg_lsn[], bigint[], uuid[]) IS
  'Private: deletes fallback rows that Kafka has acknowledged or that are held, or marks them if they are retained and not held. It never changes an unflagged row.';
