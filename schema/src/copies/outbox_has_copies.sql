-- Returns whether any outbox that uses the given slot has a safety copy. A safety copy is a row of outbox_copies, from
-- which an event can be restored if the slot is lost. An outbox with several shards has one slot for each shard, and the
-- function looks at the copies of all its shards.
--
-- Callers such as outbox_beat use the result to skip the restoring and deleting of copies when there are none.
CREATE FUNCTION outbox_has_copies(slot text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT EXISTS (
    SELECT FROM outbox_home.outbox_shards AS served, LATERAL (SELECT FROM outbox_home.outbox_copies WHERE outbox_table = served.outbox_table LIMIT 1) AS copy
    WHERE slot_name = slot)
$function$;

COMMENT ON FUNCTION outbox_has_copies(text) IS 'Private: whether an outbox of a slot has safety copies.';
