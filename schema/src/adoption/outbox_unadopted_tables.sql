-- Returns the tables of a publication that look like the outbox of another relay, such as Debezium, and that outbox_adopt
-- has not adopted. To adopt a table is to make a trigger forward its inserts to an outbox of Outbox Connect. The connector
-- OutboxCdcSource would skip the events of a table that is not adopted, so outbox_takeover_problem and
-- outbox_report_adoption report these tables.
--
-- A table looks like an outbox if it has the columns aggregateid and payload, ignoring case and underscores. The function
-- leaves out the outboxes of Outbox Connect, which it recognizes by their identity column "position". It also leaves out
-- the table outbox_adoption_queue.
CREATE FUNCTION outbox_unadopted_tables(publication text) RETURNS SETOF regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT class.oid::regclass
  FROM pg_class AS class JOIN pg_attribute ON attrelid = class.oid
  WHERE relkind IN ('r', 'p') AND NOT relispartition AND relname <> 'outbox_adoption_queue'
    AND replace(lower(attname), '_', '') IN ('aggregateid', 'payload')
  GROUP BY class.oid
  HAVING count(*) = 2 AND outbox_home.outbox_is_published(class.oid::regclass, publication)
    AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'position' AND attidentity <> '')
    AND NOT outbox_home.outbox_is_forwarded(class.oid::regclass)
$function$;

COMMENT ON FUNCTION outbox_unadopted_tables(text) IS
  'Private: the tables of a publication that look like another relay''s outbox.';
