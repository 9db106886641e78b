package org.outboxconnect.client.internal.jdbc;

/**
 * The SQL of the one-table setup, which has no functions to check a write.
 *
 * <p>Plain SQL cannot raise an error, and a {@code DO} block takes no parameters. A statement
 * therefore refuses a write by casting a message to {@code boolean}. That aborts the transaction,
 * and the server's error quotes the message, which is all that a caller of {@code
 * OutboxWriter.commands} sees.
 */
public final class OneTableSql {

  /** The SQLSTATE of a failed cast. */
  public static final String REFUSED = "22P02";

  /** The text with which a statement refuses a full installation's table. */
  public static final String FULL_INSTALLATION =
      "this table belongs to a full installation of Outbox Connect, so remove oneTable() from the writer";

  /** The text with which a statement fails if it has not written exactly its rows. */
  public static final String ROWS_DIFFER =
      "a trigger, rule or policy of the outbox table has skipped, changed or kept a row";

  /** Aborts the transaction with {@link #ROWS_DIFFER}. */
  public static final String ABORT = "SELECT '%s'::boolean".formatted(ROWS_DIFFER);

  private static final String INSERT =
      "INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, headers) SELECT %s FROM %s";

  private static final String ONE_ROW = "?::uuid, ?::text, ?::text, ?::text, ?::jsonb, ?::jsonb";

  /**
   * Expands six array parameters into rows. Each is first cast to text[], because the Vert.x
   * PostgreSQL client, with which a caller may run these statements, accepts strings only for a
   * parameter of that type.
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
   * <p>The catalog is read only if the table has a column {@code position}, as a full
   * installation's table does. The lateral subquery tests that by name resolution. If the table has
   * the column, the name refers to that column of a NULL row. If not, it refers to the constant 0
   * of the outer query, and the planner removes the whole condition. The alternative would be for
   * the writer to check once and remember the result, but that would miss a later change of the
   * table or the search path. PostgreSQL plans the statement again after such a change.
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
   * Runs a statement, and fails unless it has changed one row for each ID in the last parameter.
   */
  private static final String COUNTED =
      """
      WITH changed AS (%s RETURNING 1)
      SELECT CASE WHEN pg_catalog.count(*) = pg_catalog.cardinality(?::text[]) THEN 'true' ELSE '%s' END::boolean
      FROM changed""";

  /**
   * The two statements of a write.
   *
   * @param insert takes the six columns
   * @param delete takes the column {@code id}
   */
  public record Statements(String insert, String delete) {}

  private OneTableSql() {}

  /**
   * The statements for one event, with a string for each parameter. They are the cheapest for the
   * server.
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
