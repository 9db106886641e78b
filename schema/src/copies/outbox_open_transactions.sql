CREATE FUNCTION outbox_open_transactions() RETURNS text[]
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT ARRAY(
    SELECT backend_xid::text FROM pg_stat_activity
    WHERE datname = current_database() AND backend_xid IS NOT NULL AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
    UNION ALL
    SELECT transaction::text FROM pg_prepared_xacts WHERE database = current_database())
$function$;

COMMENT ON FUNCTION outbox_open_transactions() IS
  'Private: the other transactions of this database that have written something.';
