-- Settles the rows whose events Kafka has acknowledged, except those that are held. "positions" and "ids" are parallel arrays.
-- The function does nothing unless the slot serves the outbox.
CREATE FUNCTION outbox_cdc_settle_rows(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_settle_rows.outbox) THEN
    PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle_rows(text, regclass, bigint[], uuid[]) IS
  'Private: deletes or marks the rows whose events Kafka has acknowledged.';

-- Removes events from outbox_held and settles their rows, because Kafka has acknowledged them or an operator has discarded them.
--
-- Settling a row runs the triggers of its table with the privileges of the calling function's owner. The rows are therefore
-- settled only if the table is an outbox of that owner.
CREATE FUNCTION outbox_settle_listed(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  DELETE FROM outbox_home.outbox_held
  WHERE event_id = ANY (ids) AND (outbox_table = outbox AND (row_position, event_id) IN (SELECT * FROM unnest(positions, ids))) IS TRUE;
  SELECT outbox_home.outbox_settle_rows(outbox, positions, ids) WHERE cardinality(ids) > 0 AND outbox_home.outbox_is_owned(outbox);
$function$;

COMMENT ON FUNCTION outbox_settle_listed(regclass, bigint[], uuid[]) IS 'Private: settles the rows of held events that were delivered or discarded.';
