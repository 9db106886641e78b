-- Returns whether every event in a slot's WAL has, or had until its delivery, a row in one of the slot's outboxes. Only then
-- may the relay advance the slot without reading it. The caller checks that the publication has no other outbox. The proof:
--
-- 1. outbox_removed is complete, and has no entry since the slot's restart_lsn.
-- 2. No published table or partition has been dropped, detached or truncated since the slot's position.
CREATE FUNCTION outbox_cdc_may_advance(slot text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_note_published_files(slot);
  RETURN EXISTS (
    SELECT FROM pg_replication_slots AS s JOIN outbox_home.outbox_slots AS known ON known.slot_name = s.slot_name
    WHERE s.slot_name = slot AND s.restart_lsn IS NOT NULL AND (s.confirmed_flush_lsn < known.file_lost_at) IS NOT TRUE
      AND NOT EXISTS (
        SELECT FROM outbox_home.outbox_served_by(slot) AS served
        WHERE NOT outbox_home.outbox_lists_removed(slot, served.outbox)
           OR EXISTS (SELECT FROM outbox_home.outbox_removed WHERE outbox_table = served.outbox AND lsn >= s.restart_lsn)));
END
$function$;

COMMENT ON FUNCTION outbox_cdc_may_advance(text) IS 'Private: whether a slot has no event that exists only in the WAL.';

-- Records the data files of a slot's published tables, and the end of the WAL whenever one of them has disappeared.
CREATE FUNCTION outbox_note_published_files(slot text) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots AS known
  SET published_files = present.files,
      file_lost_at = CASE WHEN NOT known.published_files <@ present.files THEN outbox_home.outbox_wal_end() ELSE known.file_lost_at END
  FROM (
    SELECT ARRAY(
      SELECT relfilenode FROM outbox_home.outbox_slots JOIN pg_publication AS p ON pubname = relay_publication
      JOIN pg_publication_rel ON prpubid = p.oid LEFT JOIN pg_inherits ON inhparent = prrelid
      JOIN pg_class AS class ON class.oid = coalesce(inhrelid, prrelid)
      WHERE slot_name = slot AND relname <> 'outbox_heartbeat' ORDER BY 1)) AS present (files)
  WHERE known.slot_name = slot AND known.published_files IS DISTINCT FROM present.files
$function$;

COMMENT ON FUNCTION outbox_note_published_files(text) IS 'Private: part of outbox_cdc_may_advance.';
