-- Checks the arguments of outbox_adopt, and returns the adoption with its plan filled in. This function changes nothing in
-- the database.
--
-- outbox_adopt makes a trigger forward the inserts of an existing table to an outbox. An operator can call outbox_adopt
-- again for the same table, to resume or repair the adoption, or to change the mapping from the table's columns to the
-- fields of an event. The variable "stored" holds the settings that an earlier call has saved.
--
-- These terms are used below:
-- - The previous relay is the program that published the table before the adoption. A row is "waiting" if that relay would
--   send it. The operator can give an SQL condition for the waiting rows, which is stored in adoption.waiting.
-- - The marker is the column in which the table records that a row is published. A row is "unmarked" if its marker is not
--   set.
-- - The list is the table outbox_adoption_rows. It holds the IDs of rows that count as forwarded.
-- - adoption.backlog says where the existing unsent events are: in the "table" or in a "slot". It is "none" if no existing
--   row is to be sent.
-- - adoption.tracking says how forwarded rows are recognized: by their "marker", or by the "list". It is "none" if they
--   cannot be recognized.
-- - A gap (has_gap) means that the trigger was missing or disabled for a while, or that the table was replaced.
-- - An open question is a doubt about the table that the operator has to resolve, usually by giving outbox_adopt a further
--   argument.
--
-- The function takes these steps:
-- 1. It sets adoption.state. A state of NULL tells outbox_adopt to start from the beginning, and to examine the existing
--    rows for unsent events. A new adoption has the state NULL. An earlier adoption is reset to NULL if its rows have to be
--    examined again, for example after a gap.
-- 2. It chooses the tracking.
-- 3. It decides which waiting rows are to be treated as already sent, and stores an SQL condition for those rows in
--    adoption.presumed_sent. outbox_adopt later adds them to the list without sending them. For example, if the tracking is
--    "list" and no existing row is to be sent, the condition matches every row.
-- 4. It collects all open questions, and refuses the adoption with one error if there are any. Most questions come from the
--    function outbox_adoption_findings. A call that only changes the mapping must not fail because of a question that was
--    already open before that call. Such a call therefore ignores the results of outbox_adoption_findings. If the
--    adoption has finished, there are two exceptions: "bypass" (rows can be inserted without firing the trigger) and
--    "waiting-index" (forwarded rows would stay in a unique index that is meant for unsent rows).
-- 5. It changes the backlog of a new adoption from "none" to "table" if the table has no unsent row. The change sends
--    nothing, but helps a later repair. Suppose that the repair finds an unmarked row. With the backlog "none", that could
--    be an old row that the adoption skipped on purpose. With the backlog "table", no row was skipped, so the trigger must
--    have missed the row. The function makes this change only if the tracking is "marker", and no other column seems to
--    decide which rows are waiting.
CREATE FUNCTION outbox_plan_adoption(INOUT adoption outbox_adoptions, slot text, publication text, send_unpublished boolean)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  stored CONSTANT outbox_home.outbox_adoptions := outbox_home.outbox_adoption_of(source);
  marker CONSTANT text := adoption.columns ->> 'published_at';
  is_tracked CONSTANT boolean := stored.tracking = 'list' OR stored.tracking = 'marker' AND stored.backlog = 'table' AND marker IS NOT NULL;
  has_gap CONSTANT boolean := stored.id IS NOT NULL AND (stored.source_table <> source OR NOT outbox_home.outbox_adoption_has_triggers(stored));
  is_new_condition CONSTANT boolean := adoption.waiting IS NOT NULL AND stored.waiting IS NULL;
  obstacle text;
  rows record;
  questions record;
