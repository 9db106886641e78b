-- Keeps an event's row until the CDC relay has delivered it. The triggers of outbox_create_keep_triggers call it.
--
-- A transaction may delete a row that it has written itself, as users of Debezium do. The row then comes back in its place, as
-- a transient one. Skipping the delete instead would make Hibernate fail. Any other removal of a pending row is refused.
--
-- Nothing is kept for an outbox that has neither the CDC relay nor a slot, as in a test database, or on a subscriber.
CREATE FUNCTION outbox_keep() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass);
  remedy CONSTANT text := 'Let the relay deliver it, or give it up with outboxctl parked discard ID (docs/operations/undeliverable-events.md).';
  has_row boolean;
  own_age integer;
  is_own boolean;
  columns text;
BEGIN
  IF NOT EXISTS (
    SELECT FROM outbox_home.outbox_registry AS entry
    WHERE outbox_table = outbox AND (relay IN ('cdc', 'switching') OR relay = 'unknown' AND EXISTS (
      SELECT FROM outbox_home.outbox_shards AS shard JOIN pg_get_replication_slots() AS s ON s.slot_name = shard.slot_name
      WHERE shard.outbox_table = entry.outbox_table AND datoid = (SELECT oid FROM pg_database WHERE datname = current_database()))))
     OR current_setting('session_replication_role') = 'replica' AND EXISTS (SELECT FROM pg_stat_subscription WHERE pid = pg_backend_pid())
  THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = format('The pending events of %s cannot be kept, because it does not belong to %I. Nothing was removed.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;

  IF TG_OP = 'TRUNCATE' THEN
    EXECUTE format('SELECT EXISTS (SELECT FROM ONLY %s WHERE published_at IS NULL)', TG_RELID::regclass) INTO has_row;
    IF has_row THEN
      RAISE object_in_use USING MESSAGE = format('Cannot truncate %s, because it has an event that Kafka may lack.', TG_RELID::regclass), HINT = remedy;
    ELSIF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') AND pg_relation_size(TG_RELID) > 0 THEN
      RAISE object_in_use USING
        MESSAGE = format('Cannot truncate %s, because the snapshot of this transaction can hide pending events.', TG_RELID::regclass),
        HINT = 'Use the isolation level READ COMMITTED.';
    END IF;
    RETURN NULL;
  END IF;

  IF TG_RELID <> outbox THEN -- An update that moves a row to another partition fires this trigger too.
    EXECUTE format('SELECT EXISTS (SELECT FROM %s WHERE id = $1 AND (position = $2) IS TRUE)', outbox) INTO has_row USING OLD.id, OLD.position;
    IF has_row THEN
      RETURN NULL;
    END IF;
  END IF;

  -- A savepoint's ID is later than its transaction's, and the difference of their ages gives it in 64 bits.
  own_age := age(pg_current_xact_id()::xid);
  is_own := OLD.xmin = pg_current_xact_id()::xid;
  IF age(OLD.xmin) < own_age THEN
    is_own := pg_xact_status((pg_current_xact_id()::text::bigint + own_age - age(OLD.xmin))::text::xid8) = 'in progress';
  END IF;
  IF NOT is_own THEN
    RAISE object_in_use USING MESSAGE = format('Cannot delete event %s from %s, because Kafka may lack it.', OLD.id, outbox), HINT = remedy;
  ELSIF current_setting('outbox.restoring', true) = 'on' OR pg_trigger_depth() > 1 AND OLD.transient AND OLD.first_position IS NOT NULL AND EXISTS (
    -- A deferred insert trigger would delete the row for ever at the commit.
    SELECT FROM pg_trigger WHERE tgrelid = TG_RELID AND tgdeferrable AND tgtype & 4 <> 0 AND NOT tgisinternal AND tgname <> 'outbox_order')
  THEN
    RAISE triggered_action_exception USING
      MESSAGE = format('A trigger deletes event %s from %s again, after its row was put back.', OLD.id, outbox),
      HINT = 'Remove the DELETE from that trigger. The relay deletes the row when Kafka has the event.';
  END IF;

  -- If outbox_order fired now, it would miss the statement's other deleted rows.
  IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_order' AND tgdeferrable) THEN
    EXECUTE format('SET CONSTRAINTS %s.outbox_order DEFERRED', (SELECT relnamespace::regnamespace FROM pg_class WHERE oid = outbox));
  END IF;
  OLD.transient := true;
  OLD.first_position := coalesce(OLD.first_position, OLD.position);
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
  PERFORM set_config('outbox.restoring', 'on', true);
  EXECUTE format('INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT %2$s FROM (SELECT ($1).*) AS deleted', outbox, columns) USING OLD;
  PERFORM set_config('outbox.restoring', '', true);
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_keep() IS 'Private: keeps the rows whose events the CDC relay has yet to deliver.';

-- Creates the triggers that call outbox_keep, unless they exist, and makes them fire in every session. Partitions inherit only
-- the row trigger. The setting outbox.marking is on while our own code removes rows. The function locks the table as
-- outbox_create_replay_trigger does.
CREATE FUNCTION outbox_create_keep_triggers(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  is_foreign CONSTANT text := $sql$current_setting('outbox.marking', true) IS DISTINCT FROM 'on'$sql$;
  lacking record;
BEGIN
  FOR lacking IN
    SELECT wanted.*, tgenabled FROM (
      SELECT outbox, 'outbox_keep', 'AFTER DELETE', format('ROW WHEN (OLD.published_at IS NULL AND %s)', is_foreign)
      UNION
      SELECT part, 'outbox_keep_all', 'BEFORE TRUNCATE', format('STATEMENT WHEN (%s)', is_foreign)
      FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part) JOIN pg_class ON pg_class.oid = part
      WHERE relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    ) AS wanted (part, name, event, scope)
    LEFT JOIN pg_trigger ON tgrelid = part AND tgname = name WHERE tgenabled IS DISTINCT FROM 'A' ORDER BY name, part
  LOOP
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', lacking.part);
    SET LOCAL lock_timeout = '200ms';
    IF lacking.tgenabled IS NULL THEN
      EXECUTE format('CREATE TRIGGER %I %s ON %s FOR EACH %s EXECUTE FUNCTION %s()',
        lacking.name, lacking.event, lacking.part, lacking.scope, $name$outbox_home.outbox_keep$name$);
    END IF;
    EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER %I', lacking.part, lacking.name);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_keep_triggers(regclass) IS 'Private: part of outbox_regenerate.';
