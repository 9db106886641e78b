-- Records a possible gap for each outbox of a slot. A gap is a period whose events may not have reached Kafka. The view
-- outbox_status shows "reason" and the period of the gap to the operator. outboxctl calls this function, and so do the
-- functions that find that a slot is lost, cannot be decoded or has been advanced.
--
-- is_slot_loss is true if the slot has lost events. A lost event can still be restored if it has a safety copy, which is a
-- backup in the table outbox_copies. That has two consequences:
-- - The gap omits the time during which writers stored copies.
-- - The function clears outbox_copying.read_from. That column holds the LSN since which the slot has skipped no WAL, and
--   outbox_restore_copies restores only the copies before that LSN. Clearing the column makes the copies of the lost events
--   "due" for restoring too.
--
-- Below, an event is called safe if Kafka has acknowledged it, or if outboxctl spill has moved or copied it into a table.
-- For each outbox, the function does the following:
--
-- 1. It skips an outbox that does not use the slot. The registry has a default slot name even for such an outbox, so the
--    name alone proves nothing. A polled outbox is always skipped. An outbox without a registered relay is skipped if its
--    publication exists and the outbox table is not published.
-- 2. If is_slot_loss is true, it computes copied_since, the time from which every event has a safety copy. copied_since
--    stays NULL if the copies cannot be relied on. For example, the write functions may lack the current code for storing
--    copies, because a schema migration was unable to regenerate them. Or some role may be able to write events without the
--    write functions, and so without copies.
-- 3. It skips the outbox if every event before copied_since is safe. The later events have copies, so nothing is missing.
-- 4. It stores the reason in outbox_registry.
-- 5. It stores the start of the gap in outbox_gap_starts, if that time is known. The start is the time up to which every
--    event is safe. A start that lies in the future is deleted, because it was recorded before the server's clock was set
--    back.
-- 6. It stores the end of the gap, which is copied_since or the present, whichever is earlier. If the operator has not
--    cleared an earlier gap, the stored period covers both gaps.
CREATE FUNCTION outbox_record_gap(slot text, reason text, is_slot_loss boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  noted CONSTANT timestamptz := clock_timestamp();
  entry outbox_home.outbox_registry;
  copied_since timestamptz;
  direct_writers text;
BEGIN
  FOR entry IN
    SELECT registered.* FROM outbox_home.outbox_registry AS registered JOIN outbox_home.outbox_shards AS shard USING (outbox_table)
    WHERE shard.slot_name = slot AND shard.relay <> 'polling'
      -- An outbox has a slot name by default, also if it never uses a slot.
      AND (shard.relay <> 'unknown' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = shard.outbox_table)
           OR EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name AND puballtables)
           OR NOT EXISTS (SELECT FROM pg_publication WHERE pubname = shard.publication_name))
    FOR UPDATE OF registered
  LOOP
    SELECT greatest(starts, enabled_at) INTO copied_since
    FROM outbox_home.outbox_copying AS state,
      outbox_home.outbox_copying_starts(state, (SELECT copy_after FROM outbox_home.outbox_copy_times WHERE outbox_table = entry.outbox_table)) AS starts
    WHERE is_slot_loss AND slot_name = slot AND starts IS NOT NULL AND relay_cluster = outbox_home.outbox_cluster()
      AND NOT outbox_home.outbox_has_future_times(state)
      -- The migration may have been unable to regenerate the write functions.
      AND EXISTS (
        SELECT FROM pg_class JOIN pg_proc ON pronamespace = relnamespace AND proname = (relname || '_write')::name
        WHERE pg_class.oid = entry.outbox_table AND strpos(prosrc, outbox_home.outbox_template_copy_setting(entry.outbox_table)) > 0);
    direct_writers := CASE WHEN copied_since IS NOT NULL THEN outbox_home.outbox_direct_writers(entry.outbox_table) END;
    IF direct_writers IS NOT NULL THEN
      copied_since := NULL;
    END IF;
    CONTINUE WHEN copied_since <= outbox_home.outbox_secured_until(slot);

    UPDATE outbox_home.outbox_registry
    SET possible_gap = concat(reason, ', and events have no safety copies if they were written with INSERT and DELETE, as these roles can: ' || direct_writers),
        possible_gap_at = noted
    WHERE outbox_table = entry.outbox_table;
    INSERT INTO outbox_home.outbox_gap_starts (outbox_table, since)
    SELECT entry.outbox_table, min(secured) FROM outbox_home.outbox_shards, outbox_home.outbox_secured_until(slot_name) AS secured
    WHERE outbox_table = entry.outbox_table AND entry.possible_gap IS NULL AND outbox_home.outbox_is_plain_name(entry.publication_name)
    HAVING count(secured) = count(*) AND count(*) > 0
    ON CONFLICT DO NOTHING;
    DELETE FROM outbox_home.outbox_gap_starts WHERE outbox_table = entry.outbox_table AND since > clock_timestamp(); -- of a former clock
    -- The period includes an earlier gap that has not been cleared.
    UPDATE outbox_home.outbox_gap_starts
    SET noted_at = noted,
        until = greatest(least(copied_since, noted), CASE WHEN noted_at = entry.possible_gap_at THEN until ELSE entry.possible_gap_at END)
    WHERE outbox_table = entry.outbox_table;
  END LOOP;
  UPDATE outbox_home.outbox_copying SET read_from = NULL, copied_lsn = NULL WHERE slot_name = slot AND is_slot_loss;
