-- Returns whether a column's name suggests that the column holds the time at which a row is due to be sent, as available_at
-- does. "words" is the column's name in lower case, with underscores between its words. outbox_adoption_findings and
-- outbox_adoption_state_columns call this function when they examine an application's table for outbox_adopt.
CREATE FUNCTION outbox_adoption_is_schedule(words text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT words ~ 'schedul|availab|visib|not_?before|delay|(^|_)due(_|$)|(^|_)(deliver|delivery|send|publish|process|dispatch|execute|run|release)_?(at|after|on|time)$'
$function$;

COMMENT ON FUNCTION outbox_adoption_is_schedule(text) IS
  'Private: whether a column is named like the time at which a row is due.';
