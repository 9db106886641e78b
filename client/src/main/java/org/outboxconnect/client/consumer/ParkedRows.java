package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Table {@code inbox_parked}, as the way back uses it: what is still set aside. */
final class ParkedRows {

  private static final String WHERE_IT =
      " WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ?";

  /** By the message as well: a topic that was made again has other records at the same offsets. */
  private static final String LOCK =
      "SELECT 1 FROM inbox_parked"
          + WHERE_IT
          + " AND message_id IS NOT DISTINCT FROM ?::uuid FOR UPDATE";

  /** A key lies in two partitions when the topic was given more of them. */
  private static final String EARLIER =
      ParkedTable.WITH_FIRSTS
          + """
      SELECT 1 FROM firsts AS own
      WHERE own.partition = ? AND (own.record_offset < ?
        OR own.parked_at > (SELECT min(parked_at) FROM firsts))""";

  private static final String DELETE = "DELETE FROM inbox_parked" + WHERE_IT;

  private static final String FAIL =
      "UPDATE inbox_parked SET error = ?, attempts = attempts + 1" + WHERE_IT;

  private static final String COUNT = "SELECT count(*) FROM inbox_parked WHERE consumer = ?";

  private final String consumer;

  ParkedRows(String consumer) {
    this.consumer = consumer;
  }

  /** Whether the record is set aside; if so, nobody else takes it until the transaction ends. */
  boolean lock(Connection connection, RecordPosition position, @Nullable UUID message)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(LOCK)) {
      bind(statement, 1, position);
      statement.setObject(5, message);
      return hasRow(statement);
    }
  }

  /** Whether an earlier record of the same key is set aside. */
  boolean hasEarlier(Connection connection, Received record) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(EARLIER)) {
      ParkedTable.bindKeys(statement, consumer, Aside.Key.of(record).stream().toList());
      statement.setInt(4, record.position().partition());
      statement.setLong(5, record.position().offset());
      return hasRow(statement);
    }
  }

  void delete(Connection connection, RecordPosition position) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(DELETE)) {
      bind(statement, 1, position);
      statement.executeUpdate();
    }
  }

  /** Notes that it failed once more. */
  void fail(Connection connection, RecordPosition position, String error) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(FAIL)) {
      statement.setString(1, error);
      bind(statement, 2, position);
      statement.executeUpdate();
    }
  }

  long count(Connection connection) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(COUNT)) {
      statement.setString(1, consumer);
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return row.getLong(1);
      }
    }
  }

  private static boolean hasRow(PreparedStatement statement) throws SQLException {
    try (ResultSet rows = statement.executeQuery()) {
      return rows.next();
    }
  }

  private void bind(PreparedStatement statement, int index, RecordPosition position)
      throws SQLException {
    statement.setString(index, consumer);
    statement.setString(index + 1, position.topic());
    statement.setInt(index + 2, position.partition());
    statement.setLong(index + 3, position.offset());
  }
}
