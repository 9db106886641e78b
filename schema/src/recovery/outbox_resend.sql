-- Sends up to "batch" unpublished rows of an outbox through the slot again, and returns their number. It deletes and
-- reinserts the rows, with the same IDs, so that the slot delivers them as new inserts. outboxctl recover and the script
-- recovery/resend.sql call it repeatedly, until it returns 0.
--
-- If keep_rows is false, all unpublished rows are sent and then deleted, as TRANSIENT events are. If keep_rows is true, the
-- rows stay in the table, as RETAINED events do, and only the rows up to the outbox's "baseline" are sent. The baseline is
-- a value of the column "position", and is stored in the table outbox_marks. The rows above the baseline have already
-- reached the slot.
--
-- The function takes these steps:
-- 1. It fails if keep_rows is false although a polling relay needs the rows to stay in the table. It also fails if
--    recovery/retire_slot.sql has taken the slot out of use.
-- 2. It fails if the outbox has a polling relay and no working slot. Without this check, step 4 would fail, with a hint
--    that tells the operator to create a slot. That hint would be misleading, because a polling relay does not read a slot.
-- 3. It deletes the outbox's entry in outbox_marks if a row above the baseline may not have reached the slot after all (see
--    outbox_discard_stale_marks).
-- 4. It calls outbox_resend_rows, which sends the rows. If keep_rows is true, it first calls outbox_require_sequence_ahead,
--    so that the next batch does not send the same rows again.
-- 5. After the last batch, it calls outbox_prune_flags, if the caller may execute that function. outbox_prune_flags deletes
--    the obsolete entries of outbox_fallback, the table that lists the fallback rows. A fallback row is an event that was
--    left in the outbox table because the slot could not deliver it.
CREATE FUNCTION outbox_resend(
  keep_rows boolean, batch integer DEFAULT 1000, outbox regclass DEFAULT 'outbox',
  slot name DEFAULT NULL, publication name DEFAULT NULL, shards integer DEFAULT NULL) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  polling_hint CONSTANT text := CASE entry.relay WHEN 'polling' THEN
    'The polling relay sends unpublished rows by itself. To send published events again, run outboxctl replay.' END;
  obstacle text;
  resent integer;
BEGIN
  IF NOT keep_rows AND entry.relay IN ('polling', 'switching') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_resend: no row was sent, because the relay of %s is "%s", and a polling relay needs the rows.', outbox, entry.relay),
      HINT = coalesce(polling_hint, 'Pass keep_rows => true, or finish the switch to CDC with outbox_set_relay. The rows are unchanged.');
  ELSIF entry.retired_after IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_resend: no row was sent, because the slot of %s has been retired.', outbox),
      HINT = coalesce(polling_hint, 'Run admin/2_publication.sql and admin/3_slot.sql first. The rows are unchanged.');
  ELSIF entry.relay = 'polling' AND keep_rows AND batch > 0 THEN
    -- outbox_resend_rows refuses too, but its hint would create a slot that nothing reads.
    obstacle := outbox_home.outbox_relay_obstacle(outbox, slot, publication, shards);
    IF obstacle IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('outbox_resend: no row was sent, because %s.', obstacle),
        HINT = polling_hint;
    END IF;
  END IF;
  PERFORM outbox_home.outbox_discard_stale_marks(outbox);
  IF keep_rows THEN
    PERFORM outbox_home.outbox_require_sequence_ahead(outbox);
  END IF;
  resent := outbox_home.outbox_resend_rows(
    keep_rows, batch, outbox, coalesce(slot, entry.slot_name::name, 'outbox'),
    coalesce(publication, entry.publication_name::name, 'outbox'), coalesce(shards, entry.shards, 1));
  IF resent < batch AND has_function_privilege($name$outbox_home.outbox_prune_flags(regclass)$name$, 'EXECUTE') THEN
    PERFORM outbox_home.outbox_prune_flags(outbox);
  END IF;
  RETURN resent;
END
$function$;

