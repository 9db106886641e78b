-- Estimates how many rows of the table "counted" belong to an outbox and satisfy the SQL expression "condition".
-- outbox_count_fallback and outbox_count_held call it when there are too many rows to count.
--
-- The function counts the rows in a sample of evenly spaced pages. It does not use the planner's statistics, because they
-- lag behind a growing backlog, and describe the whole table instead of a single outbox.
CREATE FUNCTION outbox_estimate(counted regclass, outbox regclass, condition text) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  pages CONSTANT bigint := pg_relation_size(counted) / current_setting('block_size')::integer;
  step CONSTANT bigint := pages / 200 + 1;
  in_sample bigint;
BEGIN
  EXECUTE format(
    $sample$SELECT sum(found) FROM generate_series($2 / 2, $3, $2) AS page, LATERAL (
      SELECT count(*) FILTER (WHERE outbox_table = $1 AND %s) FROM %s
      WHERE ctid > concat('(', page, ',0)')::tid AND ctid < concat('(', page + 1, ',0)')::tid) AS on_page (found)$sample$, condition, counted)
  INTO in_sample USING outbox, step, pages;
  RETURN in_sample * step;
END
$function$;

COMMENT ON FUNCTION outbox_estimate(regclass, regclass, text) IS
  'Private: about how many rows of one outbox a table has.';
