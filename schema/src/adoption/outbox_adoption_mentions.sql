-- Returns whether SQL code contains a name as a whole word, ignoring case. The checks of outbox_adopt use it to find out
-- whether a constraint, an index or a trigger function refers to a column.
CREATE FUNCTION outbox_adoption_mentions(code text, name text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT coalesce(code ~* ('(^|\W)' || regexp_replace(name, '(\W)', '\\\1', 'g') || '(\W|$)'), false)
$function$;

COMMENT ON FUNCTION outbox_adoption_mentions(text, text) IS 'Private: part of outbox_adopt.';
