-- Returns whether a relation is an outbox that rows can be written to. It must be a table with the nine standard columns of
-- an outbox, and must not be a view or a partition. Its column "position" must be an identity column. The function does not
-- check whether the table is registered.
--
-- The housekeeping functions use it to check their arguments. Queries of outbox_registry use it to skip the rows of tables
-- that have been dropped.
CREATE FUNCTION outbox_is_outbox(outbox regclass) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  SELECT pg_catalog.count(*) = 9
  FROM pg_catalog.pg_class AS relation
  JOIN pg_catalog.pg_attribute AS attribute ON attribute.attrelid = relation.oid
  JOIN (VALUES
    ('id'::name, 'uuid'::regtype), ('aggregate_type', 'text'), ('aggregate_id', 'text'), ('event_type', 'text'),
    ('payload', 'jsonb'), ('headers', 'jsonb'), ('created_at', 'timestamptz'), ('published_at', 'timestamptz'),
    ('position', 'bigint')) AS expected (column_name, column_type)
    ON expected.column_name = attribute.attname AND expected.column_type OPERATOR(pg_catalog.=) attribute.atttypid
  WHERE relation.oid OPERATOR(pg_catalog.=) outbox AND relation.relkind IN ('r', 'p') AND NOT relation.relispartition
    AND NOT attribute.attisdropped AND (attribute.attname <> 'position'::name OR attribute.attidentity <> '')
$function$;

COMMENT ON FUNCTION outbox_is_outbox(regclass) IS 'Part of the housekeeping functions.';