BEGIN
  PERFORM outbox_home.outbox_check_one_table(adoption);
  adoption.has_gap := has_gap OR stored.has_gap;
  -- From here on, a state of NULL means that existing rows are examined.
  IF stored.state = 'draining' AND adoption.waiting IS DISTINCT FROM stored.waiting AND NOT has_gap THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, 'its waiting rows have already been selected', 'Finish the adoption without waiting, or end it first.');
  ELSIF stored.state <> 'done' THEN
    adoption.state := CASE WHEN stored.state = 'draining' AND NOT has_gap THEN 'draining' END;
    adoption.backlog := CASE WHEN NOT send_unpublished AND stored.backlog = 'table' THEN 'none' ELSE stored.backlog END;
  ELSIF stored.id IS NULL OR has_gap OR is_new_condition AND NOT is_tracked THEN
    IF NOT is_tracked AND send_unpublished IS NULL AND slot IS NULL AND NOT (has_gap AND is_new_condition) THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source, CASE WHEN has_gap THEN 'its trigger was removed or disabled, and nothing shows which rows were inserted since'
                     ELSE 'nothing shows which of its waiting rows have been forwarded' END,
        'Give send_unpublished => true to send all waiting rows, including old ones, or send_unpublished => false to send none.'
        || CASE WHEN has_gap THEN ' To send only new rows, give a condition such as waiting => $$created_at >= ''<time>''$$.' ELSE '' END);
    END IF;
    SELECT NULL, slot, publication INTO adoption.state, adoption.slot_name, adoption.publication_name;
    adoption := outbox_home.outbox_plan_backlog(adoption, coalesce(send_unpublished, CASE WHEN is_tracked THEN true END));
  ELSE
    adoption.backlog := CASE WHEN is_tracked OR stored.backlog = 'slot' THEN stored.backlog ELSE 'none' END;
    IF is_new_condition OR adoption.send_updates AND stored.tracking <> 'list'
       OR (outbox_home.outbox_adoption_fault(stored)).code = 'adoption_nothing_waiting'
       OR is_tracked AND send_unpublished IS NOT NULL AND (outbox_home.outbox_count_unsent(adoption)).unsent > 0
       OR is_tracked AND EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = stored.id OFFSET 250)
    THEN
      SELECT NULL, NULL, CASE WHEN is_tracked AND send_unpublished IS NOT FALSE THEN 'table' ELSE 'none' END
      INTO adoption.state, adoption.slot_name, adoption.backlog;
    END IF;
  END IF;

  IF stored.tracking = 'list' OR adoption.waiting IS NOT NULL OR adoption.send_updates AND adoption.state IS NULL THEN
    adoption.tracking := 'list';
  ELSIF marker IS NULL THEN
    adoption.tracking := CASE adoption.backlog WHEN 'table' THEN 'list' ELSE 'none' END;
  ELSE
    adoption.tracking := 'marker';
    obstacle := coalesce(
      outbox_home.outbox_marker_obstacle(adoption),
      (SELECT format('unique index %s depends on it', index) FROM outbox_home.outbox_adoption_unique_keys(adoption) WHERE uses_marker AND NOT needs_unmarked LIMIT 1));
    IF obstacle IS NOT NULL THEN
      adoption := outbox_home.outbox_adoption_unmarked(adoption, obstacle);
    END IF;
  END IF;
  IF adoption.tracking = 'list' AND adoption.backlog = 'none' THEN
    SELECT 'table', 'true' INTO adoption.backlog, adoption.presumed_sent;
  ELSIF is_new_condition AND stored.state = 'done' AND marker IS NOT NULL THEN
    adoption.presumed_sent := format('NOT (%s)', (outbox_home.outbox_template_marker(adoption)).unpublished);
  END IF;

  -- A change of the mapping must not fail for a question that was open before.
  SELECT string_agg(problem, '; ') AS problem, string_agg(hint, ' ') AS hint, bool_or(rule = 'waiting') AS has_state INTO questions
  FROM outbox_home.outbox_adoption_findings(adoption, adoption.state IS NULL)
  WHERE CASE WHEN adoption.state IS NOT NULL THEN rule IN ('bypass', 'waiting-index') AND adoption.state = 'done'
             ELSE rule NOT IN ('waiting', 'order') OR adoption.presumed_sent IS DISTINCT FROM 'true' END;
  IF stored.id IS NULL AND adoption.backlog = 'table' AND send_unpublished IS NULL AND adoption.waiting IS NULL AND questions.has_state IS NOT TRUE THEN
    rows := outbox_home.outbox_count_unsent(adoption);
    IF rows.unsent > 0 AND rows.unsent = rows.total THEN
      questions.problem := concat_ws('; ', questions.problem, 'none of its rows is marked as published, so they could be history or a backlog');
      questions.hint := concat_ws(' ', questions.hint,
        'Give send_unpublished => true to send them all, or send_unpublished => false to send none.',
        CASE WHEN marker IS NULL THEN 'If a column marks published rows, give columns => ''{"published_at": "<column>"}''.' END);
    END IF;
  END IF;
  IF adoption.send_updates IS NULL AND EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = stored.id AND is_update) THEN
    questions.problem := concat_ws('; ', questions.problem, 'updates have changed events that were already forwarded');
    questions.hint := concat_ws(' ', questions.hint, 'Give send_updates => true to send updates, or send_updates => false to ignore them.');
  END IF;
  IF questions.problem IS NOT NULL THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, questions.problem, questions.hint);
  END IF;

  -- If nothing is skipped, the marker will show every row that the trigger misses.
  IF stored.id IS NULL AND adoption.backlog = 'none' AND adoption.tracking = 'marker'
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoption_state_columns(adoption, true)) THEN
    adoption.backlog := 'table';
    adoption.backlog := CASE WHEN (outbox_home.outbox_count_unsent(adoption)).unsent = 0 THEN 'table' ELSE 'none' END;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_plan_adoption(outbox_adoptions, text, text, boolean) IS
  'Private: decides which rows are sent and how forwarded rows are tracked, or refuses with every open question.';

