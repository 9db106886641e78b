-- Turns the safety copies of one shard of an outbox into fallback rows, oldest first, and returns the number of copies that
-- it has processed. A safety copy is a backup of an event in the table outbox_copies. A fallback row is an event that the
-- relay reads from the outbox table instead of the slot. outbox_restore_copies and outbox_restore_events call this
-- function.
--
-- - "of_shards" is the number of shards, and "of_shard" is the shard's index. outbox_restore_events is a special case. It
--   reads events from a slot, and stores them as temporary copies that have 0 as both the number of shards and the index.
--   It then passes 0 for both arguments, so that only those temporary copies are restored.
-- - "before" is an LSN. Only the copies with a lower LSN are restored.
-- - "max_rows" limits the call to one batch of at most that many copies. The total size of the batch is limited too, to
--   about max_rows * 2 KB, which limits the WAL that one call writes. If max_rows is NULL, all selected copies are
--   restored.
-- - "flag_lsn" decides when the restored rows are due to be published. Each fallback row has an entry in the table
--   outbox_fallback. That entry is called a flag, and holds an LSN. The relay publishes the fallback row before any change
--   that the slot has at or after the flag's LSN. The flags of all restored rows get the LSN flag_lsn. If flag_lsn is NULL,
--   each flag gets the LSN at which the row's copy was written.
-- - "slot" is the slot for which the function records a possible gap if it has to drop a copy. A copy is dropped if a
--   different event has the same ID.
--
-- When a large table of copies is restored in batches, the function stores the LSN at which the next batch starts. This LSN
-- is called the bookmark. Without it, each batch would have to step over the index entries of the copies that earlier
-- batches have deleted.
CREATE FUNCTION outbox_restore_shard(
  slot text, outbox regclass, of_shards integer, of_shard integer, before pg_lsn, max_rows integer, flag_lsn pg_lsn) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  scope CONSTANT text := concat_ws(' ', outbox::oid, of_shards, of_shard);
  keeps_bookmark CONSTANT boolean :=
    max_rows IS NOT NULL AND flag_lsn IS NULL AND outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_copies$name$::regclass);
  basis text;
  batch tid[];
  reached pg_lsn := '0/0';
  restored bigint := 0;
BEGIN
  IF keeps_bookmark THEN
    basis := outbox_home.outbox_restore_basis(scope, before);
    reached := reached + coalesce(outbox_home.outbox_bookmark('restored copies'::text, scope, basis, true), 0);
  END IF;
  LOOP
    -- max_rows also limits the bytes, and so the WAL of one call.
    SELECT array_agg(row_id), coalesce(max(lsn), reached) INTO batch, reached
    FROM (
      SELECT row_id, lsn, sum(bytes) OVER (ORDER BY ordinality) - bytes AS bytes_before
      FROM outbox_home.outbox_next_copies(outbox, of_shards, of_shard, reached, before, least(max_rows, 10000)) WITH ORDINALITY) AS due
    WHERE max_rows IS NULL OR bytes_before < max_rows * 2048::bigint;
    EXIT WHEN batch IS NULL;
    IF outbox_home.outbox_restore_batch(outbox_home.outbox_entry(outbox), batch, flag_lsn) > 0 THEN
      PERFORM outbox_home.outbox_note_gap(slot, format('recovery dropped events of %s that repeat the ID of another event with different content', outbox));
    END IF;
    restored := restored + cardinality(batch);
    EXIT WHEN max_rows IS NOT NULL;
  END LOOP;

  IF restored > 0 THEN
    PERFORM outbox_home.outbox_void_flag_bookmarks(outbox, of_shards, of_shard);
  END IF;
  IF keeps_bookmark THEN
    reached := CASE WHEN restored = 0 THEN least(before, outbox_home.outbox_wal_end()) ELSE reached END;
    PERFORM outbox_home.outbox_set_bookmark('restored copies'::text, scope, basis, reached - '0/0', false);
  END IF;
  RETURN restored;
END
$function$;

COMMENT ON FUNCTION outbox_restore_shard(text, regclass, integer, integer, pg_lsn, integer, pg_lsn) IS
  'Private: restores the copies of one shard before an LSN, oldest first. Each row is due at flag_lsn, or else where it was written.';

