CREATE FUNCTION outbox_has_copies(slot text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT EXISTS (
    SELECT FROM outbox_home.outbox_shards AS served, LATERAL (SELECT FROM outbox_home.outbox_copies WHERE outbox_table = served.outbox_table LIMIT 1) AS copy
    WHERE slot_name = slot)
$function$;

COMMENT ON FUNCTION outbox_has_copies(text) IS 'Private: whether an outbox of a slot has safety copies.';