COMMENT ON FUNCTION outbox_resend(boolean, integer, regclass, name, name, integer) IS
  'Sends up to `batch` unpublished rows through the slot again, with the same IDs and in the order of `position`, and returns their number. Repeat until it returns 0. With keep_rows => true it takes only rows that the slot has not seen; with false it takes all, and deletes them. It refuses unless the slot works. Slot, publication and shards default to the registered ones.';

-- Ensures that a row which outbox_resend sends and keeps is not sent again by the next batch. outbox_resend calls this
-- function if keep_rows is true.
--
-- Each outbox row gets a "position" from the outbox's sequence. The table outbox_marks stores one position as the outbox's
-- baseline. Every row above the baseline has reached the slot, so only the rows up to the baseline are resent. A resent row
-- is reinserted, and so gets a new position from the sequence. If the sequence is too low, the new position is not above
-- the baseline, and the next batch would resend the row again.
--
-- The function handles two cases in which the sequence is too low:
-- - An unpublished row has a position above the sequence's last value. The function fails, with a hint on how to advance
--   the sequence.
-- - No such row exists, but the baseline is above the sequence's last value. This means that the sequence was restarted
--   after the baseline was recorded. The function lowers the baseline to the sequence's last value.
CREATE FUNCTION outbox_require_sequence_ahead(outbox regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  highest bigint;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_resend'::text, 1, outbox);
  highest := outbox_home.outbox_highest_position(outbox);
  IF highest > outbox_home.outbox_last_position(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_resend: no row was sent, because %s has a row at position %s, which is above its sequence.', outbox, highest),
      HINT = format('Run SELECT setval(%1$L, %2$s) WHERE nextval(%1$L) < %2$s, then resend again.', pg_get_serial_sequence(outbox::text, 'position'), highest);
  END IF;
  -- The sequence was restarted after the baseline was taken.
  UPDATE outbox_home.outbox_marks SET baseline = highest, noted_positions = NULL, noted_lsn = NULL
  WHERE outbox_table = outbox AND baseline > outbox_home.outbox_last_position(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_require_sequence_ahead(regclass) IS 'Private: part of outbox_resend.';

-- Sends a batch of unpublished rows through the slot by deleting and reinserting them, and returns their number.
-- outbox_resend calls this function, and the comment on outbox_resend describes the arguments. There is no default for
-- keep_rows, so that nobody deletes a history of RETAINED events by accident. The function fails unless the slot works. It
-- skips the events that the relay has stored in outbox_held.
--
-- The function takes these steps:
-- 1. If keep_rows is true, it reads the outbox's baseline from outbox_marks. The slot delivers the rows whose position is
--    above the baseline, so only the rows up to the baseline are resent. The function locks the outbox's entry in
--    outbox_marks. The lock also blocks outbox_mark_published, the housekeeping function that marks delivered rows as
--    published.
-- 2. It deletes and reinserts the rows in one statement. A row must be deleted before it is reinserted, or its ID would be
--    in the table twice. The INSERT reads the deleted rows from the CTE "kept". The INSERT sorts these rows, and the sort
--    reads all of them before the first one is inserted. The DELETE has therefore finished by then.
-- 3. If keep_rows is false, it deletes the reinserted rows at once. In this case, step 2 has inserted the rows with
--    published_at already set, as outbox_write does for a TRANSIENT event.
-- 4. It checks the slot a second time, because resending large rows takes a while, and the slot may have been lost in the
--    meantime. If the check fails, the error undoes the whole batch.
CREATE FUNCTION outbox_resend_rows(keep_rows boolean, batch integer DEFAULT 1000, outbox regclass DEFAULT 'outbox', slot name DEFAULT 'outbox', publication name DEFAULT 'outbox', shards integer DEFAULT 1)
RETURNS integer
LANGUAGE plpgsql
SET enable_seqscan = off
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  obstacle text;
  last_kept bigint := 9223372036854775807;
  columns text;
  taken bigint;
  resent_ids uuid[];
  deleted bigint;
BEGIN
  PERFORM outbox_check_arguments('outbox_resend', batch, outbox);
  IF keep_rows IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_resend: expected keep_rows to be true or false, found NULL.',
      HINT = 'True for an outbox whose rows are kept (RETAINED), false for one whose rows are deleted at once (TRANSIENT).';
  END IF;

  obstacle := outbox_relay_obstacle(outbox, slot, publication, shards);
  IF obstacle IS NULL AND keep_rows THEN
    -- The slot delivers the rows above the baseline. This lock also blocks outbox_mark_published.
    IF outbox_baseline(outbox, slot, publication, shards) IS NULL THEN
      PERFORM outbox_start_marks(outbox, slot, publication, shards);
    END IF;
    SELECT mark.baseline INTO STRICT last_kept FROM outbox_marks AS mark
    WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox FOR UPDATE;
  END IF;

  IF obstacle IS NULL THEN
    SELECT pg_catalog.string_agg(pg_catalog.quote_ident(attribute.attname), ', ' ORDER BY attribute.attnum) INTO columns
    FROM pg_catalog.pg_attribute AS attribute
    WHERE attribute.attrelid OPERATOR(pg_catalog.=) outbox AND attribute.attnum > 0 AND NOT attribute.attisdropped
      AND attribute.attidentity = '' AND attribute.attgenerated = '' AND attribute.attname <> 'published_at'::name;
    -- The sort reads all of "kept" before the first insert, so no id is there twice. Rows that will be
    -- deleted again get published_at, as those of outbox_write do.
    EXECUTE pg_catalog.format(
      'WITH taken AS (
         SELECT id FROM %1$s AS event
         WHERE published_at IS NULL AND position <= $1 %3$s
         ORDER BY position LIMIT $2
         FOR UPDATE),
       kept AS (
         DELETE FROM %1$s
         WHERE id = ANY (ARRAY(SELECT id FROM taken)) AND published_at IS NULL AND position <= $1
         RETURNING *),
       resent AS (
         INSERT INTO %1$s (%2$s, published_at)
         SELECT %2$s, CASE WHEN NOT $3 THEN created_at END FROM kept ORDER BY position
         RETURNING id)
       SELECT (SELECT pg_catalog.count(*) FROM taken), pg_catalog.array_agg(id) FROM resent', outbox, columns,
      CASE WHEN pg_catalog.pg_relation_size('outbox_held') > 0 THEN
        'AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE held.event_id = event.id AND held.outbox_table OPERATOR(pg_catalog.=) $4 OFFSET 0)' END)
    INTO taken, resent_ids
    USING last_kept, batch, keep_rows, outbox;
    IF taken <> coalesce(pg_catalog.cardinality(resent_ids), 0) THEN
      RAISE EXCEPTION USING
        ERRCODE = 'triggered_action_exception',
        MESSAGE = pg_catalog.format('outbox_resend: deleted %s rows of %s, but reinserted %s.',
                                    taken, outbox, coalesce(pg_catalog.cardinality(resent_ids), 0)),
        HINT = 'Look for a trigger on the table that skips rows: an event would be lost. Nothing has been changed.';
    END IF;
    IF NOT keep_rows THEN
      EXECUTE pg_catalog.format('DELETE FROM %s WHERE id = ANY ($1) AND published_at = created_at', outbox) USING resent_ids;
      GET DIAGNOSTICS deleted = ROW_COUNT;
    END IF;
    IF deleted <> taken THEN
      RAISE EXCEPTION USING
        ERRCODE = 'triggered_action_exception',
        MESSAGE = pg_catalog.format('outbox_resend: sent %s rows of %s, but could delete only %s of them.', taken, outbox, deleted),
        HINT = 'Look for a trigger on the table that keeps or changes rows. Nothing has been changed.';
    END IF;
    -- Large rows take their time, and the slot may have been lost meanwhile.
    obstacle := outbox_relay_obstacle(outbox, slot, publication, shards);
  END IF;

  IF obstacle IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = pg_catalog.format('outbox_resend: no row was sent, because %s.', obstacle),
      HINT = 'Run admin/2_publication.sql and admin/3_slot.sql first. The rows are unchanged.';
  END IF;
  RETURN coalesce(pg_catalog.cardinality(resent_ids), 0);
END
$function$;

COMMENT ON FUNCTION outbox_resend_rows(boolean, integer, regclass, name, name, integer) IS
  'Private: part of outbox_resend.';
