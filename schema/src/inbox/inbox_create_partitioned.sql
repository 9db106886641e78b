-- Converts the inbox to a table with daily partitions, and creates the partitions for today and the next days_ahead days.
-- An operator calls it. The partition key is message_id, which works because a UUIDv7 begins with a timestamp. The existing
-- table becomes the default partition, so no row is moved. The new parent table gets the owner and the privileges of the
-- existing table.
CREATE FUNCTION inbox_create_partitioned(days_ahead integer DEFAULT 7) RETURNS regclass
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  old CONSTANT regclass := 'inbox'::regclass;
  home CONSTANT regnamespace := (SELECT relnamespace FROM pg_class WHERE oid = old);
  grants text;
BEGIN
  IF (SELECT relkind <> 'p' FROM pg_class WHERE oid = old) THEN
    LOCK TABLE inbox IN ACCESS EXCLUSIVE MODE;
    ALTER INDEX inbox_pkey RENAME TO inbox_default_pkey;
    ALTER INDEX inbox_received_at RENAME TO inbox_default_received_at;
    ALTER TABLE inbox RENAME TO inbox_default;
    EXECUTE format('CREATE TABLE %s.inbox (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING COMMENTS, CONSTRAINT inbox_pkey PRIMARY KEY (consumer, message_id)) PARTITION BY RANGE (message_id)', home, old);
    EXECUTE format('CREATE INDEX inbox_received_at ON %s.inbox (received_at)', home);
    EXECUTE format('COMMENT ON TABLE %s.inbox IS %L', home,
      'The messages that each consumer has applied, partitioned by the day of their IDs. Run inbox_create_partitions daily.');
    EXECUTE format('ALTER TABLE %s.inbox OWNER TO %s', home, (SELECT relowner::regrole FROM pg_class WHERE oid = old));
    FOR grants IN
      SELECT format('GRANT %s ON %s.inbox TO %s%s', privilege_type, home,
                    CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
      FROM pg_class, aclexplode(relacl) WHERE oid = old AND grantee <> relowner
    LOOP
      EXECUTE grants;
    END LOOP;
    EXECUTE format('ALTER TABLE %s.inbox ATTACH PARTITION %s DEFAULT', home, old);
  END IF;
  PERFORM inbox_create_partitions(days_ahead);
  RETURN 'inbox'::regclass;
END
$function$;

COMMENT ON FUNCTION inbox_create_partitioned(integer) IS
  'Partitions the inbox by the day of its UUIDv7 message IDs. The existing table becomes the partition inbox_default. Owner and privileges stay, and the call can be repeated.';
