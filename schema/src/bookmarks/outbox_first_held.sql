CREATE FUNCTION outbox_first_held(outbox regclass, state text) RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(to_timestamp(outbox_home.outbox_bookmark(
    CASE state WHEN 'spilled' THEN 'spilled' ELSE 'held' END::text, outbox::oid::text, outbox_home.outbox_held_basis(state = 'spilled'), false)), '-infinity');
END
$function$;

COMMENT ON FUNCTION outbox_first_held(regclass, text) IS
  'Private: a time before which no held event in this state was committed.';
