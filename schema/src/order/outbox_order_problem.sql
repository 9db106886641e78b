-- Returns the code and the message of the first reason why an outbox's positions may not have the order of commits, or
-- NULLs if there is none. A failure of the trigger is reported for ten minutes.
CREATE FUNCTION outbox_order_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  effect CONSTANT text := format('Events of %s can arrive out of order', outbox);
  sequence CONSTANT text := pg_get_serial_sequence(outbox::text, 'position');
  unmoved outbox_home.outbox_unmoved;
BEGIN
  code := outbox_home.outbox_sequence_fault(outbox);
  SELECT * INTO unmoved FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox ORDER BY failed_at DESC LIMIT 1;
  IF code = 'sequence_cached' THEN
    message := format(
      'The relay sends no events of %s, because sequence %2$s does not hand out its values in order. Run ALTER SEQUENCE %2$s CACHE 1 INCREMENT 1.', outbox, sequence);
  ELSIF code = 'sequence_restarted' THEN
    message := format(
      '%s, because sequence %s was set back while rows were pending. This ends when those rows are delivered. If some are parked or held, run SELECT setval(%2$L, %s).',
      effect, sequence, outbox_home.outbox_highest_position(outbox));
  ELSIF EXISTS (
    SELECT FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part)
    WHERE NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = part AND tgname = 'outbox_order' AND tgenabled IN ('O', 'A')))
  THEN
    code := 'order_trigger_off';
    message := format(
      '%s, because its trigger outbox_order is disabled or missing. As the table''s owner, run SELECT %s(%3$L); ALTER TABLE %3$s ENABLE TRIGGER outbox_order. If a function of yours is named %4$I, rename it first.',
      effect, $name$outbox_home.outbox_regenerate$name$, outbox, (SELECT relname || '_order' FROM pg_class WHERE oid = outbox));
  ELSIF unmoved.failed_at > now() - interval '10 minutes' THEN
    code := 'order_move_failed';
    message := format(
      '%s, because the trigger outbox_order has failed with SQLSTATE %s. Check that the table''s triggers, rules and publications allow an UPDATE of the columns position and first_position. Triggers run as the outbox''s owner, without a search path. This report ends ten minutes after the last failure.',
      effect, unmoved.error_code);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_order_problem(regclass) IS 'Private: part of outbox_status.';

-- Returns why the sequence of an outbox does not give later rows later positions, or NULL if it does.
--
-- After the sequence was set back, the older pending rows lie beyond its last value. Once it has passed them, they share
-- their positions with newer rows. The search for such rows is limited, so that it costs the same with any backlog.
CREATE FUNCTION outbox_sequence_fault(outbox regclass) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  was_set_back boolean;
BEGIN
  IF EXISTS (
    SELECT FROM pg_sequence WHERE seqrelid = pg_get_serial_sequence(outbox::text, 'position')::regclass AND (seqcache > 1 OR seqincrement < 0))
  THEN
    RETURN 'sequence_cached';
  END IF;
  -- The statement reads the sequence after it has taken its snapshot, so no visible row can have drawn a later value.
  EXECUTE format(
    'SELECT (SELECT position FROM %1$s WHERE published_at IS NULL AND position > (SELECT %2$s($1)) ORDER BY position LIMIT 1) IS NOT NULL
       OR (SELECT count(*) > count(DISTINCT position)
           FROM (SELECT position FROM %1$s WHERE published_at IS NULL AND position >= $2 ORDER BY position LIMIT 1000) AS oldest)',
    outbox, $name$outbox_home.outbox_last_position$name$)
  INTO was_set_back USING outbox, outbox_home.outbox_first_waiting(outbox);
  RETURN CASE WHEN was_set_back THEN 'sequence_restarted' END;
END
$function$;

COMMENT ON FUNCTION outbox_sequence_fault(regclass) IS 'Private: why the positions of an outbox are out of order, or NULL.';

-- Deletes an outbox's entries in outbox_unmoved, except the latest. Each relay calls it when it registers.
CREATE FUNCTION outbox_prune_unmoved(outbox regclass) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  DELETE FROM outbox_home.outbox_unmoved WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM outbox_home.outbox_unmoved
    WHERE outbox_table = outbox AND failed_at < (SELECT max(failed_at) FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox)
    FOR UPDATE SKIP LOCKED))
$function$;

COMMENT ON FUNCTION outbox_prune_unmoved(regclass) IS 'Private: forgets the earlier failures of the trigger outbox_order.';
