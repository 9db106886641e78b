package org.outboxconnect.schema.internal.admin;

import static java.util.Objects.requireNonNullElse;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.schema.internal.RelayInstance;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/**
 * Reads an outbox's row of the view {@code outbox_status}. The privileges of the monitor's role are
 * enough.
 */
public record PostgresStatus(PostgresClient database, String table) {

  /**
   * Finds the schemas in which to look for an outbox's status. Such a schema contains a function
   * {@code outbox_read_status} that has the same owner as the outbox, or is on the search path.
   * Several schemas can match, because one owner can have run the outbox migrations in several
   * schemas.
   */
  private static final String HOMES =
      """
      SELECT pronamespace::regnamespace::text FROM pg_catalog.pg_class AS class, pg_catalog.pg_proc AS function
      WHERE class.oid = pg_catalog.to_regclass(?) AND proname = 'outbox_read_status' AND pronargs = 0 AND 'possible_gap' = ANY (proargnames)
        AND has_function_privilege(function.oid, 'EXECUTE')
        AND has_schema_privilege(pronamespace, 'USAGE') AND (proowner = relowner OR pg_catalog.pg_function_is_visible(function.oid))
      ORDER BY pronamespace = relnamespace DESC, pg_catalog.pg_function_is_visible(function.oid) DESC
      """;

  /**
   * Reads the status. The columns that V37 has added are read through JSON, so that they are null
   * on an older schema.
   */
  private static final String ROWS =
      """
      SELECT status.*, nspname, relname,
        extract(epoch FROM max_event_age) AS max_event_seconds, extract(epoch FROM relay_delay) AS delay_seconds,
        extract(epoch FROM heartbeat_age) AS heartbeat_seconds,
        (to_jsonb(status) ->> 'pending_rows')::bigint AS pending_count, (to_jsonb(status) ->> 'table_bytes')::bigint AS table_size,
        jsonb_exists(to_jsonb(status), 'pending_rows') AS keeps_rows,
        extract(epoch FROM clock_timestamp() - last_publish_error_at) AS error_seconds,
        EXISTS (SELECT FROM pg_catalog.pg_publication_rel WHERE prrelid = c.oid)
          OR EXISTS (SELECT FROM pg_catalog.pg_publication WHERE puballtables AND pubname = publication_name) AS published,
        EXISTS (SELECT FROM pg_catalog.pg_replication_slots AS s
                WHERE s.slot_name = ANY (slots) AND s.database = pg_catalog.current_database()) AS has_slot,
        CASE WHEN relay IN ('polling', 'switching') THEN %s END AS instances
      FROM %s.outbox_read_status() AS status
      JOIN pg_catalog.pg_namespace AS n ON nspname = (pg_catalog.parse_ident(outbox_table))[1]
      JOIN pg_catalog.pg_class AS c ON relnamespace = n.oid AND relname = (pg_catalog.parse_ident(outbox_table))[2]
      """;

  /**
   * Counts the unpublished rows, up to a limit. The limit is written as a subquery, so that the
   * planner does not know its value. The planner then prefers to read the rows through the index on
   * the column {@code position}.
   */
  private static final String WAITING =
      """
      SELECT count(*) FROM (
        SELECT FROM %s WHERE published_at IS NULL AND position >= ? ORDER BY position LIMIT (SELECT 100000)) AS waiting
      """;

  /**
   * Returns a row if the SQL function {@code outbox_first_waiting} exists, can be trusted, and may
   * be executed by this role. Any role can create a function with this name, so the function is
   * trusted only if it has the same owner as the outbox.
   */
  private static final String HAS_FIRST_WAITING =
      """
      SELECT FROM pg_catalog.pg_proc AS function, pg_catalog.pg_class AS class
      WHERE function.oid = pg_catalog.to_regprocedure(?) AND class.oid = pg_catalog.to_regclass(?) AND proowner = relowner
        AND prosecdef AND pg_catalog.has_function_privilege(function.oid, 'EXECUTE')
      """;

  /**
   * Returns the query for the status of all outboxes that are registered in the schema {@code
   * home}. The outbox migrations must have run in that schema. A caller can append a WHERE clause
   * that uses two aliases: {@code c} is the outbox's row in pg_class, and {@code n} is its schema's
   * row in pg_namespace.
   */
  public static String query(String home) {
    return ROWS.formatted(RelayInstance.column("c.oid"), home);
  }

  /**
   * Returns the value of the column {@code position} at which a scan for the unpublished rows of a
   * polled outbox can start. All rows before that position have been published. If this role cannot
   * call {@code outbox_first_waiting}, the result is the lowest possible position.
   *
   * <p>A scan from the beginning can be slow. While an old snapshot exists, vacuum cannot remove
   * the index entries of the published rows, so the scan would have to read all these entries.
   */
  public static long firstWaiting(Connection connection, String home, String table)
      throws SQLException {
    String function = home + ".outbox_first_waiting";
    if (Queries.query(connection, HAS_FIRST_WAITING, row -> true, function + "(regclass)", table)
        .isEmpty()) {
      return Long.MIN_VALUE;
    }
    return Queries.one(
        connection, "SELECT %s(?::regclass)".formatted(function), row -> row.getLong(1), table);
  }

  /**
   * Converts seconds into an age, and turns a negative value into zero. The seconds are the
   * difference between two readings of a clock, and such a difference can be negative.
   */
  static Duration age(double seconds) {
    return Duration.ofMillis(Math.max(0, Math.round(seconds * 1000)));
  }

