package org.outboxconnect.client.internal.jdbc;

import java.util.Collections;
import org.outboxconnect.client.internal.jdbc.SlotCheck.State;

/**
 * The SQL statements that write events in the one-table setup. That setup installs no SQL
 * functions, so the statements themselves must check each write.
 *
 * <p>Plain SQL cannot raise an error, and a {@code DO} block takes no parameters. A statement
 * therefore refuses a write by casting a message to {@code boolean}. The cast fails and aborts the
 * transaction, and the server's error quotes the message. An application that gets the statements
 * from {@code OutboxWriter.commands} and runs them itself sees only that error.
 *
 * <p>A row <i>stays</i> if no slot would carry it. It then has a mark in {@code published_at}, by
 * which {@code schema/one-table/repair.sql} finds and sends it. The writer's role cannot update a
 * row, so the row is inserted with its mark. Only that insert names the column, which a table may
 * lack.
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
      "INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, headers%s) SELECT %s FROM %s";

  /**
   * The mark of a row that stays. The position in the WAL records the order of the rows without a
   * clock. The year is 4000 for a row that the repair must keep after sending it, and else 3000.
   */
  private static final String MARK =
      "timestamptz '%s-01-01 00:00:00+00'"
          + " + (pg_catalog.pg_current_wal_insert_lsn() - '0/0') * interval '1 microsecond'";

  private static final String ONE_ROW = "?::uuid, ?::text, ?::text, ?::text, ?::jsonb, ?::jsonb";

  private static final String ANY_ID = "ANY (?::text[]::uuid[])";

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
        ELSE true END\
      """;

  /**
   * The condition that the session has scanned the table often, although the table is no longer
   * small. PostgreSQL plans the {@code DELETE} as a scan while the table has few pages, and keeps
   * that plan while a long transaction fills the table with deleted rows.
   */
  private static final String HAS_OUTGROWN_PLAN =
      "pg_catalog.pg_stat_get_xact_numscans(%1$s::regclass) >= 100"
          + " AND pg_catalog.pg_relation_size(%1$s::regclass) > 16 * 8192";

  /** Makes the session plan its prepared statements again. */
  public static final String REPLAN = "DISCARD PLANS";

  /** After how many writes {@link #hasOutgrownPlan} is due. It is a prime, to suit any batch. */
  public static final int WRITES_PER_PLAN_CHECK = 251;

  private static final String COUNT_IS_RIGHT =
      "CASE WHEN pg_catalog.count(*) IN (%s) THEN 'true' ELSE '" + ROWS_DIFFER + "' END::boolean";

  /**
   * The first statement of {@link #commands}. A {@code DO} block takes no parameters, so the events
   * that need one are passed in a setting that ends with the transaction.
   */
  private static final String INSERT_COMMAND =
      """
      WITH events (id, aggregate_type, aggregate_id, event_type, payload, headers) AS MATERIALIZED (SELECT %s),
        changed AS (%s RETURNING 1)
      SELECT %s, pg_catalog.set_config('outbox.unsettled_events',
        CASE WHEN %s THEN '' ELSE (SELECT pg_catalog.json_agg(events)::text FROM events) END, true) = ''
      FROM changed\
      """;

  private static final String FROM_TEXTS =
      "id::uuid, aggregate_type, aggregate_id, event_type, payload::jsonb, headers::jsonb";

  /** The body of the last statement of {@link #commands}. It does what the JDBC writer decides. */
  private static final String SETTLE_COMMAND =
      """
      #variable_conflict use_column
      DECLARE
        unsettled json := nullif(pg_catalog.current_setting('outbox.unsettled_events'), '');
      BEGIN
        IF unsettled IS NOT NULL THEN
          IF (%s) IN ('%s', '%s') THEN %s; ELSE %s; END IF;
        END IF;
        IF pg_catalog.pg_partition_root(%s::regclass) IS NOT NULL THEN PERFORM %s; END IF;
        %s
      END\
      """;

  private static final String INSERT_UNSETTLED =
      """
      DECLARE inserted bigint;
      BEGIN
        %s;
        GET DIAGNOSTICS inserted = ROW_COUNT;
        IF inserted <> pg_catalog.json_array_length(unsettled) THEN RAISE '%s' USING ERRCODE = '%s'; END IF;
      END\
      """;

  private static final String UNSETTLED_EVENTS =
      "pg_catalog.json_to_recordset(unsettled) AS events"
          + " (id text, aggregate_type text, aggregate_id text, event_type text, payload text, headers text), ";

  /**
   * The statements of a write. The parameters of an insert are the values of the columns id,
   * aggregate_type, aggregate_id, event_type, payload and headers. A delete takes only the first.
   *
   * @param insertIfCarried inserts nothing unless the quick check passes
   * @param deleteIfCarried deletes nothing unless the quick check passes
   * @param deleteWithState deletes in any case, and returns the {@link State} for each row
   */
  public record Statements(
      String insert,
      String insertIfCarried,
      String insertMarked,
      String deleteIfCarried,
      String deleteWithState) {}

  /**
   * The statements for a caller that runs them without reading their results. Each one checks its
   * own row count.
   *
   * @param insert takes the arrays of the six columns
   * @param delete takes the array of IDs twice. It is left out if rows are retained
   * @param settle takes no parameter, and inserts the rows that stay
   */
  public record Commands(String insert, String delete, String settle) {}

  private final TableName table;
  private final SlotCheck slots;
  private final boolean retainsRows;

  /** Creates the statements for one table. */
  public OneTableSql(TableName table, SlotCheck slots, boolean retainsRows) {
    this.table = table;
    this.slots = slots;
    this.retainsRows = retainsRows;
  }

  /**
   * Returns the statements for one event, with a string for each parameter. They cost the server
   * less than the statements of {@link #forLists}.
   */
  public Statements forOneEvent() {
    return statements(ONE_ROW, "?::uuid");
  }

  /** The statements for any number of events, with a text array for each parameter. */
  public Statements forLists() {
    return statements(MANY_ROWS, ANY_ID);
  }

  private Statements statements(String values, String ids) {
    String isCarried = slots.isCarried(table);
    return new Statements(
        insert(values, ""),
        insert(values, "") + " AND " + isCarried,
        insertMarked(values, ""),
        delete(ids)
            + " AND CASE WHEN %s THEN %s END".formatted(PartitionCheck.of(table), isCarried),
        delete(ids) + " RETURNING " + slots.state(table));
  }

  /**
   * Returns the query for the {@link State}, after {@code insertIfCarried} has inserted nothing.
   */
  public String state() {
    return "SELECT " + slots.state(table);
  }

  /** Returns the query that must follow the insert of retained rows. It raises any refusal. */
  public String checkPartitions() {
    return "SELECT " + PartitionCheck.of(table);
  }

  /** Returns the query that tells whether the session needs {@link #REPLAN}. */
  public String hasOutgrownPlan() {
    return "SELECT " + HAS_OUTGROWN_PLAN.formatted(table.literal());
  }

  /** Returns the statements for a driver other than JDBC. */
  public Commands commands() {
    String isCarried = slots.isCarried(table);
    String events = "(SELECT pg_catalog.count(*) FROM events)";
    String insert =
        INSERT_COMMAND.formatted(
            String.join(", ", Collections.nCopies(6, "pg_catalog.unnest(?::text[])")),
            insert(FROM_TEXTS, "events, ") + (retainsRows ? " AND " + isCarried : ""),
            COUNT_IS_RIGHT.formatted(retainsRows ? "0, " + events : events),
            retainsRows ? "pg_catalog.count(*) > 0" : isCarried);
    String delete =
        "WITH changed AS (%s RETURNING 1) SELECT %s FROM changed"
            .formatted(
                delete(ANY_ID), COUNT_IS_RIGHT.formatted("pg_catalog.cardinality(?::text[])"));
    String replan =
        "IF pg_catalog.pg_stat_get_xact_tuples_deleted(%s::regclass) %% %s = 0 AND %s THEN %s; END IF;"
            .formatted(
                table.literal(),
                WRITES_PER_PLAN_CHECK,
                HAS_OUTGROWN_PLAN.formatted(table.literal()),
                REPLAN);
    String settle =
        SETTLE_COMMAND.formatted(
            slots.state(table),
            State.CARRIED,
            State.ADOPTED,
            retainsRows ? counted(insert(FROM_TEXTS, UNSETTLED_EVENTS)) : "NULL",
            counted(insertMarked(FROM_TEXTS, UNSETTLED_EVENTS)),
            table.literal(),
            PartitionCheck.of(table),
            retainsRows ? "" : replan);
    return new Commands(insert, delete, "DO " + TableName.literal(settle));
  }

  private static String counted(String insertOfUnsettled) {
    return INSERT_UNSETTLED.formatted(insertOfUnsettled, ROWS_DIFFER, REFUSED);
  }

  private String delete(String ids) {
    return "DELETE FROM %s WHERE id = %s".formatted(table.quoted(), ids);
  }

  private String insert(String values, String source) {
    return INSERT.formatted(table.quoted(), "", values, source + unlessFullInstallation());
  }

  private String insertMarked(String values, String source) {
    String mark = MARK.formatted(retainsRows ? 4000 : 3000);
    return INSERT.formatted(
        table.quoted(), ", published_at", values + ", " + mark, source + unlessFullInstallation());
  }

  private String unlessFullInstallation() {
    return UNLESS_FULL_INSTALLATION.formatted(table.quoted(), FULL_INSTALLATION, table.literal());
  }
}
