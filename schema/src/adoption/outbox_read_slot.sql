-- Returns the changes that a slot holds up to the LSN "upto": the inserts into "tables", and all transactional logical
-- decoding messages. The function only peeks at the changes, so the slot does not advance. outbox_adopt and outboxctl use
-- it to read undelivered events.
--
-- For an insert, the result has table_oid and column_texts, which maps each column's name to its value as text. For a
-- logical decoding message, the result has prefix and content.
--
-- "reader" is a role with the REPLICATION privilege. PostgreSQL decodes all the changes during the first FETCH from the
-- cursor, so the function switches to that role only until that FETCH has finished.
--
-- The function parses the output of pgoutput, in version 1 of the logical replication protocol. The first byte of a
-- protocol message gives its type: B is the beginning of a transaction, R describes a table, I is an insert, and M is a
-- logical decoding message. The comment on each WHEN branch lists the fields of that type in their order. The ELSE branch
-- ignores the other types.
CREATE FUNCTION outbox_read_slot(slot text, publication text, upto pg_lsn, reader name, tables oid[])
RETURNS TABLE(change_lsn pg_lsn, committed_at timestamptz, table_oid oid, column_texts jsonb, prefix text, content bytea)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET client_encoding = 'UTF8'
AS $function$
DECLARE
  callers_role CONSTANT name := current_user;
  changes NO SCROLL CURSOR FOR
    SELECT lsn, data FROM pg_logical_slot_peek_binary_changes(
      slot::name, upto, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication), 'messages', 'true');
  columns_of jsonb := '{}'; -- column names by table OID
  columns text[];
  message bytea;
  rest bytea;
  size integer;
BEGIN
  -- The first FETCH decodes everything.
  EXECUTE format('SET LOCAL ROLE %I', reader);
  OPEN changes;
  FETCH changes INTO change_lsn, message;
  EXECUTE format('SET LOCAL ROLE %I', callers_role);

  WHILE message IS NOT NULL LOOP
    table_oid := NULL;
    prefix := NULL;
    content := NULL;
    CASE chr(get_byte(message, 0))
      WHEN 'B' THEN -- final LSN, commit time in microseconds since 2000
        committed_at := to_timestamp(946684800 + outbox_home.outbox_read_integer(message, 10, 8) / 1e6);
      WHEN 'R' THEN -- OID, schema, table, replica identity, column count; per column: flags, name, type, modifier
        rest := substr((outbox_home.outbox_read_string((outbox_home.outbox_read_string(substr(message, 6))).rest)).rest, 4);
        columns := '{}';
        WHILE rest <> '' LOOP
          SELECT substr(field.rest, 9), columns || field.value INTO rest, columns
          FROM outbox_home.outbox_read_string(substr(rest, 2)) AS field;
        END LOOP;
        columns_of := columns_of || jsonb_build_object(outbox_home.outbox_read_integer(message, 2, 4), columns);
      WHEN 'I' THEN -- OID, 'N', column count; per column: 'n' for NULL, or 't', length, text
        table_oid := outbox_home.outbox_read_integer(message, 2, 4);
        IF table_oid = ANY (tables) THEN
          columns := ARRAY(SELECT jsonb_array_elements_text(columns_of -> table_oid::text));
          rest := substr(message, 9);
          column_texts := '{}';
          FOR i IN 1 .. cardinality(columns) LOOP
            size := CASE chr(get_byte(rest, 0)) WHEN 't' THEN outbox_home.outbox_read_integer(rest, 2, 4) END;
            column_texts := column_texts || jsonb_build_object(columns[i], convert_from(substr(rest, 6, size), 'UTF8'));
            rest := substr(rest, coalesce(6 + size, 2));
          END LOOP;
          RETURN NEXT;
        END IF;
      WHEN 'M' THEN -- flags, LSN, prefix, length, content
        IF get_byte(message, 1) = 1 THEN
          SELECT field.value, substr(field.rest, 5) INTO prefix, content FROM outbox_home.outbox_read_string(substr(message, 11)) AS field;
          column_texts := NULL;
          RETURN NEXT;
        END IF;
      ELSE -- commit, type, origin, and changes other than inserts
    END CASE;
    FETCH changes INTO change_lsn, message;
  END LOOP;
  CLOSE changes;
END
$function$;

COMMENT ON FUNCTION outbox_read_slot(text, text, pg_lsn, name, oid[]) IS 'Private: part of outbox_adopt.';

-- Reads a big-endian integer from a pgoutput message, for outbox_read_slot. The integer has the length "bytes", and starts
-- at the byte "first", counted from 1. It is unsigned unless it has 8 bytes.
CREATE FUNCTION outbox_read_integer(data bytea, first integer, bytes integer) RETURNS bigint
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT ('x' || lpad(encode(substr(data, first, bytes), 'hex'), 16, '0'))::bit(64)::bigint
$function$;

COMMENT ON FUNCTION outbox_read_integer(bytea, integer, integer) IS 'Private: part of outbox_adopt.';

-- Reads a string that ends with a zero byte from the start of "rest", which is the unread part of a pgoutput message.
-- Returns the string as "value", and the bytes after the zero byte as "rest". outbox_read_slot calls it.
CREATE FUNCTION outbox_read_string(INOUT rest bytea, OUT value text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT substr(rest, terminator + 1), convert_from(substr(rest, 1, terminator - 1), 'UTF8')
  FROM position('\x00'::bytea IN rest) AS terminator
$function$;

COMMENT ON FUNCTION outbox_read_string(bytea) IS 'Private: part of outbox_adopt.';