  OutboxAdmin.Status read() throws SQLException {
    for (String home : database.query(HOMES, row -> row.getString(1), table)) {
      List<OutboxAdmin.Status> found =
          database.query(query(home) + "WHERE c.oid = ?::regclass", row -> read(home, row), table);
      if (!found.isEmpty()) {
        return found.get(0);
      }
    }
    throw new StoreAdminException(
        StoreAdminException.Kind.INPUT,
        "This role cannot read a status of " + table,
        "grant it %s, or upgrade with `outboxctl install`"
            .formatted(Installations.role("monitor")));
  }

  private OutboxAdmin.Status read(String home, ResultSet row) throws SQLException {
    database.requireSupported(SchemaPart.OUTBOX, home);
    OutboxProblem problem = OutboxProblem.read(row);
    String relay = row.getString("relay");
    String name = row.getString("outbox_table");
    boolean isSetUp =
        !relay.equals("unknown")
            || row.getString("possible_gap") != null
            || row.getBoolean("published");
    return new OutboxAdmin.Status(
        relay.equals("polling") && mayRead(name, "published_at") && mayRead(name, "position")
            ? database.number(
                WAITING.formatted(name), firstWaiting(database.connection(), home, name))
            : waitingUnderCdc(home, row),
        age(row.getDouble("max_event_seconds")),
        age(row.getDouble("delay_seconds")),
        row.getLong("parked_events"),
        row.getLong("parked_events") == 0 ? null : oldestParked(home, row),
        row.getLong("publish_errors"),
        requireNonNullElse(row.getString("last_publish_error"), ""),
        row.getObject("error_seconds") == null ? null : age(row.getDouble("error_seconds")),
        RelayInstance.read(row, "instances").stream().map(RelayInstance::instance).toList(),
        new OutboxAdmin.Relay(
            relay,
            isSetUp,
            row.getObject("delay_seconds") != null,
            row.getLong("quarantined_events"),
            problem == null ? null : problem.code(),
            findings(home, row, problem)));
  }

  private boolean mayRead(String name, String column) throws SQLException {
    return database.holds("SELECT has_column_privilege(to_regclass(?), ?, 'SELECT')", name, column);
  }

  /**
   * Returns the larger of the pending rows and the held events. Their sum would count a held {@code
   * RETAINED} event twice, because its row stays pending.
   */
  private long waitingUnderCdc(String home, ResultSet row) throws SQLException {
    return Math.max(row.getLong("pending_count"), heldEvents(home));
  }

  private long heldEvents(String home) throws SQLException {
    String function = home + ".outbox_count_held";
    if (database.holds(
        "SELECT has_function_privilege(to_regprocedure(?), 'EXECUTE')",
        function + "(regclass, text[])")) {
      return database.number(
          "SELECT %s(?::regclass, '{parked, queued, topic_denied, topic_missing}'::text[])"
              .formatted(function),
          table);
    }
    return 0;
  }

  /**
   * Reads the details of the oldest parked event, or returns null if they cannot be read. The
   * details come from the polling relay's table of parked events, or from {@code outbox_held}. The
   * monitor's role may not read event IDs from the polling relay's table, so this method takes the
   * ID from the status row.
   */
  private ParkedEvents.@Nullable Parked oldestParked(String home, ResultSet status)
      throws SQLException {
    String id = status.getString("parked_event_id");
    Queries.RowMapper<ParkedEvents.Parked> mapper =
        row ->
            new ParkedEvents.Parked(
                id,
                table,
                status.getString("parked_reason"),
                row.getInt(1),
                row.getTimestamp(2).toInstant(),
                row.getTimestamp(3).toInstant());
    String sql =
        "SELECT attempts, first_at, last_at FROM %s WHERE (state = 'parked') IS TRUE %s LIMIT 1";
    String parked = status.getString("outbox_table").replaceFirst("(\"?)$", "_parked$1");
    String held = home + ".outbox_held";
    List<ParkedEvents.Parked> found =
        mayRead(parked, "first_at")
            ? database.query(sql.formatted(parked, "ORDER BY first_at"), mapper)
            : List.of();
    if (found.isEmpty() && mayRead(held, "first_at")) {
      found = database.query(sql.formatted(held, "AND event_id = ?::uuid"), mapper, id);
    }
    return found.isEmpty() ? null : found.get(0);
  }

  private List<Finding> findings(String home, ResultSet row, @Nullable OutboxProblem problem)
      throws SQLException {
    List<Finding> findings = new ArrayList<>();
    if (problem != null) {
      boolean readsTable = problem.isAboutSlot() && row.getBoolean("keeps_rows");
      findings.add(
          new Finding(
              !readsTable,
              "outbox-problem",
              table,
              problem.text(),
              readsTable
                  ? "No event is lost: the connector delivers from the table, with a higher latency"
                  : consequence(problem),
              problem.remedy()));
    }
    if (row.getString("possible_gap") != null) {
      findings.add(
          new Finding(
              true,
              "possible-gap",
              table,
              "Events may be lost: " + row.getString("possible_gap"),
              "Consumers may never receive them",
              "write the lost events again (docs/operations/slot-recovery.md#what-can-still-be-lost), then run `SELECT %s.outbox_clear_gap(%s)`"
                  .formatted(home, database.text("SELECT quote_literal(?::text)", table))));
    }
    return findings;
  }

  private static String consequence(OutboxProblem problem) {
    return switch (problem.code()) {
      case "rows_unsettled" -> "Delivered rows stay pending, and delivery can stop";
      case "relay_unknown" -> "No row is deleted or marked, so the outbox grows";
      default -> "Some or all events are not delivered";
    };
  }
}
