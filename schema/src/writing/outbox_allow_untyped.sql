-- Adds an overload with six text arguments to each write function of an outbox. The overload converts its arguments and
-- calls the row form, which is the overload that writes one event. The outbox's owner calls outbox_allow_untyped if an
-- application cannot cast the arguments of its calls.
--
-- Without the text overload, a call with six untyped arguments is ambiguous. It fits the row form and the array form, which
-- writes several events, equally well. The only overload that PostgreSQL prefers to both forms is one with six text
-- arguments.
--
-- The text overload has a drawback, so it is created only on request. PostgreSQL also chooses it if a call gives a type for
-- just one of the first three arguments. A driver then infers the type text for the last three arguments, and cannot pass a
-- JSON object or a UUID for them.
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
  FOREACH mode IN ARRAY '{_write, _append, _emit}'::text[] LOOP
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
