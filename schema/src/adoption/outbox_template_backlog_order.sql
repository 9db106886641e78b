-- Returns the complete ORDER BY list for the waiting rows of an adopted table (see outbox_adopt). The waiting rows are the
-- existing rows that still have to be sent. outbox_template_backlog and outbox_adoption_trial use the list, which has these
-- parts:
-- 1. The table's own ordering columns, such as the creation time, from outbox_template_order.
-- 2. The system column xmin, which orders the transactions that wrote the rows.
-- 3. The system column cmin, which orders the statements within one transaction.
-- 4. The row's address, ctid.
--
-- Part 2 is skipped for a row whose creation time includes a fraction of a second. Suppose that two rows have the same
-- creation time, down to that fraction. Both rows then come from one transaction. If that transaction used savepoints, the
-- rows can have different values of xmin, and those values do not show which row was written first. The two rows are
-- therefore ordered by cmin.
CREATE FUNCTION outbox_template_backlog_order(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- xmin orders transactions, and cmin the statements of one. Rows with the same fraction of a second are from one
  -- transaction, whose savepoints have other values of xmin.
  SELECT concat_ws(', ', outbox_home.outbox_template_order(adoption),
    CASE WHEN adoption.columns ->> 'created_at' IS NULL THEN 'age(new.xmin) DESC'
         ELSE format($sql$CASE WHEN new.%I::text !~ '[.][0-9]' THEN age(new.xmin) END DESC$sql$, adoption.columns ->> 'created_at') END,
    'new.cmin::text::bigint, new.ctid')
$function$;

COMMENT ON FUNCTION outbox_template_backlog_order(outbox_adoptions) IS
  'Private: the complete sort order of the waiting rows of a table.';
