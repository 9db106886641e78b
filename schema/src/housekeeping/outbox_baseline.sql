-- Returns the outbox's baseline, which is a value of the column "position". Every row with a position above the baseline
-- was written after the slot was created, so the slot has seen that row. A row at or below the baseline may be older than
-- the slot, so the slot may have missed it.
--
-- outbox_mark_published therefore marks only rows above the baseline as published. Other callers, such as outbox_resend,
-- use the baseline to find the rows that the slot may have missed.
--
-- The result is NULL if no baseline is recorded, or if the recorded baseline belongs to another server, slot, publication
-- or number of shards.
CREATE FUNCTION outbox_baseline(outbox regclass, slot name, publication name, shards integer) RETURNS bigint
LANGUAGE sql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  SELECT mark.baseline
  FROM outbox_marks AS mark
  JOIN pg_catalog.pg_control_system() AS server ON server.system_identifier = mark.system_identifier
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox
    AND mark.slot_name = slot AND mark.shards = outbox_baseline.shards
    AND mark.publication_entry = outbox_publication_entry(outbox, publication, outbox_baseline.shards)
$function$;

COMMENT ON FUNCTION outbox_baseline(regclass, name, name, integer) IS
  'Part of outbox_mark_published and outbox_resend.';
