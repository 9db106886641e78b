-- Guesses which columns of an application's table may decide whether a row is "waiting", which means that the row still has
-- to be sent. If there are such columns, outbox_adopt asks the operator for the condition that selects the waiting rows.
-- outbox_adopt sets up an "adoption", in which a trigger forwards the table's rows to an outbox.
--
-- The "marker" is the column that is set when a row has been published. A row is "marked" if that column is set, and
-- "unmarked" if it is not.
--
-- The function considers only the columns that do not supply a field of the event. Among those, it skips the columns that
-- are filled from a sequence or with a transaction ID, and the timestamps whose name suggests a due time. It returns a
-- remaining column in these cases:
-- 1. The column's name suggests a state, as "status" or "cancelled" does.
-- 2. The table's definition suggests a state. Either a check constraint mentions both the column and the marker, or a check
--    constraint lists the column's allowed values, or the WHERE clause of a partial index mentions the column.
-- 3. The argument reads_rows lets the function read a sample of the rows, and the sample shows one of two patterns. In the
--    first pattern, the column is a timestamp that is set in some unmarked rows, but is NULL in other rows. In the second,
--    all marked rows have the same short value in the column, and no unmarked row has that value.
-- 4. The column is a boolean or an enum, and is not sent as a header.
--
-- Before the adoption, another program, the "previous relay", has published the table's rows. That relay may keep track of
-- its attempts in further columns, such as the last error or a lock. The function ignores those columns, because they do
-- not say whether a row is waiting. A column that counts the attempts is an exception, because the previous relay may give
-- up on a row after some number of attempts. The function returns that column if an unmarked row in the sample has three or
-- more attempts.
--
-- The result has a row for each column found:
-- - "description" is the column's name, followed by its sampled values if there are only a few.
-- - "example" is a possible condition on the column, which the operator is shown as a hint.
-- - is_likely is false if only case 4 applies.
CREATE FUNCTION outbox_adoption_state_columns(adoption outbox_adoptions, reads_rows boolean) RETURNS TABLE (description text, example text, is_likely boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  marker CONSTANT text := adoption.columns ->> 'published_at';
  other record;
  is_state boolean;
  is_attempts boolean;
  unmarked text[];
  marked text[];
BEGIN
  FOR other IN SELECT * FROM outbox_home.outbox_adoption_other_columns(adoption) WHERE kind <> 'other' AND NOT is_counter LOOP
    CONTINUE WHEN other.kind = 'time' AND outbox_home.outbox_adoption_is_schedule(other.words);
    is_state := other.words ~ 'status|(^|_)state(_|$)' AND other.words !~ 'trace' OR EXISTS (
      -- The table's own rules relate it to the marker, select rows by it, or list its values.
      SELECT FROM pg_constraint WHERE conrelid = source AND contype = 'c' AND other.number = ANY (conkey)
        AND (outbox_home.outbox_adoption_mentions(pg_get_constraintdef(oid), marker) OR NOT other.is_header AND pg_get_constraintdef(oid) ~ '= ANY')
      UNION ALL
      SELECT FROM pg_index WHERE indrelid = source AND NOT other.is_header AND outbox_home.outbox_adoption_mentions(pg_get_expr(indpred, indrelid), other.name)
        AND pg_get_expr(indpred, indrelid) <> format('(%I IS NOT NULL)', other.name));
    is_state := is_state OR other.words ~ 'cancel|(^|_)void|abort|discard|revok';
    is_attempts := other.kind = 'number' AND other.words ~ 'attempt|retr|tries' AND other.words !~ 'max|limit';
    -- Apart from a count at which it gives up, what a relay notes about its attempts does not say whether a row is waiting.
    CONTINUE WHEN NOT is_state AND NOT is_attempts AND other.words ~ 'attempt|retr|tries|error|exception|reason|count|trace|lock|lease|claim|updated|modified|version|(^|_)(id|by|key)$';
    is_state := is_state OR NOT is_attempts AND (other.kind <> 'time' OR other.is_optional OR marker IS NULL) AND other.words ~ concat_ws('|',
        '(^|_)(phase|stage|result|outcome|sent|done|dead|void|held|hold|ready|ack|acked)(_|$)',
        'skip|delet|suppress|ignor|poison|failed|published|processed|dispatched|delivered|relayed|handled|complet|pending|expir');
    SELECT NULL, NULL INTO unmarked, marked;
    IF reads_rows THEN
      EXECUTE format(
        'SELECT ARRAY(SELECT DISTINCT value FROM (SELECT %2$s FROM %1$s WHERE %3$s LIMIT 10000) AS sample (value) ORDER BY 1 LIMIT 9),
                ARRAY(SELECT DISTINCT value FROM (SELECT %2$s FROM %1$s WHERE NOT (%3$s) LIMIT 10000) AS sample (value) ORDER BY 1 LIMIT 9)',
        source, format(CASE other.kind WHEN 'time' THEN 'CASE WHEN %I IS NULL THEN ''NULL'' ELSE ''set'' END' ELSE 'coalesce(left(%I::text, 25), ''NULL'')' END, other.name),
        (outbox_home.outbox_template_marker(adoption)).unpublished)
      INTO unmarked, marked;
      -- A time that only some unmarked rows have, or a short value that changes with the marker.
      is_state := is_state OR NOT other.is_header AND CASE other.kind
        WHEN 'time' THEN 'set' = ANY (unmarked) AND 'NULL' = ANY (unmarked || marked)
        WHEN CASE WHEN is_attempts THEN 'number' END THEN EXISTS (SELECT FROM unnest(unmarked) AS value WHERE value ~ '^([3-9]|\d\d)')
        ELSE cardinality(marked) = 1 AND cardinality(unmarked) BETWEEN 1 AND 5 AND NOT marked <@ unmarked AND length(marked[1]) < 25 END;
    END IF;
    is_likely := is_state;
    IF is_state OR NOT other.is_header AND other.kind IN ('boolean', 'enum') THEN
      description := format('"%s"', other.name) || CASE WHEN other.kind <> 'time' AND cardinality(unmarked || marked) BETWEEN 1 AND 8 THEN
        format(' (%s)', (SELECT string_agg(DISTINCT value, ', ') FROM unnest(unmarked || marked) AS value)) ELSE '' END;
      example := CASE
        WHEN other.kind = 'boolean' AND other.words ~ 'pending|ready|active|waiting|enabled' THEN quote_ident(other.name)
        WHEN other.kind = 'boolean' THEN format('%I IS NOT TRUE', other.name)
        WHEN other.kind = 'time' AND other.is_optional THEN format('%I IS NULL', other.name)
        WHEN other.kind = 'time' THEN format('%I > ''<time>''', other.name)
        WHEN is_attempts THEN format('%I < <limit>', other.name)
        ELSE (
          SELECT format(CASE WHEN count(*) > 1 THEN '%I IN (%s)' ELSE '%I = %s' END, other.name, coalesce(string_agg(quote_literal(value), ', ' ORDER BY value), '''<value>'''))
          FROM (SELECT DISTINCT unnest(unmarked || substring(other.default_value FROM '^''(\w+)'''))) AS seen (value)
          WHERE value ~* '^(pending|new|created|ready|waiting|unsent|queued|started|processing|publishing|sending|in_?progress|claimed|retry|retrying)$') END;
      RETURN NEXT;
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_state_columns(outbox_adoptions, boolean) IS
  'Private: the other columns that may decide whether a row is waiting, with a sample condition.';
