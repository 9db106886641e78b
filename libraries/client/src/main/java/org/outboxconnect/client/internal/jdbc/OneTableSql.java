package org.outboxconnect.client.internal.jdbc;

/**
 * The SQL statements that write events in the one-table setup. That setup installs no SQL
 * functions, so the statements themselves must check each write.
 *
 * <p>Plain SQL cannot raise an error, and a {@code DO} block takes no parameters. A statement
 * therefore refuses a write by casting a message to {@code boolean}. The cast fails and aborts the
 * transaction, and the server's error quotes the message. An application that gets the statements
 * from {@code OutboxWriter.commands} and runs them itself sees only that error.
 */
public final class OneTableSql {

  /** The SQLSTATE of a failed cast. */
  public static final String REFUSED = "22P02";

  /** The error message for an attempt to write into the table of a full installation. */
  public static final String FULL_INSTALLATION =
      "this table belongs to a full installation of Outbox Connect, so remove oneTable() from the writer";

  /** The error message for a statement that has not changed exactly one row for each event. */
  public static final String ROWS_DIFFER =
      "a trigger, rule or policy of the outbox table has skipped, changed or kept a row";

  /** Aborts the transaction with {@link #ROWS_DIFFER}. */
  public static final String ABORT = "SELECT '%s'::boolean".formatted(ROWS_DIFFER);

  private static final String INSERT =
      "INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, headers) SELECT %s FROM %s";

  private static final String ONE_ROW = "?::uuid, ?::text, ?::text, ?::text, ?::jsonb, ?::jsonb";

  /**
   * Expands six array parameters into rows. Each parameter is first cast to text[], because a
   * caller may run these statements with the Vert.x PostgreSQL client. That client accepts an array
   * of strings only for a parameter of type text[].
   */
  private static final String MANY_ROWS =
      "pg_catalog.unnest(?::text[]::uuid[]), pg_catalog.unnest(?::text[]), pg_catalog.unnest(?::text[]),"
          + " pg_catalog.unnest(?::text[]), pg_catalog.unnest(?::text[])::jsonb, pg_catalog.unnest(?::text[])::jsonb";

  /**
   * The FROM and WHERE clauses of the insert. They produce one row, but raise an error if the table
   * was created by a full installation. They recognize such a table by the columns that the SQL
   * function {@code outbox_is_outbox} requires. A one-table outbox that a full installation has
   * taken over (adopted) is accepted, because adoption adds no column.
   *
   * <p>The table of a full installation has a column {@code position}, so the clauses read the
   * catalog only for a table with that column. To detect the column, the lateral subquery selects
   * the name {@code position} from a NULL row of the table's type. If the table has the column, the
   * result is NULL, and the catalog is read. If the table lacks the column, PostgreSQL resolves the
   * name in the outer query, where it is the constant 0. The planner then knows that the WHERE
   * condition is always true, and removes it.
   *
   * <p>The writer could instead check the table once and remember the result, but it would then
   * miss a later change of the table or the search path. A check inside the statement notices such
   * a change, because PostgreSQL then plans the statement again.
   */
  private static final String UNLESS_FULL_INSTALLATION =
      """
      (SELECT 0 AS "position") AS absent,
        LATERAL (SELECT "position" IS NULL AS has_position FROM (SELECT (NULL::%s).*) AS no_row) AS shape
      WHERE CASE WHEN has_position THEN (
          SELECT CASE WHEN pg_catalog.count(*) = 9 THEN '%s' ELSE 'true' END::boolean
          FROM pg_catalog.pg_attribute
          WHERE attrelid = %s::regclass AND (attname <> 'position' OR attidentity <> '')
            AND attname || ' ' || atttypid::regtype::text = ANY (
              '{id uuid, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb,
                created_at timestamp with time zone, published_at timestamp with time zone, position bigint}'))
        ELSE true END""";

  /**
   * A template that wraps an INSERT or DELETE. The resulting statement fails unless it has changed
   * one row for each ID in its last parameter.
   */
  private static final String COUNTED =
      """
      WITH changed AS (%s RETURNING 1)
      SELECT CASE WHEN pg_catalog.count(*) = pg_catalog.cardinality(?::text[]) THEN 'true' ELSE '%s' END::boolean
      FROM changed""";

  /**
   * The two statements of a write.
   *
   * @param insert inserts the events. Its parameters are the values of the columns id,
   *     aggregate_type, aggregate_id, event_type, payload and headers
   * @param delete deletes the inserted rows. Its parameter is the value of the column {@code id}
   */
  public record Statements(String insert, String delete) {}

  private OneTableSql() {}

  /**
   * Returns the statements for one event, with a string for each parameter. They cost the server
   * less than the statements of {@link #forLists}.
   */
  public static Statements forOneEvent(TableName table) {
    return new Statements(
        insert(table, ONE_ROW), "DELETE FROM %s WHERE id = ?::uuid".formatted(table.quoted()));
  }

  /** The statements for any number of events, with a text array for each parameter. */
  public static Statements forLists(TableName table) {
    return new Statements(
        insert(table, MANY_ROWS),
        "DELETE FROM %s WHERE id = ANY (?::text[]::uuid[])".formatted(table.quoted()));
  }

  /**
   * Makes the server check the statement's row count. The returned statement takes the array of IDs
   * as an additional, last parameter.
   */
  public static String counted(String statement) {
    return COUNTED.formatted(statement, ROWS_DIFFER);
  }

  private static String insert(TableName table, String values) {
    String source =
        UNLESS_FULL_INSTALLATION.formatted(table.quoted(), FULL_INSTALLATION, table.literal());
    return INSERT.formatted(table.quoted(), values, source);
  }
}
