-- Returns the statement with which a write function reports that a trigger or rule has skipped some of its rows. The
-- statement calls outbox_refuse_trigger, which is passed as refuse_trigger and raises the error. "seen" is an SQL
-- expression for the number of affected rows. outbox_template_parts uses the statement for the array form, which is the
-- overload that writes several events.
CREATE FUNCTION outbox_template_refusal(outbox regclass, refuse_trigger regproc, seen text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('PERFORM %s(%L::text, cardinality(ids)::bigint, %s::bigint);', refuse_trigger, outbox, seen)
$function$;

COMMENT ON FUNCTION outbox_template_refusal(regclass, regproc, text) IS 'Private: part of outbox_regenerate.';
