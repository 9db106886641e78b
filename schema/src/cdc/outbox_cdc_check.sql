-- Checks a slot and a publication for the connector OutboxCdcSource, and returns one row for each result. The column "kind"
-- says what the column "detail" contains:
-- - slot.name or publication.name: a problem that prevents streaming. The kind is the connector setting that is at fault.
-- - heartbeat: the name of the table outbox_heartbeat, if that table is in the publication.
-- - outbox: the name of an outbox that is in the publication.
-- - warning: a message for the connector's log about a problem of an outbox.
-- - gap: a message for the connector's log about a possible gap, which means that some events may never reach Kafka.
CREATE FUNCTION outbox_cdc_check(slot text, publication text, OUT kind text, OUT detail text) RETURNS SETOF record
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$outbox_home.outbox_heartbeat$name$;
  code CONSTANT text := outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text);
  obstacle text;
BEGIN
  -- Slots are not transactional, so one can become ready between the two calls. The second one is the newer.
  IF code NOT IN ('publication_incomplete', 'publication_unread') THEN
    obstacle := outbox_home.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text);
  END IF;
  IF obstacle IS NOT NULL THEN
    RETURN QUERY SELECT split_part(code, '_', 1) || '.name', obstacle;
  ELSE
    RETURN QUERY
    SELECT 'slot.name', problem FROM outbox_home.outbox_takeover_problem(slot, publication) AS problem WHERE problem IS NOT NULL
    UNION ALL
    SELECT 'heartbeat', heartbeat::text WHERE outbox_home.outbox_is_published(heartbeat, publication)
    UNION ALL
    SELECT 'outbox', home.nspname || '.' || class.relname
    FROM outbox_home.outbox_registry
    JOIN pg_class AS class ON class.oid = outbox_table
    JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE outbox_home.outbox_is_published(outbox_table, publication);
  END IF;

  RETURN QUERY
  SELECT finding.*
  FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS entry USING (outbox_table),
  LATERAL (VALUES
    ('publication.name', CASE WHEN shard.publication_name <> publication
      THEN format('%s is registered for slot "%s" with publication "%s", not "%s"', outbox_table, slot, shard.publication_name, publication) END),
    ('warning', CASE WHEN NOT outbox_home.outbox_is_owned(outbox_table)
      THEN format('The events of %s are not sent, because it does not belong to %I. Run admin/1_roles.sql for it.', outbox_table, current_user)
      ELSE outbox_home.outbox_relay_problem(outbox_table) END),
    ('gap', format('%s at %s: ', outbox_table, entry.possible_gap_at) || entry.possible_gap)) AS finding (kind, detail)
  WHERE shard.slot_name = slot AND finding.detail IS NOT NULL
    AND (shard.relay = 'cdc' OR outbox_home.outbox_is_published(outbox_table, shard.publication_name));
END
$function$;

COMMENT ON FUNCTION outbox_cdc_check(text, text) IS
  'Private: what OutboxCdcSource needs to know about its slot and publication. Changes nothing.';
