-- Adds a form of each write function that takes six text arguments. Without it, a call with six untyped arguments is
-- ambiguous, because it fits the form for one event and the form for arrays equally well. The only form that PostgreSQL
-- prefers to both of them is a form with six text arguments. However, PostgreSQL also chooses the text form if a call gives
-- a type for just one of the first three arguments. A driver would then infer text for the last three, and could no longer
-- pass a JSON object or a
-- UUID. This form is therefore created only on request.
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
