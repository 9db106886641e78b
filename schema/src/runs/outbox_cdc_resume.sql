-- Settles the rows of a run up to the last number that Kafka has committed, and forgets all other numbered rows of the slot.
-- It returns whether the database knows that number. The relay calls it before it reads any row.
--
-- Another run is kept for a day after its last number, because Connect may still store one of its offsets.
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
  DELETE FROM outbox_home.outbox_run_rows WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_runs WHERE slot_name = slot AND run <> run_id AND noted_at < now() - interval '1 day';
  RETURN EXISTS (SELECT FROM outbox_home.outbox_runs WHERE run = run_id AND last_number >= last);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_resume(text, uuid, bigint) IS 'Private: settles the rows that a stored offset covers.';
