-- Returns the value of the column "position" at which a search for the unpublished rows of an outbox can start.
-- outbox_advance_waiting_bookmark, outbox_polled_until, and the status queries of outboxctl and the monitor call it.
--
-- The result is normally the outbox's bookmark. The bookmark is a stored position below which all rows have been published,
-- and outbox_advance_waiting_bookmark maintains it. In the following cases, the result is a position before all rows, so
-- that the search starts at the beginning:
-- - The owner of this function does not have the privileges of the outbox's owner.
-- - outbox_bookmark returns no bookmark, for example because the bookmark has expired, or because unpublished rows may have
--   appeared before it (see outbox_waiting_basis below).
-- - The bookmark is higher than the position that the next row will get. Someone has then set the sequence for "position"
--   back, so new rows would appear before the bookmark.
CREATE FUNCTION outbox_first_waiting(outbox regclass) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beginning CONSTANT bigint := -9223372036854775807;
  start bigint;
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN beginning;
  END IF;
  start := outbox_home.outbox_bookmark('waiting'::text, outbox::oid::text, outbox_home.outbox_waiting_basis(outbox), false);
  IF start IS NULL OR start > outbox_home.outbox_last_position(outbox) + 1 THEN -- the sequence can be set back
    RETURN beginning;
  END IF;
  RETURN start;
END
$function$;

COMMENT ON FUNCTION outbox_first_waiting(regclass) IS
  'Private: a position below which an outbox has no unpublished row.';

-- Returns the basis of an outbox's bookmark, for outbox_first_waiting and outbox_advance_waiting_bookmark. The basis
-- is a value that changes whenever unpublished rows may appear before the bookmark. It is stored with the bookmark, and the
-- bookmark is ignored if the current basis differs from the stored one. The basis has two parts:
-- - The file node of the outbox, which changes when the table is truncated or rewritten.
-- - The file node of the sequence for "position", which changes when the sequence is restarted.
CREATE FUNCTION outbox_waiting_basis(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ', pg_relation_filenode(outbox), pg_relation_filenode(pg_get_serial_sequence(outbox::text, 'position')::regclass))
$function$;

COMMENT ON FUNCTION outbox_waiting_basis(regclass) IS 'Private: the basis of the bookmark in an outbox.';
