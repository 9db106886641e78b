-- Returns the baseline of each outbox that outbox_healed_by lists, and stores a new one where the stored one no longer
-- applies. The comment of the table outbox_baselines explains the values. A caller that does not stream the slot, or that
-- has found a row which the slot has missed, passes false for trusts_slot. All baselines then become NULL.
--
-- If the slot serves an outbox that may not be healed, the result is one row of NULLs. The relay then heals none of the
-- slot's outboxes, also in other installations.
--
-- The function takes an advisory lock that lasts until the caller disconnects, so that only one relay reads the tables.
CREATE FUNCTION outbox_cdc_baselines(slot text, publication text, trusts_slot boolean)
RETURNS TABLE (schema_name text, table_name text, last_from_table bigint, last_of_history bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  served record;
BEGIN
  FOR served IN SELECT * FROM outbox_home.outbox_healed_by(slot, publication) LOOP
    IF NOT pg_try_advisory_lock(hashtextextended('org.outboxconnect.cdc.' || slot, 0)) THEN
      RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another task reads the outboxes of slot "%s".', slot);
    END IF;
    PERFORM outbox_home.outbox_renew_baseline(slot, publication, served.outbox, served.row_filter, trusts_slot);
    RETURN QUERY
    SELECT served.schema_name::text, served.table_name::text, baseline, history_until FROM outbox_home.outbox_baselines
    WHERE slot_name = slot AND outbox_table = served.outbox;
  END LOOP;
  IF NOT FOUND THEN
    RETURN QUERY SELECT NULL::text, NULL::text, NULL::bigint, NULL::bigint FROM outbox_home.outbox_served_by(slot) WHERE relay = 'cdc' LIMIT 1;
  END IF;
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
-- The first baseline of an outbox is that of outbox_marks, if it is valid. The slot has seen the rows above it, so they are
-- not sent from the table. Those that the slot does not deliver any more are the outbox's history.
CREATE FUNCTION outbox_renew_baseline(slot text, publication text, outbox regclass, filter text, trusts_slot boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  published_by CONSTANT text := outbox_home.outbox_publication_entry(outbox, publication::name, 1);
  confirmed CONSTANT pg_lsn := (
    SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database());
  is_usable CONSTANT boolean := trusts_slot AND confirmed IS NOT NULL
    AND coalesce(outbox_home.outbox_slot_check(outbox, slot, publication, filter) IN ('slot_unproven', 'probe_lost'), true);
  stored outbox_home.outbox_baselines;
  highest bigint;
  of_marks bigint;
BEGIN
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  IF FOUND AND (CASE WHEN is_usable
    THEN stored.baseline IS NOT NULL AND stored.confirmed_lsn >= confirmed
         AND (stored.system_identifier, stored.publication_entry) = (this_system, published_by)
    ELSE stored.baseline IS NULL END)
  THEN
    RETURN;
  END IF;
  IF is_usable THEN
    highest := outbox_home.outbox_highest_position(outbox);
    IF stored.slot_name IS NULL AND outbox_home.outbox_slot_skip(slot) IS NULL AND NOT outbox_home.outbox_discard_stale_marks(outbox) THEN
      of_marks := outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards);
    END IF;
  END IF;
  DELETE FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  INSERT INTO outbox_home.outbox_baselines (
    slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, history_after, history_until, history_writers)
  VALUES (
    slot, outbox, least(highest, of_marks), this_system, published_by, confirmed, of_marks, CASE WHEN of_marks < highest THEN highest END,
    ARRAY(SELECT writer FROM outbox_home.outbox_open_writers(outbox) WHERE of_marks < highest));
END
$function$;

COMMENT ON FUNCTION outbox_renew_baseline(text, text, regclass, text, boolean) IS 'Private: part of outbox_cdc_baselines.';
