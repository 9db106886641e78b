-- Prepares an outbox for the polling relay by creating the table <outbox>_parked, and returns that table. If the table
-- already exists, the function only returns it. The relay uses the table to track the events that it could not publish. The
-- table gets the same schema and owner as the outbox. The installation calls this function, and an administrator can call
-- it for further outboxes.
--
-- The function takes an advisory lock before it looks for the table. Without the lock, two concurrent calls would both find
-- no table, and both would try to create it.
CREATE FUNCTION outbox_create_polling(outbox regclass DEFAULT 'outbox') RETURNS regclass
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  home text;
  plain_name text;
  owner regrole;
  name text;
BEGIN
  PERFORM outbox_check_arguments('outbox_create_polling', 1, outbox);
  SELECT c.relnamespace::regnamespace, c.relname::text || '_parked'::text, c.relowner::regrole INTO STRICT home, plain_name, owner
  FROM pg_catalog.pg_class AS c WHERE c.oid OPERATOR(pg_catalog.=) outbox;
  IF pg_catalog.octet_length(plain_name) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = pg_catalog.format('outbox_create_polling: expected an outbox with a name of at most 56 bytes, found %s.', outbox),
      HINT = 'PostgreSQL truncates names to 63 bytes, and the table of its parked events is named <table>_parked.';
  END IF;

  -- Two calls at once would both find no table.
  PERFORM pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox_parked_table(outbox) IS NOT NULL THEN
    RETURN outbox_parked_table(outbox);
  END IF;
  name := pg_catalog.format('%s.%I', home, plain_name);
  IF pg_catalog.to_regclass(name) IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_table',
      MESSAGE = pg_catalog.format('%s exists, and is not a table of parked events that belongs to %s.', name, owner),
      HINT = pg_catalog.format('Outbox %s needs that name: rename the existing object, or change its owner with ALTER TABLE.', outbox);
  END IF;

  EXECUTE pg_catalog.format($sql$
    CREATE TABLE %1$s (
      event_id       uuid        PRIMARY KEY,
      aggregate_type text        NOT NULL,
      aggregate_id   text        NOT NULL,
      reason         text        NOT NULL,
      attempts       integer     NOT NULL DEFAULT 0,
      first_at       timestamptz NOT NULL DEFAULT now(),
      last_at        timestamptz NOT NULL DEFAULT now(),
      state          text        NOT NULL CHECK (state IN ('retrying', 'parked', 'released'))
    );
    COMMENT ON TABLE %1$s IS
      'Events that the polling relay could not publish. The relay maintains the rows; operators call outbox_release or outbox_discard.';
    COMMENT ON COLUMN %1$s.event_id IS 'The ID of the event, whose row in the outbox is unchanged.';
    COMMENT ON COLUMN %1$s.reason IS 'The violated rule or the class of the error. It contains no event data.';
    COMMENT ON COLUMN %1$s.attempts IS 'Attempts to publish it. Each is counted when it starts, so a crash counts too.';
    COMMENT ON COLUMN %1$s.first_at IS 'When the relay first failed to publish it.';
    COMMENT ON COLUMN %1$s.last_at IS 'When the relay last tried.';
    COMMENT ON COLUMN %1$s.state IS
      'retrying, parked (the relay has stopped retrying) or released (an operator has requested a retry).';
    $sql$, name);
  PERFORM outbox_allow_dump(name::regclass);
  PERFORM outbox_keep_pages(name::regclass);
  EXECUTE pg_catalog.format('ALTER TABLE %s OWNER TO %s', name, owner);
  RETURN name::regclass;
END
$function$;

COMMENT ON FUNCTION outbox_create_polling(regclass) IS
  'Creates and returns the table <table>_parked, which the polling relay needs, unless it exists. Run admin/1_roles.sql afterwards.';
