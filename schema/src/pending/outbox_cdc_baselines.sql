-- Returns the baseline of each outbox that a slot serves, and stores a new one where the stored one no longer applies. The
-- comment of the table outbox_baselines explains the values. A caller that does not stream the slot, or that has found a
-- row which the slot has missed, passes false for trusts_slot. All baselines then become NULL.
--
-- The result is one row of NULLs if the connector's publication is not the registered one, or if an adoption has yet to
-- read the slot. The relay then reads no table and repairs no slot, also in other installations.
--
-- The function takes an advisory lock that lasts until the caller disconnects, so that only one relay reads the tables.
CREATE FUNCTION outbox_cdc_baselines(slot text, publication text, trusts_slot boolean)
RETURNS TABLE (schema_name text, table_name text, last_from_table bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  served record;
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS own WHERE own.publication <> outbox_cdc_baselines.publication)
     OR NOT trusts_slot AND outbox_home.outbox_takeover_problem(slot, publication) IS NOT NULL THEN
    RETURN NEXT;
    RETURN;
  END IF;
  FOR served IN SELECT * FROM outbox_home.outbox_served_by(slot) LOOP
    IF NOT pg_try_advisory_lock(hashtextextended('org.outboxconnect.cdc.' || slot, 0)) THEN
      RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another task reads the outboxes of slot "%s".', slot);
    END IF;
    PERFORM outbox_home.outbox_renew_baseline(slot, publication, served.outbox, served.row_filter, trusts_slot);
    PERFORM outbox_home.outbox_check_doubt(slot, served.outbox);
    RETURN QUERY
    SELECT served.schema_name::text, served.table_name::text, baseline FROM outbox_home.outbox_baselines
    WHERE slot_name = slot AND outbox_table = served.outbox;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_baselines(text, text, boolean) IS
  'Private: makes the caller the only reader of a slot''s outboxes, and returns their baselines.';

-- Stores a new baseline for an outbox, unless the stored one still applies.
--
-- The order of the steps matters. The function first reads the publication's entry and the slot's position, then checks
-- that both work, and only then reads the highest position. Every later row is therefore written while the slot carries it.
-- If the slot or the publication changes in between, the stored values are outdated, and the next call replaces them.
--
-- An open transaction can have written a row that the slot lacks, and can still move it beyond the highest position. The
-- table then supplies all rows, until the connector has seen those transactions end.
--
-- A baseline is replaced because the slot may have missed changes. That loses an event only if its row did not stay, so
-- the function records a possible gap if a role can delete the rows that it inserts.
CREATE FUNCTION outbox_renew_baseline(slot text, publication text, outbox regclass, filter text, trusts_slot boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  published_by CONSTANT text := outbox_home.outbox_publication_entry(outbox, publication);
  confirmed CONSTANT pg_lsn := (
    SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database());
  is_usable CONSTANT boolean :=
    trusts_slot AND confirmed IS NOT NULL AND outbox_home.outbox_slot_check(outbox, slot, publication, filter) IS NULL;
  stored outbox_home.outbox_baselines;
  has_open_writers boolean;
  highest bigint;
BEGIN
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  IF FOUND AND (CASE WHEN is_usable
    THEN stored.baseline IS NOT NULL AND stored.confirmed_lsn >= confirmed
         AND (stored.system_identifier, stored.publication_entry) = (this_system, published_by)
    ELSE stored.baseline IS NULL END)
  THEN
    RETURN;
  END IF;
  IF stored.baseline IS NOT NULL THEN
    UPDATE outbox_home.outbox_registry
    SET possible_gap_at = clock_timestamp(), possible_gap = format(
      'slot "%s" may have missed changes, which loses the events that were written with INSERT and DELETE, as these roles can: %s', slot, writers)
    FROM outbox_home.outbox_direct_writers(outbox) AS writers WHERE outbox_table = outbox AND writers IS NOT NULL;
  END IF;
  IF is_usable THEN
    has_open_writers := EXISTS (SELECT FROM outbox_home.outbox_open_writers(outbox));
    highest := outbox_home.outbox_highest_position(outbox);
    IF has_open_writers AND EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND knows_moves) THEN
      highest := 9223372036854775807;
    END IF;
  END IF;
  DELETE FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  INSERT INTO outbox_home.outbox_baselines (slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, order_basis)
  VALUES (slot, outbox, highest, this_system, published_by, confirmed, outbox_home.outbox_order_basis(outbox));
END
$function$;

COMMENT ON FUNCTION outbox_renew_baseline(text, text, regclass, text, boolean) IS 'Private: part of outbox_cdc_baselines.';
