-- Records that a run has handed out the numbers up to "last". If rows are given, they have the last of those numbers.
CREATE FUNCTION outbox_cdc_number(slot text, run_id uuid, last bigint, outbox regclass, held boolean, row_positions bigint[], row_ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  INSERT INTO outbox_home.outbox_runs VALUES (run_id, slot, last, now()) ON CONFLICT (run) DO UPDATE SET last_number = last, noted_at = now();
  IF cardinality(row_ids) > 0 THEN
    INSERT INTO outbox_home.outbox_run_rows VALUES (run_id, last - cardinality(row_ids) + 1, slot, outbox, held, row_positions, row_ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_number(text, uuid, bigint, regclass, boolean, bigint[], uuid[]) IS
  'Private: records the numbers of a run before Kafka gets them.';

-- Forgets the rows of a run up to a number. The relay calls it when it has settled them.
CREATE FUNCTION outbox_cdc_forget(run_id uuid, last bigint) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  DELETE FROM outbox_home.outbox_run_rows WHERE run = run_id AND first_number <= last
$function$;

COMMENT ON FUNCTION outbox_cdc_forget(uuid, bigint) IS 'Private: deletes the numbered rows that are settled.';
