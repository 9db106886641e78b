-- Counts the rows of an adopted table that have yet to be forwarded to the outbox ("unsent"), and all rows of that table
-- ("total"). An adopted table is an application's own table whose inserts a trigger forwards to an outbox. outbox_adopt
-- uses the counts to plan and report an adoption, and outbox_check_adoptions uses them to find rows that were missed.
CREATE FUNCTION outbox_count_unsent(adoption outbox_adoptions, OUT unsent bigint, OUT total bigint)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
BEGIN
  EXECUTE format('SELECT (SELECT count(*) FROM %1$s AS new WHERE %2$s), (SELECT count(*) FROM %1$s)',
                 adoption.source_table, outbox_home.outbox_template_unsent(adoption))
  INTO unsent, total;
END
$function$;

COMMENT ON FUNCTION outbox_count_unsent(outbox_adoptions) IS 'Private: part of outbox_adopt.';
