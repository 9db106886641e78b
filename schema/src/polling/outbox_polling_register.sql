-- Records in outbox_registry that a polling relay reads an outbox, so that the write functions leave every event in the
-- table. Returns a warning for the relay's log, or NULL. The polling relay calls the function when it starts, and then
-- every ten seconds. "carries_bytes" says whether the relay can publish binary payloads and tombstones. If it is NULL, the
-- recorded value stays unchanged.
--
-- If the outbox is not in the registry, the function does nothing. If a CDC relay is already registered, the function sets
-- the outbox's kind of relay to "switching", which means that both kinds of relay have registered.
--
-- The function also does some maintenance. It runs outbox_prune_polled_flags (see below). If the outbox was already
-- registered as polled, it also advances the outbox's bookmarks. A bookmark is the stored point at which a repeated scan
-- can start, such as the scan for unpublished rows.
CREATE FUNCTION outbox_polling_register(outbox regclass, carries_bytes boolean DEFAULT NULL) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  registered CONSTANT text := (outbox_home.outbox_entry(outbox)).relay;
BEGIN
  IF registered IS NULL THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN format('%s does not belong to %I, so its relay cannot be registered. Run admin/1_roles.sql for it.', outbox, current_user);
  ELSIF registered IN ('unknown', 'cdc') THEN
    PERFORM outbox_home.outbox_set_relay(CASE registered WHEN 'cdc' THEN 'switching' ELSE 'polling' END::text, false, outbox);
  END IF;
  PERFORM outbox_home.outbox_note_payloads(outbox, 'polling relay'::text, carries_bytes);
  PERFORM outbox_home.outbox_prune_polled_flags(outbox);
  IF registered = 'polling' AND pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint)) THEN
    PERFORM outbox_home.outbox_advance_flag_bookmark(outbox, shards, shard) FROM outbox_home.outbox_shards WHERE outbox_table = outbox;
    PERFORM outbox_home.outbox_advance_waiting_bookmark(outbox);
  END IF;
  RETURN outbox_home.outbox_relay_problem(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_polling_register(regclass, boolean) IS
  'Private: registers the polling relay, and returns a warning for its log or NULL.';

-- Deletes the obsolete flags of a polled outbox. A flag is an entry in outbox_fallback that tells a CDC relay to read a row
-- from the outbox table instead of from the slot. The flag is obsolete once its outbox row is published or deleted.
--
-- The function outbox_prune_flags has the same purpose, but examines all flags at once. This variant limits its work,
-- because outbox_polling_register calls it repeatedly. It examines the flags in pages of 1,000, and stops after 300 pages
-- or after a page without an obsolete flag. The next call continues after the last page that was examined, or starts at the
-- beginning if this call has reached the end of the flags.
--
-- Several tasks of the polling relay can call the function at the same time, so it tries to take an advisory lock for the
-- outbox. If another task holds the lock, that task is already doing this work, and the function returns at once.
CREATE FUNCTION outbox_prune_polled_flags(outbox regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  page CONSTANT integer := 1000;
  max_pages CONSTANT integer := 300;
  resumed CONSTANT bigint := outbox_home.outbox_bookmark('polled flags'::text, outbox::oid::text, ''::text, true);
  after bigint := coalesce(resumed, -9223372036854775807);
  examined bigint;
  pruned bigint;
BEGIN
  IF NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint)) THEN
    RETURN; -- another task is doing it
  END IF;
  PERFORM FROM outbox_home.outbox_fallback
  WHERE outbox_table = outbox AND lsn >= (
    SELECT min(outbox_home.outbox_first_flag(outbox, shards, shard)) FROM outbox_home.outbox_shards WHERE outbox_table = outbox)
  ORDER BY lsn LIMIT 1;
  IF NOT FOUND THEN
    RETURN;
  END IF;
  FOR number IN 1 .. max_pages LOOP
    EXECUTE format(
      'WITH page AS (SELECT ctid, position, id FROM %1$s WHERE outbox_table = $1 AND position > $2 ORDER BY position LIMIT $3),
       pruned AS (
         DELETE FROM %1$s WHERE ctid = ANY (ARRAY(
           SELECT ctid FROM page
           WHERE NOT EXISTS (SELECT FROM %2$s WHERE id = page.id AND position = page.position AND published_at IS NULL OFFSET 0)))
         RETURNING 1)
       SELECT count(*), max(position), (SELECT count(*) FROM pruned) FROM page', $name$outbox_home.outbox_fallback$name$, outbox)
    INTO examined, after, pruned USING outbox, after, page;
    EXIT WHEN examined < page OR pruned = 0;
  END LOOP;
  IF examined = page OR resumed IS NOT NULL THEN
    PERFORM outbox_home.outbox_set_bookmark('polled flags'::text, outbox::oid::text, ''::text, CASE WHEN examined = page THEN after END::numeric, true);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_prune_polled_flags(regclass) IS 'Private: outbox_prune_flags for a caller that repeats.';