-- Moves a batch of safety copies into the outbox as fallback rows, for outbox_restore_shard. "entry" is the outbox's row in
-- the registry, and "copies" holds the ctid of each copy. If the outbox already has a row with a copy's event ID, no second
-- row is inserted. If that row has different content, it is a different event, and the copy counts as dropped. The result
-- is the number of copies that were dropped because a different event has the same ID.
--
-- Unless the outbox has a polling relay, the function also adds a flag for each unpublished row to outbox_fallback, so that
-- the CDC relay finds the row. The flag gets the LSN "flag_lsn", or the LSN of the copy if flag_lsn is NULL.
--
-- A safety copy is a JSON object with one member per column. The function first builds the SQL that converts a copy to a
-- row. Two kinds of column need special handling:
--
-- - A column that is missing from the copy gets its default. The defaults of the other columns are not evaluated, because a
--   default can depend on the writer's session, for example on a setting that the restoring session lacks.
-- - For an hstore column, to_json has stored the value as a nested object, which the type hstore cannot parse. The function
--   therefore appends a second member to the copy, with the same key and the text form of the value. This works because
--   PostgreSQL uses the last of two members that have the same key.
--
-- The function then inserts the rows. The restored rows get negative values in the column "position", so that they come
-- before all rows that writers have left in the table. The function skips an event that is already in the table
-- outbox_held. Such an event is either "held", because the relay cannot send it yet, or "spilled", because outboxctl spill
-- has moved it out of the slot. Inserting the event into the outbox as well would change its place in the order of
-- delivery.
--
-- If the outbox rejects a row, the function raises the error again with a new message, because the details of the original
-- error contain the event's data.
CREATE FUNCTION outbox_restore_batch(entry outbox_registry, copies tid[], flag_lsn pg_lsn) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off SET enable_nestloop = off
AS $function$
DECLARE
  defaults text;
  columns text;
  hstores text;
  repeats bigint;
BEGIN
  -- A default can depend on the writer's session, so it is evaluated only where it is needed.
  SELECT string_agg(CASE WHEN fill IS NULL THEN 'NULL' ELSE format('CASE WHEN event -> %L IS NULL THEN %s END', attname, fill) END, ', ' ORDER BY attnum),
         string_agg(quote_ident(attname), ', ' ORDER BY attnum)
           FILTER (WHERE attgenerated = '' AND attname NOT IN ('payload', 'position', 'published_at')),
         -- to_json makes an object of an hstore, which that type cannot read. Of two equal keys, the last counts.
         string_agg(format($sql$|| CASE json_typeof(event -> %1$L) WHEN 'object' THEN concat(',', to_json(%1$L::text), ':', (
           SELECT to_json(concat(%2$s.hstore(array_agg(key), array_agg(value)))) FROM json_each_text(event -> %1$L))) ELSE '' END$sql$,
           attname, typnamespace::regnamespace), ' ') FILTER (WHERE typname = 'hstore')
  INTO defaults, columns, hstores
  FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum),
  LATERAL (SELECT CASE
    WHEN attgenerated <> '' OR attname IN ('headers', 'position') THEN NULL
    WHEN attidentity <> '' THEN format('nextval(%L)', pg_get_serial_sequence(attrelid::regclass::text, attname))
    ELSE pg_get_expr(adbin, adrelid) END) AS own (fill)
  WHERE attrelid = entry.outbox_table AND attnum > 0 AND NOT attisdropped;

  -- A second row for a held or spilled event would change its place. Negative positions put the rows before all that writers have left in the table.
  EXECUTE format($restore$
    WITH taken AS (DELETE FROM %2$s WHERE ctid = ANY ($2) RETURNING lsn, tiebreaker, event_id AS id, event),
    numbered AS (
      SELECT *, row_number() OVER (PARTITION BY id ORDER BY lsn, tiebreaker) = 1 AS is_first FROM taken
      WHERE NOT EXISTS (SELECT FROM %6$s AS held WHERE held.event_id = taken.id AND held.outbox_table::oid::bigint = $1::oid::bigint OFFSET 0)),
    existing AS (
      SELECT id, position, aggregate_type, aggregate_id, event_type, payload, headers, published_at FROM %1$s
      WHERE id = ANY (ARRAY(SELECT id FROM taken))),
    inserted AS (
      INSERT INTO %1$s (%4$s, payload, position) OVERRIDING SYSTEM VALUE
      SELECT %4$s, coalesce(payload, 'null'), outbox_position
      FROM (
        SELECT (restored).*, number + $5 AS outbox_position
        FROM (
          SELECT json_populate_record(ROW(%5$s)::%1$s, %7$s) AS restored, row_number() OVER (ORDER BY lsn, tiebreaker) AS number
          FROM numbered WHERE is_first AND id NOT IN (SELECT id FROM existing) OFFSET 0) AS parsed) AS restored
      RETURNING id, position, aggregate_type, aggregate_id, event_type, payload, headers, published_at),
    stored AS (SELECT *, false AS existed FROM inserted UNION ALL SELECT *, true FROM existing),
    flagged AS (
      INSERT INTO %3$s (outbox_table, lsn, position, id, shard_hash, system_identifier, retained)
      SELECT $1, coalesce($3, lsn), position, id, hashtextextended(aggregate_id, 0) & 9223372036854775807,
             (SELECT system_identifier FROM pg_control_system()), existed
      FROM stored JOIN numbered USING (id) WHERE $4 AND is_first AND published_at IS NULL
      ON CONFLICT DO NOTHING)
    SELECT count(*) FROM numbered LEFT JOIN stored USING (id)
    WHERE CASE WHEN is_first AND NOT existed THEN false
      ELSE (event ->> 'aggregate_type', event ->> 'aggregate_id', event ->> 'event_type', (event -> 'payload')::jsonb, (event -> 'headers')::jsonb)
        IS DISTINCT FROM (aggregate_type, aggregate_id, event_type, payload, headers) END$restore$,
    entry.outbox_table, $name$outbox_home.outbox_copies$name$, $name$outbox_home.outbox_fallback$name$, columns, defaults, $name$outbox_home.outbox_held$name$,
    coalesce('(left(event::text, -1) ' || hstores || $sql$ || '}')::json$sql$, 'event'))
  INTO repeats USING entry.outbox_table, copies, flag_lsn, entry.relay <> 'polling', outbox_home.outbox_last_restored_position(entry.outbox_table);
  RETURN repeats;
