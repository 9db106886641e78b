package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.InboxSchema;

/** Table {@code inbox_parked}, as the way back uses it: what is still set aside. */
final class ParkedRows {

  private static final String WHERE_IT =
      " WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ?";

  /**
   * By the message as well, because a recreated topic has other records at the same offsets. The
   * row may have moved to any generation, see {@link ParkedTable#FIRST_GENERATION}.
   */
  private static final String LOCK =
      """
      SELECT parked.record_offset
      FROM (SELECT ?::text, ?::text, ?::int4, ?::int8) AS wanted (consumer, topic, partition, record_offset),
        LATERAL (
          SELECT generate_series(%s, max(record_offset), %s) FROM inbox_parked
          WHERE (consumer, topic, partition) = (wanted.consumer, wanted.topic, wanted.partition)
            AND record_offset < 0
          UNION ALL SELECT 0) AS generation (base),
        LATERAL (
          SELECT record_offset FROM inbox_parked
          WHERE (consumer, topic, partition, record_offset)
              = (wanted.consumer, wanted.topic, wanted.partition, wanted.record_offset + base)
            AND message_id IS NOT DISTINCT FROM ?::uuid
          FOR UPDATE) AS parked
      LIMIT 1"""
          .formatted(ParkedTable.FIRST_GENERATION, ParkedTable.GENERATION);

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
  private final InboxSchema schema;

  ParkedRows(String consumer, InboxSchema schema) {
    this.consumer = consumer;
    this.schema = schema;
  }

  /** Locks the record's row until the transaction ends, and returns the row's position. */
  Optional<RecordPosition> lock(
      Connection connection, RecordPosition position, @Nullable UUID message) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, LOCK)) {
      bind(statement, 1, position);
      statement.setObject(5, message);
      try (ResultSet row = statement.executeQuery()) {
        return row.next()
            ? Optional.of(
                new RecordPosition(position.topic(), position.partition(), row.getLong(1)))
            : Optional.empty();
      }
    }
  }

  /** Whether an earlier record of the same key is set aside. */
  boolean hasEarlier(Connection connection, Received record, RecordPosition row)
      throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, EARLIER)) {
      ParkedTable.bindKeys(statement, consumer, Aside.Key.of(record).stream().toList());
      statement.setInt(4, row.partition());
      statement.setLong(5, row.offset());
      return hasRow(statement);
    }
  }

  void delete(Connection connection, RecordPosition position) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, DELETE)) {
      bind(statement, 1, position);
      statement.executeUpdate();
    }
  }

  /** Notes that it failed once more. */
  void fail(Connection connection, RecordPosition position, String error) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, FAIL)) {
      statement.setString(1, error);
      bind(statement, 2, position);
      statement.executeUpdate();
    }
  }

  long count(Connection connection) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, COUNT)) {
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
