-- Replaces each placeholder {{name}} in a template with the member of that name in the JSON object "parts". It fails if the
-- member is missing or null. The functions that generate the source of the write functions call it. The inserted values are
-- not searched for further placeholders, so they can safely contain any text that a user has supplied.
CREATE FUNCTION outbox_fill(template text, parts jsonb) RETURNS text
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  pieces text[] := regexp_split_to_array(template, '[{][{]|[}][}]');
BEGIN
  FOR i IN 2 .. cardinality(pieces) BY 2 LOOP
    IF parts ->> pieces[i] IS NULL THEN
      RAISE internal_error USING MESSAGE = format('A template of the write functions has no value for "%s".', pieces[i]);
    END IF;
    pieces[i] := parts ->> pieces[i];
  END LOOP;
  RETURN array_to_string(pieces, '');
END
$function$;

COMMENT ON FUNCTION outbox_fill(text, jsonb) IS 'Private: replaces each {{name}} in a template with that member of parts.';
