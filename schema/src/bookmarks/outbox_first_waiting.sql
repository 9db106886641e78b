CREATE FUNCTION outbox_first_waiting(outbox regclass) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beginning CONSTANT bigint := -9223372036854775807;
  start bigint;
BEGIN
  IF (outbox_home.outbox_entry(outbox)).relay IS DISTINCT FROM 'polling' OR NOT outbox_home.outbox_is_owned(outbox) THEN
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
  'Private: a position below which a polled outbox has no unpublished row.';

-- Returns a value that changes whenever rows may appear before the bookmark of a polled outbox, which is the position at
-- which the search for unpublished rows starts. The value includes the file node of the position sequence, because
-- restarting the sequence replaces its file. It also includes outbox_flag_basis for all shards, which detects restored
-- events: restoring events adds rows with low positions, and also changes that function's result for some shard.
CREATE FUNCTION outbox_waiting_basis(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ', pg_relation_filenode(outbox), pg_relation_filenode(pg_get_serial_sequence(outbox::text, 'position')::regclass),
    outbox_home.outbox_flag_basis(outbox, -1, -1))
$function$;

COMMENT ON FUNCTION outbox_waiting_basis(regclass) IS 'Private: the basis of the bookmark in a polled outbox.';
