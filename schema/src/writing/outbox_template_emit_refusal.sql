-- Tells whether an outbox has a check constraint that prevents writing its events as logical decoding messages. The write
-- function <table>_emit normally writes such a message instead of a row. PostgreSQL applies no table constraint to a
-- message, so <table>_emit has to check the constraints itself.
--
-- The result is NULL if every constraint can be checked for a message. Otherwise it is the text of a RAISE statement that
-- names a constraint which cannot be checked. The only caller, outbox_generate_writers, ignores that text and only tests
-- for NULL. If the result is not NULL, the caller makes <table>_emit write rows instead of messages.
--
-- A constraint cannot be checked for a message in two cases:
--
-- - The constraint uses a column that a message lacks, such as a column that the user has added.
-- - The constraint is a renamed placeholder. outbox_merge_constraints combines the standard constraints of an outbox into
--   one. Under the name of each original constraint, it leaves a placeholder, CHECK (true). Only that name shows which
--   condition the placeholder stands for. If the user renames the placeholder, the condition is therefore unknown.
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
