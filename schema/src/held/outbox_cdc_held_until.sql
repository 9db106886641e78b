-- Returns a position up to which no row of an outbox waits for the relay of a slot, so that a new session need not examine
-- the rows of all held events again. outbox_advance_held_until stores that position.
--
-- A row that is loaded with a lower position is found only by the relay's next search of the whole table. The result
-- therefore lies before all rows unless it saves much work, and none of the oldest rows contradicts it.
CREATE FUNCTION outbox_cdc_held_until(slot text, outbox regclass) RETURNS bigint
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  min_rows CONSTANT integer := 5000;
  stored CONSTANT bigint := (outbox_home.outbox_stored_held_until(slot, outbox)).stored;
  saves_work boolean;
BEGIN
  IF stored IS NOT NULL THEN
    EXECUTE format(
      $query$SELECT count(*) FILTER (WHERE NOT (%s AND %s)) = $3 FROM (
         SELECT position, id, aggregate_id, published_at FROM %s
         WHERE published_at IS NULL AND position BETWEEN $1 AND $2 ORDER BY position LIMIT $3) AS event$query$,
      outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox), outbox)
    INTO saves_work USING outbox_home.outbox_first_waiting(outbox), stored, min_rows;
  END IF;
  RETURN CASE WHEN saves_work THEN stored ELSE -9223372036854775808 END;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_until(text, regclass) IS 'Private: a position up to which no row waits for the relay of a slot.';

-- Moves the stored position to just before the first row that waits for a slot, and examines a limited number of rows for
-- that. "settled" is a position up to which no further row can appear, which a sequence that caches values does not ensure.
CREATE FUNCTION outbox_advance_held_until(slot text, outbox regclass, settled bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
AS $function$
DECLARE
  max_rows CONSTANT integer := 250000;
  basis text;
  stored bigint;
  reached bigint;
BEGIN
  SELECT * INTO basis, stored FROM outbox_home.outbox_stored_held_until(slot, outbox);
  IF settled IS NULL OR outbox_home.outbox_sequence_fault(outbox) IS NOT NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$SELECT coalesce((
       SELECT position - 1 FROM (
         SELECT position, id, aggregate_id, published_at, row_number() OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS number
         FROM %s WHERE published_at IS NULL AND position > $1 AND position <= $2 ORDER BY position OFFSET 0) AS event
       WHERE number = $3 OR %s AND %s ORDER BY position LIMIT 1), $2)$query$,
    outbox, outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox))
  INTO reached USING coalesce(stored, -9223372036854775807), greatest(settled, stored), max_rows;
  PERFORM outbox_home.outbox_set_bookmark('held until'::text, slot || ' ' || outbox::oid, basis, reached::numeric, true);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_until(text, regclass, bigint) IS 'Private: part of outbox_advance_bookmarks.';

-- Returns the stored position, or NULL if rows may have begun to wait before it. The basis changes when the outbox or
-- outbox_held is truncated, the sequence is altered, or the shards change.
CREATE FUNCTION outbox_stored_held_until(slot text, outbox regclass, OUT basis text, OUT stored bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  basis := concat_ws(' ', outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_basis(outbox),
                     pg_relation_filenode($name$outbox_home.outbox_held$name$));
  stored := outbox_home.outbox_bookmark('held until'::text, slot || ' ' || outbox::oid, basis, false);
  IF stored > outbox_home.outbox_last_position(outbox) THEN
    stored := NULL;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_stored_held_until(text, regclass) IS 'Private: part of outbox_cdc_held_until.';
