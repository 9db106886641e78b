-- Fails the installation unless the database's encoding is UTF8. The consumer queries the database with the key of every
-- Kafka record. With another encoding, that query would fail if the encoding could not represent the key.
DO $block$
BEGIN
  IF pg_catalog.getdatabaseencoding() <> 'UTF8' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = pg_catalog.format('Tables of the consumer: expected a database in UTF8, found %s.', pg_catalog.getdatabaseencoding()),
      HINT = 'Inbox alone needs only V1 and V2 of migrations/inbox, and V5 for lists. Run those files by hand.';
  END IF;
END
$block$;

-- Lets members of pg_monitor read the consumer, reason and time of each dead letter, but not its record key or event ID.
-- The block below also grants USAGE on the schema, without which the grant on the table would have no effect.
GRANT SELECT (consumer, reason, parked_at) ON inbox_parked TO pg_monitor;
DO $block$
BEGIN
  IF NOT pg_catalog.has_schema_privilege('pg_monitor', pg_catalog.current_schema(), 'USAGE') THEN
    EXECUTE pg_catalog.format('GRANT USAGE ON SCHEMA %I TO pg_monitor', pg_catalog.current_schema());
  END IF;
END
$block$;