EXCEPTION WHEN integrity_constraint_violation OR data_exception OR syntax_error OR undefined_object THEN -- their details contain the event
  RAISE EXCEPTION USING
    ERRCODE = SQLSTATE,
    MESSAGE = format('Cannot restore an undelivered event, because %s does not accept it: %s. No event is lost.',
                     entry.outbox_table, CASE WHEN starts_with(SQLSTATE, '23') OR SQLSTATE = '42704' THEN SQLERRM ELSE 'a value does not fit its column' END),
    HINT = 'Drop or relax that constraint, default or column until the restored events are delivered, and repeat this step.';
END
$function$;

COMMENT ON FUNCTION outbox_restore_batch(outbox_registry, tid[], pg_lsn) IS
  'Private: turns safety copies into fallback rows, unless their events are held. Returns how many it dropped, because the table has another event with their ID.';

-- Returns the position after which outbox_restore_batch numbers the next restored rows. Restored rows have negative
-- positions, so the result is the highest negative position of an unpublished row, or -2^62 if there is no such row.
CREATE FUNCTION outbox_last_restored_position(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  last_position bigint;
BEGIN
  EXECUTE format('SELECT position FROM %s WHERE published_at IS NULL AND position < 0 ORDER BY position DESC LIMIT 1', outbox) INTO last_position;
  RETURN coalesce(last_position, -4611686018427387904);
END
$function$;

COMMENT ON FUNCTION outbox_last_restored_position(regclass) IS 'Private: part of outbox_restore_batch.';

-- Returns a text from which outbox_restore_shard can tell whether its bookmark is still safe to use. The bookmark is the
-- LSN at which the next batch of copies starts. The returned text is called the basis, and is stored with the bookmark. If
-- the current basis differs from the stored one, the bookmark is ignored. "scope" identifies the outbox and the shard, and
-- "before" is the LSN below which copies are restored.
--
-- Without the basis, a copy that commits late could be missed:
-- 1. A writer's transaction stores a copy, and is still open when the first batch is restored.
-- 2. The batches do not see the uncommitted copy, and move the bookmark past its LSN.
-- 3. The transaction commits. Its copy lies below the bookmark, where no later batch would look.
--
-- To prevent this, the basis includes whether all transactions that were open at the first batch have ended. When the last
-- of them ends, the basis changes. The next batch then ignores the bookmark, starts from the beginning, and finds the copy.
CREATE FUNCTION outbox_restore_basis(scope text, before pg_lsn) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  first_pass CONSTANT numeric := coalesce(
    outbox_home.outbox_bookmark('first restore'::text, scope, before::text, true), pg_current_xact_id()::text::numeric);
BEGIN
  PERFORM outbox_home.outbox_set_bookmark('first restore'::text, scope, before::text, first_pass, false);
  RETURN concat_ws(' ', before, pg_snapshot_xmin(pg_current_snapshot())::text::numeric >= first_pass);
END
$function$;

COMMENT ON FUNCTION outbox_restore_basis(text, pg_lsn) IS 'Private: part of outbox_restore_shard.';
