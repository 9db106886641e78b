-- Returns the statements of <table>_append for the mode RETAINED, whose rows stay until housekeeping removes them.
-- outbox_generate_writers calls this function. "entry" is the outbox's row in outbox_registry, and "parts" has the values
-- for the {{placeholders}}.
--
-- The statements insert the rows and return their values of the column "position". They fail if a user's trigger or rule on
-- the table has skipped a row.
--
-- An operator can retire the outbox's slot, which means dropping it on purpose. No relay can then read the inserts from the
-- WAL. If the slot is retired, the statements therefore also register the rows as fallback rows, so that the next relay
-- reads them from the table.
CREATE FUNCTION outbox_template_retained(entry outbox_registry, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  flag text := '';
BEGIN
  IF entry.relay <> 'polling' AND entry.retired_after IS NOT NULL THEN
    flag := outbox_home.outbox_fill($template$
    -- The slot is retired, so the next relay has to read these rows from the table.
    PERFORM {{flag_fallback}}({{table_literal}}::regclass, positions, {{ids}}, {{aggregate_ids}}, true);$template$::text, parts);
  END IF;

  RETURN outbox_home.outbox_fill($template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO {{table}} AS outbox ({{columns}})
      {{events}}
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    -- A trigger or a rule can skip a row.
    {{require_inserted}}{{flag}}
    RETURN {{position_result}};
  END;$template$::text, parts || jsonb_build_object('flag', flag));
END
$function$;

COMMENT ON FUNCTION outbox_template_retained(outbox_registry, jsonb) IS 'Private: part of outbox_regenerate.';
