package org.outboxconnect.it.inbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.outboxconnect.sql.SqlMigrator;

/**
 * What consumers leave in the database: effects, in a table that keeps every double one, and what
 * has happened to them, which outlives their process and their transactions. Safe for many threads.
 */
final class Journal {

  private static final String EFFECT =
      "INSERT INTO effect (consumer, event_id, by_redrive) VALUES (?, ?, ?)";
  private static final String NOTE =
      "INSERT INTO journal (consumer, entry, event_id) VALUES (?, ?, ?)";

  private final DataSource dataSource;

  Journal(DataSource dataSource) {
    this.dataSource = dataSource;
  }

  /** What can happen. */
  enum Entry {
    GATE,
    FAILURE,
    REPEAT,
    REBALANCE,
    MEMBER_FAILED
  }

  /** One effect; they are told in the order in which they were written. */
  record Effect(UUID id, boolean byRedrive) {}

  static void createTables(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          "CREATE TABLE effect (number serial, consumer varchar(200), event_id varchar(36), by_redrive boolean)");
      statement.execute("CREATE INDEX effect_consumer ON effect (consumer)");
      statement.execute(
          "CREATE TABLE journal (consumer varchar(200), entry text, event_id varchar(36))");
      statement.execute(
          "CREATE INDEX journal_consumer ON journal (consumer%s)"
              .formatted(SqlMigrator.supports(connection) ? "" : " text_pattern_ops"));
    }
  }

  /** Writes an effect, in the transaction of the handler. */
  static void apply(Connection connection, String consumer, UUID event, boolean byRedrive)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(EFFECT)) {
      statement.setString(1, consumer);
      statement.setString(2, event.toString());
      statement.setBoolean(3, byRedrive);
      statement.executeUpdate();
    }
  }

  /** Notes something for good, whatever becomes of the handler's transaction. */
  void note(String consumer, Entry entry, UUID event) {
    try (Connection connection = dataSource.getConnection();
        PreparedStatement statement = connection.prepareStatement(NOTE)) {
      statement.setString(1, consumer);
      statement.setString(2, entry.name());
      statement.setString(3, Objects.toString(event, null));
      statement.executeUpdate();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** How often something has happened to consumers of a wave, by their names. */
  Map<String, Integer> counts(String wave, Entry entry) throws SQLException {
    Map<String, Integer> counts = new HashMap<>();
    query(
        "SELECT consumer, entry FROM journal WHERE consumer LIKE ?",
        wave + ".%",
        row -> {
          if (row.getString(2).equals(entry.name())) {
            counts.merge(row.getString(1), 1, Integer::sum);
          }
        });
    return counts;
  }

  /** The events of a consumer's entries; as often as they are there. */
  List<UUID> events(String consumer, Entry entry) throws SQLException {
    List<UUID> events = new ArrayList<>();
    query(
        "SELECT event_id, entry FROM journal WHERE consumer = ?",
        consumer,
        row -> {
          if (row.getString(2).equals(entry.name())) {
            events.add(row.getString(1) == null ? null : UUID.fromString(row.getString(1)));
          }
        });
    return events;
  }

  List<Effect> effects(String consumer) throws SQLException {
    List<Effect> effects = new ArrayList<>();
    query(
        "SELECT event_id, by_redrive FROM effect WHERE consumer = ? ORDER BY number",
        consumer,
        row -> effects.add(new Effect(UUID.fromString(row.getString(1)), row.getBoolean(2))));
    return effects;
  }

  /** Why records of a consumer are set aside. */
  Set<String> reasonsOfParked(String consumer) throws SQLException {
    Set<String> reasons = new HashSet<>();
    query(
        "SELECT DISTINCT reason FROM inbox_parked WHERE consumer = ?",
        consumer,
        row -> reasons.add(row.getString(1)));
    return reasons;
  }

  private void query(String sql, String parameter, RowReader reader) throws SQLException {
    try (Connection connection = dataSource.getConnection();
        PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setString(1, parameter);
      try (ResultSet rows = statement.executeQuery()) {
        while (rows.next()) {
          reader.read(rows);
        }
      }
    }
  }

  private interface RowReader {
    void read(ResultSet row) throws SQLException;
  }
}
