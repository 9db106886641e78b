-- Returns a statement that refuses every logical decoding message, if the outbox has a constraint that cannot be
-- checked for a message. It returns NULL if there is no such constraint. A constraint cannot be checked if it uses a column
-- that a message lacks. Nor can it be checked if it is a renamed placeholder. outbox_merge_constraints leaves a
-- placeholder, CHECK (true), for each standard rule, and only the placeholder's name identifies the rule.
CREATE FUNCTION outbox_template_emit_refusal(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'RAISE EXCEPTION USING ERRCODE = ''feature_not_supported'', MESSAGE = %L, HINT = %L;',
    format('%s can''t emit: constraint %I uses columns that no event has.', outbox, min(conname)),
    'Write rows instead, or drop the constraint and call outbox_create again.')
  FROM pg_constraint
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules' AND (EXISTS (
    SELECT FROM unnest(conkey) AS used (attnum)
    LEFT JOIN pg_attribute AS known ON attrelid = outbox AND known.attnum = used.attnum AND attname IN (
      'id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'created_at', 'published_at', 'position')
    WHERE attname IS NULL)
    OR conname IN (SELECT name FROM outbox_home.outbox_rules(outbox) WHERE condition = 'true')) -- a merged one that was renamed
  HAVING count(*) > 0
$function$;

COMMENT ON FUNCTION outbox_template_emit_refusal(regclass) IS 'Part of outbox_create.';
