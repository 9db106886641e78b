-- Raises the error with which outbox_adopt and its helper functions refuse to adopt a table. The hint usually suggests
-- arguments for outbox_adopt. If the session belongs to outboxctl, which identifies itself in the setting outbox.caller,
-- these arguments are rewritten as command-line options.
CREATE FUNCTION outbox_refuse_adoption(source_table regclass, reason text, hint text) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  is_for_outboxctl CONSTANT boolean := current_setting('outbox.caller', true) = 'outboxctl';
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'object_not_in_prerequisite_state',
    HINT = CASE WHEN is_for_outboxctl THEN outbox_home.outbox_adoption_flags(hint) ELSE hint END,
    MESSAGE = format('Cannot adopt %s: %s. %s', source_table, reason, CASE
      WHEN EXISTS (SELECT FROM outbox_home.outbox_adoptions AS a WHERE a.source_table = $1 AND state <> 'done')
      THEN 'New events are queued until you adopt it again or end the adoption.'
      WHEN is_for_outboxctl THEN 'The table is unchanged.' ELSE 'Nothing was changed.' END);
END
$function$;

COMMENT ON FUNCTION outbox_refuse_adoption(regclass, text, text) IS 'Private: part of outbox_adopt.';

-- Rewrites each argument of outbox_adopt in the text of a hint as an option of outboxctl, for outbox_refuse_adoption. For
-- example, "send_updates => true" becomes "--adopt-arg send_updates=true". A value with special characters is quoted for a
-- shell.
CREATE FUNCTION outbox_adoption_flags(hint text) RETURNS text
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  argument text[];
BEGIN
  FOR argument IN SELECT regexp_matches(hint, $pattern$((\w+) => (?:'([^']*)'|\$\$([^$]*)\$\$|(\w+)))$pattern$, 'g') LOOP
    hint := replace(hint, argument[1], '--adopt-arg ' || CASE
      WHEN coalesce(argument[3], argument[4], argument[5]) ~ '^[\w.,-]+$' THEN argument[2] || '=' || coalesce(argument[3], argument[4], argument[5])
      WHEN argument[4] ~ '^[^"`\\!]*$' THEN format('"%s=%s"', argument[2], argument[4])
      ELSE format('''%s=%s''', argument[2], replace(coalesce(argument[3], argument[4]), '''', $text$'\''$text$)) END);
  END LOOP;
  RETURN hint;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_flags(text) IS
  'Private: writes the arguments in a hint as options of outboxctl, quoted for a shell.';
