CREATE FUNCTION outbox_adoption_is_schedule(words text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT words ~ 'schedul|availab|visib|not_?before|delay|(^|_)due(_|$)|(^|_)(deliver|delivery|send|publish|process|dispatch|execute|run|release)_?(at|after|on|time)$'
$function$;

COMMENT ON FUNCTION outbox_adoption_is_schedule(text) IS
  'Private: whether a column is named like the time at which a row is due.';
