-- Returns the state of the sequence of each given outbox. last_drawn is NULL until it has handed out a position. "basis" changes
-- when the sequence is altered or restarted, and is_ordered says whether later rows get later positions.
--
-- The CDC relay calls it with each pass, so its plan is kept.
CREATE FUNCTION outbox_cdc_sequences(outboxes oid[]) RETURNS TABLE (outbox oid, last_drawn bigint, basis oid, is_ordered boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan
AS $function$
BEGIN
  RETURN QUERY
  SELECT given, pg_sequence_last_value(seqrelid), pg_relation_filenode(seqrelid), seqcache = 1 AND seqincrement > 0
  FROM unnest(outboxes) AS given, LATERAL (
    SELECT pg_sequence.* FROM pg_attribute
    JOIN pg_depend ON (refclassid, refobjid, refobjsubid, classid) = ('pg_class'::regclass, attrelid, attnum, 'pg_class'::regclass)
    JOIN pg_sequence ON seqrelid = objid
    WHERE attrelid = given AND attname = 'position' LIMIT 1) AS found;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sequences(oid[]) IS 'Private: the state of the sequences that give the rows of outboxes their positions.';