END
$function$;

COMMENT ON FUNCTION outbox_record_gap(text, text, boolean) IS
  'Private: records a possible gap for the outboxes of a slot. If the slot has lost its events, the gap omits the time with safety copies, and those become due.';

-- Returns the names of the roles that may insert and delete an outbox's rows directly, or NULL if there are none. Such a
-- role can write a transient event without the write functions, and that event gets no safety copy. outbox_record_gap calls
-- this function to decide whether it can rely on the copies.
--
-- A login role counts as having the privileges of every role of which it is a member. This applies even without
-- inheritance, because the login role can use SET ROLE. The exception is a membership that allows neither inheritance nor
-- SET ROLE. From PostgreSQL 16 on, the creator of a role gets such a membership, which only lets the creator administer the
-- role.
--
-- The function also lists every role, including PUBLIC, to which DELETE on the table has been granted, even if that role
-- may not insert. This rule does not apply to the table's owner or to the role outbox_housekeeper.
--
-- A superuser can bypass all of our checks anyway, so being a superuser is not a reason to be listed. A superuser is listed
-- only because of such a grant, or as a member of a role that may insert and delete the rows.
CREATE FUNCTION outbox_direct_writers(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH RECURSIVE acting (login, role) AS (
    SELECT oid, oid FROM pg_roles WHERE rolcanlogin
    UNION
    SELECT login, roleid FROM acting JOIN pg_auth_members AS membership ON member = role
    -- From PostgreSQL 16 on, the creator of a role is a member that can only administer it.
    WHERE NOT to_jsonb(membership) @> '{"inherit_option": false, "set_option": false}'),
  writers (name) AS (
    SELECT login::regrole::text FROM acting JOIN pg_roles ON pg_roles.oid = role WHERE NOT rolsuper
    GROUP BY login HAVING bool_or(has_any_column_privilege(role, outbox, 'INSERT')) AND bool_or(has_table_privilege(role, outbox, 'DELETE'))
    UNION
    SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END FROM pg_class, aclexplode(relacl)
    WHERE oid = outbox AND privilege_type = 'DELETE' AND grantee <> relowner AND pg_get_userbyid(grantee) !~ '^outbox_housekeeper(_|$)')
  SELECT string_agg(name, ', ' ORDER BY name) FROM writers
$function$;

COMMENT ON FUNCTION outbox_direct_writers(regclass) IS
  'Private: the roles that can write transient events without the write functions, and so without safety copies. NULL if there is none.';
