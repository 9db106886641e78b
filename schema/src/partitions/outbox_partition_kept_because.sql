-- Returns all reasons why the partition "candidate" of an outbox must not be dropped yet, as one text, or NULL if there is
-- no reason. A partition is kept while its events are not known to be delivered. It is also kept while its rows wait for a
-- replay, which is an operator's request to send stored events again. "slots" names the slots that must have confirmed all
-- rows of the partition. outbox_drop_partitions and outbox_expired_partitions use this function.
CREATE FUNCTION outbox_partition_kept_because(outbox regclass, candidate regclass, slots name[]) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT nullif(concat_ws('; ', outbox_home.outbox_partition_undelivered(outbox, candidate, slots), (
    SELECT 'it holds rows that wait for a replay' FROM outbox_home.outbox_partitions(outbox)
    WHERE partition = candidate AND outbox_home.outbox_is_replaying_day(outbox, starts, ends))), '')
$function$;

COMMENT ON FUNCTION outbox_partition_kept_because(regclass, regclass, name[]) IS 'Part of outbox_drop_partitions.';

-- Returns all reasons why the events of the partition "candidate" are not known to be delivered, or NULL if there is no
-- reason. outbox_partition_kept_because calls it. The events count as delivered if three conditions hold:
--
-- 1. The table outbox_partition_ends has the partition's end LSN. That LSN is recorded once no transaction can add a row to
--    the partition.
-- 2. Every row of the partition is marked as published.
-- 3. Every slot in "slots" has confirmed the end LSN.
--
-- Another session may drop the partition while this function runs. The regclass of a dropped table is printed as a number,
-- which would cause a syntax error in the query for unpublished rows. The function therefore looks up the partition's name
-- first, and builds that query from the name.
CREATE FUNCTION outbox_partition_undelivered(outbox regclass, candidate regclass, slots name[]) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  upper_bound timestamptz;
  partition_name text;
  end_lsn pg_lsn;
  unpublished bigint;
  reasons text[];
BEGIN
  -- Its name, because the regclass of a table that is dropped meanwhile turns into a number.
  SELECT ends, format('%s.%I', relnamespace::regnamespace, relname) INTO upper_bound, partition_name
  FROM outbox_home.outbox_partitions(outbox) JOIN pg_class ON oid = partition
  WHERE partition = candidate;
  IF NOT FOUND THEN
    RETURN format('it is no longer a partition of %s', outbox);
  END IF;

  SELECT lsn INTO end_lsn FROM outbox_home.outbox_partition_ends
  WHERE partition = candidate AND ends = upper_bound AND cluster = outbox_home.outbox_cluster();
  IF NOT FOUND THEN
    reasons := ARRAY[coalesce(outbox_home.outbox_partition_open_because(candidate, upper_bound), 'its end LSN is not recorded yet')];
  END IF;

  BEGIN
    EXECUTE format('SELECT min(position) FROM %s WHERE published_at IS NULL', partition_name) INTO unpublished;
  EXCEPTION
    WHEN undefined_table THEN
      RETURN format('it is no longer a partition of %s', outbox);
  END;
  IF unpublished IS NOT NULL THEN
    reasons := reasons || format('it holds rows that are not known to be published, the first at position %s', unpublished);
  END IF;

  reasons := reasons || ARRAY(SELECT outbox_home.outbox_slot_behind_because(slot, end_lsn) FROM unnest(slots) AS slot);
  RETURN nullif(array_to_string(reasons, '; '), '');
END
$function$;

COMMENT ON FUNCTION outbox_partition_undelivered(regclass, regclass, name[]) IS 'Part of outbox_drop_partitions.';

-- Returns why a slot has not confirmed everything before an LSN, or NULL if the slot has confirmed that LSN.
-- outbox_partition_undelivered calls it with the end LSN of a partition. If "lsn" is NULL, the function checks only that
-- the slot exists and is usable.
CREATE FUNCTION outbox_slot_behind_because(slot name, lsn pg_lsn) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    WHEN found.slot_name IS NULL THEN format('slot %I does not exist', slot)
    WHEN found.database IS DISTINCT FROM current_database() OR found.confirmed_flush_lsn IS NULL
    THEN format('slot %I is not a logical slot of this database, or is not ready', slot)
    WHEN found.wal_status = 'lost' THEN format('slot %I is lost', slot)
    WHEN found.confirmed_flush_lsn < lsn
    THEN format('slot %I has confirmed %s, but must reach %s', slot, found.confirmed_flush_lsn, lsn)
  END
  FROM (VALUES (slot)) AS named (slot_name) LEFT JOIN pg_replication_slots AS found USING (slot_name)
$function$;

COMMENT ON FUNCTION outbox_slot_behind_because(name, pg_lsn) IS 'Part of outbox_drop_partitions.';