-- Decides where the events are that the previous relay has not published. The previous relay is the program that published
-- the table before the adoption. outbox_plan_adoption calls this function, which returns its decision in the adoption's
-- fields backlog, slot_name and publication_name. If the answer is unclear, and a wrong guess could skip an event or send a
-- published event again, the function raises an error.
--
-- If the caller of outbox_adopt has named no slot, the backlog is "table", or "none" if send_unpublished is false. If the
-- caller has named a slot, the backlog is "slot", and the function checks that this slot can be read. An adoption that
-- takes over a slot does not send updates of rows. That matches the behavior of Debezium's outbox transform, EventRouter,
-- which ignores updates.
CREATE FUNCTION outbox_plan_backlog(INOUT adoption outbox_adoptions, send_unpublished boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  publications CONSTANT text[] := ARRAY(
    SELECT DISTINCT pubname FROM pg_publication_tables JOIN pg_publication USING (pubname)
    JOIN pg_namespace AS home ON nspname = schemaname JOIN pg_class AS class ON relnamespace = home.oid AND relname = tablename
    WHERE pubinsert AND coalesce(pg_partition_root(class.oid), class.oid::regclass) = source);
  slots CONSTANT text[] := ARRAY(
    SELECT slot_name FROM pg_replication_slots WHERE database = current_database()
      AND slot_name NOT IN (SELECT known.slot_name FROM outbox_home.outbox_slots AS known WHERE relay_cluster IS NOT NULL));
  slot record;
BEGIN
  IF adoption.slot_name IS NULL THEN
    IF send_unpublished IS NULL AND adoption.waiting IS NULL AND slots <> '{}' AND (publications <> '{}' OR EXISTS (
      SELECT FROM pg_replication_slots WHERE database = current_database() AND plugin <> 'pgoutput'))
    THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source, format('a replication slot (%s) may hold events of it that are not delivered yet', array_to_string(slots, ', ')),
        format('If a CDC connector relays the table, stop it and give its slot, such as slot_name => %L. Otherwise give send_unpublished => true.', slots[1]));
    END IF;
    adoption.backlog := CASE WHEN NOT send_unpublished THEN 'none' ELSE 'table' END;
    RETURN;
  END IF;

  SELECT * INTO slot FROM pg_replication_slots WHERE slot_name = adoption.slot_name AND database = current_database();
  adoption.backlog := 'slot';
  adoption.publication_name := coalesce(adoption.publication_name, CASE cardinality(publications) WHEN 1 THEN publications[1] END);
  adoption.send_updates := coalesce(adoption.send_updates, false); -- EventRouter ignores updates too
  IF send_unpublished IS NOT NULL OR adoption.waiting IS NOT NULL OR adoption.send_updates THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'slot_name was given together with send_unpublished, waiting or send_updates', 'The slot determines which events are unpublished. Omit the other argument.');
  ELSIF NOT FOUND THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('slot "%s" does not exist in database %I', adoption.slot_name, current_database()),
      format('Give the previous connector''s slot.name. Candidates: %s.', coalesce(nullif(array_to_string(slots, ', '), ''), 'none')));
  ELSIF slot.plugin <> 'pgoutput' OR slot.temporary OR slot.wal_status = 'lost' THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('slot "%s" is invalidated or temporary, or does not use the plugin pgoutput', slot.slot_name),
      'Follow "Without taking over the slot" in docs/guides/migrating-from-debezium.md.');
  ELSIF slot.active THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('slot "%s" is being read by process %s', slot.slot_name, slot.active_pid),
      'Stop its connector first, and keep the slot. Pausing a connector does not release it.');
  ELSIF (adoption.publication_name = ANY (publications)) IS NOT TRUE THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('expected one publication with its inserts, found %s', publications),
      format('Give the previous connector''s publication.name, such as publication_name => %L.', coalesce(publications[1], '<name>')));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_plan_backlog(outbox_adoptions, boolean) IS
  'Private: decides where the events are that the previous relay has not published.';
