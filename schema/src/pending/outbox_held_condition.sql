-- Returns an SQL condition that is true if the event of a row is held. The row must have the alias
-- "event". The condition lets the planner use only the index of the event IDs.
CREATE FUNCTION outbox_held_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'EXISTS (SELECT FROM %s AS held WHERE held.event_id = event.id AND (held.outbox_table::oid = %s::oid AND held.row_position = event.position) IS TRUE OFFSET 0)',
    $name$outbox_home.outbox_held$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_held_condition(regclass) IS 'Private: an SQL condition for the rows whose events are held.';
