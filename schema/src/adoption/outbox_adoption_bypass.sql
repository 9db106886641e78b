-- Returns a reason why inserts could miss the trigger with which outbox_adopt forwards the rows of the table "source" to an
-- outbox. The reason is either a rule that redirects the inserts, or a child table that inherits from "source" and is not a
-- partition. Returns NULL if there is neither. outbox_adoption_findings and outbox_adoption_fault show the reason to the
-- operator.
CREATE FUNCTION outbox_adoption_bypass(source regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('rule "%s" redirects its inserts', rulename) FROM pg_rewrite WHERE ev_class = source AND ev_type = '3' AND is_instead AND ev_enabled <> 'D'
  UNION ALL
  SELECT format('%s inherits from it, and inserts into that table are not forwarded', oid::regclass)
  FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhparent = source AND NOT relispartition
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_bypass(regclass) IS
  'Private: how events can miss the trigger of a table. NULL if they cannot.';
