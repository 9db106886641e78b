-- Adds an overload with six text arguments to each write function of an outbox. The outbox's owner calls
-- outbox_allow_untyped if an application cannot cast the arguments of its calls.
--
-- A write function has a "row form", which writes one event, and an "array form", which writes several events. A call with
-- six untyped arguments fits both forms equally well, so PostgreSQL rejects the call as ambiguous. The only overload that
-- PostgreSQL prefers to both forms is one with six text arguments. This text overload converts its arguments and calls the
-- row form.
--
-- The text overload is created only on request, because it can break calls that work without it. Suppose that a call gives
-- a type for just one of the first three arguments, and none for the payload, the headers and the event ID. PostgreSQL
-- chooses the text overload for this call too, and so infers the type text for the last three arguments. A driver that
-- encodes each value by its inferred type can then pass only strings for them, and not a JSON object or a UUID.
--
-- The parameters of the text overload have no names, so that a call in named notation (payload => ...) never resolves to
-- it.
CREATE FUNCTION outbox_allow_untyped(outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_allow_untyped'::text, 1, outbox);
  PERFORM outbox_home.outbox_regenerate(outbox);
  FOREACH mode IN ARRAY '{_write, _append}'::text[] LOOP
    -- Without names, so that no call in named notation finds it.
    PERFORM outbox_home.outbox_create_overload(
      outbox, mode, 'text, text, text, jsonb, jsonb, uuid'::text, 'text, text, text, text, text, text'::text,
      'text, text, text, text, text, text'::text, '$1, $2, $3, $4::jsonb, $5::jsonb, $6::uuid'::text,
      'The row form for six untyped arguments.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_allow_untyped(regclass) IS
  'Lets the write functions of an outbox take six positional arguments without any cast. Afterwards, a call that casts none of the last three passes them as text, which matters to drivers that encode by the inferred type.';
