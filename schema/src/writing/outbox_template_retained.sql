-- Returns the statements of <table>_append for the mode RETAINED, whose rows stay until housekeeping removes them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}.
--
-- The statements insert the rows and return their values of the column "position". They fail if a user's trigger or rule on
-- the table has skipped a row.
CREATE FUNCTION outbox_template_retained(parts jsonb) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill(CASE WHEN (parts -> 'is_row_form')::boolean THEN $template$
  DECLARE
    row_position bigint;
  BEGIN
    INSERT INTO {{table}} AS outbox ({{columns}}) VALUES ($6, $1, $2, $3, $4, $5) RETURNING outbox.position INTO row_position;
    -- A trigger or a rule can skip a row.
    IF NOT FOUND THEN
      {{refuse_trigger}}, 1::bigint, 0::bigint);
    END IF;
    RETURN row_position;
  END;$template$ ELSE $template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO {{table}} AS outbox ({{columns}}) SELECT {{columns}} FROM ({{events}}) AS listed
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;
    -- A trigger or a rule can skip a row.
    IF cardinality(positions) <> cardinality(ids) THEN
      {{refuse_trigger}}, cardinality(ids)::bigint, cardinality(positions)::bigint);
    END IF;
    RETURN positions;
  END;$template$ END::text, parts)
$function$;

COMMENT ON FUNCTION outbox_template_retained(jsonb) IS 'Private: part of outbox_regenerate.';
