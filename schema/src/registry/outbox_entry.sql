-- Returns an outbox's row of outbox_registry, or NULL if the table is not registered. Other functions and the scripts in
-- admin/ use it to look up the outbox's slot, publication and kind of relay.
CREATE FUNCTION outbox_entry(outbox regclass) RETURNS outbox_registry
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT * FROM outbox_home.outbox_registry WHERE outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_entry(regclass) IS 'Private: the registry''s row of an outbox, or NULL.';
