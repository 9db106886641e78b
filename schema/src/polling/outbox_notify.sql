-- Creates or drops the trigger that wakes the polling relay, depending on whether "enabled" is true or false. The trigger
-- sends a NOTIFY for inserts into the outbox, so the relay does not have to wait for its next poll. The owner of the outbox
-- calls this function.
--
-- Notifications have two costs. They slow concurrent writers, because PostgreSQL commits notifying transactions one at a
-- time. And a notifying transaction cannot run PREPARE TRANSACTION.
--
-- The trigger should therefore exist only on an outbox that the polling relay reads. The CDC relay needs no notifications,
-- but the trigger would still fire for every insert.
--
-- The function waits at most 2 seconds for its lock on the outbox, because writers queue behind a lock request. Two seconds
-- are long enough for PostgreSQL to cancel an autovacuum that blocks the lock, which it does after deadlock_timeout (1
-- second by default).
CREATE FUNCTION outbox_notify(enabled boolean, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '2s'
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  is_enabled CONSTANT boolean := EXISTS (
    SELECT FROM pg_catalog.pg_trigger AS t
    WHERE t.tgrelid OPERATOR(pg_catalog.=) outbox AND t.tgname = 'outbox_notify'::name
      AND t.tgfoid IN (SELECT oid FROM pg_catalog.pg_proc WHERE proname = 'outbox_notify_relay'::name));
BEGIN
  PERFORM outbox_check_arguments('outbox_notify', 1, outbox);
  IF enabled IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_notify: expected enabled to be true or false, found NULL.',
      HINT = 'Pass true to make writers notify the polling relay, or false to rely on polling alone.';
  END IF;

  IF enabled AND NOT is_enabled THEN
    EXECUTE pg_catalog.format(
      'CREATE TRIGGER outbox_notify AFTER INSERT ON %s FOR EACH STATEMENT EXECUTE FUNCTION outbox_notify_relay()', outbox);
  ELSIF is_enabled AND NOT enabled THEN
    EXECUTE pg_catalog.format('DROP TRIGGER outbox_notify ON %s', outbox);
  END IF;
EXCEPTION
  WHEN lock_not_available THEN
    RAISE EXCEPTION USING
      ERRCODE = 'lock_not_available',
      MESSAGE = pg_catalog.format('outbox_notify: nothing was changed, because other transactions have locked %s for 2 seconds.', outbox),
      HINT = 'Call it again when no long transaction writes to the table.';
END
$function$;

COMMENT ON FUNCTION outbox_notify(boolean, regclass) IS
  'Creates or drops the trigger that wakes the polling relay at each commit with new events, on channel outbox.<oid>. It waits at most 2 seconds for its lock. PostgreSQL serializes notifying commits across the server, and PREPARE TRANSACTION rejects them. Transient events notify too, so use it only with polling.';

-- Notifies the polling relay of an insert into an outbox. This is the function of the trigger that outbox_notify creates.
-- The payload of the notification is empty. All notifications of a transaction are therefore equal, and PostgreSQL sends
-- only one of them. The function qualifies all names instead of having a SET clause for search_path, because that clause
-- would make each insert more expensive.
CREATE FUNCTION outbox_notify_relay() RETURNS trigger
LANGUAGE plpgsql VOLATILE
AS $function$
BEGIN
  PERFORM pg_catalog.pg_notify(pg_catalog.concat('outbox.', TG_RELID), '');
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_notify_relay() IS 'Part of outbox_notify.';
