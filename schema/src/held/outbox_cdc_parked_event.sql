-- Returns one parked event with its content, so that the CDC relay can retry the event automatically. A parked event is one
-- that the relay has failed to send, and keeps in outbox_held.
--
-- at_place is the event's value in the column outbox_held.place, which is a sequence number. The result is empty if the
-- event is not parked, or if an earlier event of its aggregate is still in outbox_held.
--
-- The result has the same columns as the result of outbox_cdc_held_page. The relay cannot use that function for the retry,
-- because outbox_cdc_held_page omits the content of parked events.
--
-- The subquery finds the aggregate's first event in outbox_held. Its conditions and its ORDER BY force the planner to use
-- the index outbox_held_aggregate. The header of outbox_cdc_held_among explains this technique.
CREATE FUNCTION outbox_cdc_parked_event(slot text, at_place bigint)
RETURNS TABLE (place bigint, is_last boolean, aggregate_hash bigint, topic text, state text, schema_name name, table_name name,
               column_names text[], column_types text[], column_texts text[])
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $function$
  SELECT held.place, false, held.aggregate_hash, topic, state, coalesce(home.nspname, 'public'), coalesce(class.relname, 'outbox'),
         column_names, column_types, column_texts
  FROM outbox_home.outbox_held AS held
  LEFT JOIN pg_class AS class ON class.oid = outbox_table LEFT JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE slot_name = slot AND held.place = at_place AND state = 'parked' AND at_place = (
    SELECT oldest.place FROM outbox_home.outbox_held AS oldest
    WHERE oldest.aggregate_hash BETWEEN held.aggregate_hash AND held.aggregate_hash AND oldest.slot_name || '' = slot
    ORDER BY oldest.aggregate_hash, oldest.slot_name, oldest.place LIMIT 1) -- as in outbox_cdc_held_among
$function$;

COMMENT ON FUNCTION outbox_cdc_parked_event(text, bigint) IS
  'Private: a parked event with its columns, in the form of outbox_cdc_held_page, if it is the first held one of its aggregate.';
