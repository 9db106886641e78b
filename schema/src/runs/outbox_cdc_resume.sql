-- Settles the rows of a run up to the last number that Kafka has committed, and forgets its other numbered rows.
-- It returns whether the database knows that number. The relay calls it before it reads any row.
--
-- Another run is kept for a day after its last number, because Connect may still store one of its offsets. The caller may
-- also be a task that was frozen, and whose successor still needs its record.
--
-- After a TRUNCATE of all tables, outboxctl enters a run that is named after the slot. It stands for the next run that resumes.
CREATE FUNCTION outbox_cdc_resume(slot text, run_id uuid, last bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  sent record;
BEGIN
  FOR sent IN
    SELECT outbox_table, are_held, positions[:taken] AS positions, ids[:taken] AS ids
    FROM outbox_home.outbox_run_rows, least(last - first_number + 1, cardinality(ids)) AS taken
    WHERE run = run_id AND first_number <= last AND outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
  LOOP
    IF sent.are_held THEN
      PERFORM outbox_home.outbox_settle_listed(sent.outbox_table, sent.positions, sent.ids);
    ELSE
      PERFORM outbox_home.outbox_settle_rows(sent.outbox_table, sent.positions, sent.ids);
    END IF;
  END LOOP;
  WITH expired AS (DELETE FROM outbox_home.outbox_runs WHERE slot_name = slot AND run <> run_id AND noted_at < now() - interval '1 day' RETURNING run)
  DELETE FROM outbox_home.outbox_run_rows WHERE slot_name = slot AND (run = run_id OR run IN (TABLE expired));
  WITH placeholder AS (DELETE FROM outbox_home.outbox_runs WHERE run = md5(slot)::uuid RETURNING run)
  INSERT INTO outbox_home.outbox_runs SELECT run_id, slot, last, now() FROM placeholder ON CONFLICT DO NOTHING;
  RETURN EXISTS (SELECT FROM outbox_home.outbox_runs WHERE run = run_id AND last_number >= last);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_resume(text, uuid, bigint) IS 'Private: settles the rows that a stored offset covers.';
