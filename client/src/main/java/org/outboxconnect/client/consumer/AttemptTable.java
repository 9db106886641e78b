package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.client.internal.InboxSchema;

/**
 * Table {@code inbox_attempt}: how often a record was tried on its own. Column {@code topic} holds
 * {@code <topic>/<message id>}, because a recreated topic has other messages at the same offsets.
 */
final class AttemptTable {

  // Has to survive the process, not the server: the commit doesn't wait for the disk.
  private static final String START =
      """
      WITH before AS (
        SELECT error FROM inbox_attempt
        WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ?),
      started AS (
        INSERT INTO inbox_attempt AS known (consumer, topic, partition, record_offset, attempts)
        SELECT ?, ?, ?::int4, ?::int8, ?::int4
        FROM set_config('synchronous_commit', 'off', true) AS no_wait WHERE no_wait = 'off'
        ON CONFLICT (consumer, topic, partition, record_offset) DO UPDATE
          SET attempts = known.attempts + 1, error = NULL, last_at = excluded.last_at
        RETURNING attempts)
      SELECT started.attempts, before.error FROM started LEFT JOIN before ON true""";

  private static final String FAIL =
      """
      INSERT INTO inbox_attempt AS known
        (consumer, topic, partition, record_offset, attempts, error)
      VALUES (?, ?, ?, ?, 1, ?)
      ON CONFLICT (consumer, topic, partition, record_offset) DO UPDATE
        SET error = excluded.error, last_at = excluded.last_at
      RETURNING attempts""";

  // A single attempt leaves no row.
  private static final String TAKE_BACK =
      """
      WITH single AS (
        DELETE FROM inbox_attempt
        WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ? AND attempts = 1)
      UPDATE inbox_attempt SET attempts = attempts - 1, error = ?
      WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ? AND attempts > 1""";

  // Also the rows of other messages that once had this offset.
  private static final String DELETE =
      """
      DELETE FROM inbox_attempt
      WHERE consumer = ? AND split_part(topic, '/', 1) = split_part(?, '/', 1)
        AND partition = ? AND record_offset = ?""";

  private final String consumer;
  private final InboxSchema schema;

  AttemptTable(String consumer, InboxSchema schema) {
    this.consumer = consumer;
    this.schema = schema;
  }

  /**
   * An attempt that has been begun.
   *
   * @param number from 1
   * @param lastError how the one before failed; empty if there was none, or the process ended in it
   */
  record Attempt(int number, Optional<String> lastError) {}

  /**
   * Notes that an attempt begins.
   *
   * @param numberIfFirst its number if no attempt on this record is known
   */
  Attempt start(Connection connection, Received record, int numberIfFirst) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, START)) {
      bind(statement, 1, record);
      bind(statement, 5, record);
      statement.setInt(9, numberIfFirst);
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return new Attempt(row.getInt(1), Optional.ofNullable(row.getString(2)));
      }
    }
  }

  /** Notes how an attempt failed, and returns its number: 1 if its beginning was not noted. */
  int fail(Connection connection, Received record, String error) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, FAIL)) {
      bind(statement, 1, record);
      statement.setString(5, error);
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return row.getInt(1);
      }
    }
  }

  /** Notes that an attempt was broken off on request: as if it had not begun. */
  int takeBack(Connection connection, Received record, Attempt attempt) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, TAKE_BACK)) {
      bind(statement, 1, record);
      statement.setString(5, attempt.lastError().orElse(null));
      bind(statement, 6, record);
      return statement.executeUpdate();
    }
  }

  /** Forgets the attempts on a record, in the transaction that ends them. */
  void delete(Connection connection, Received record) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, DELETE)) {
      bind(statement, 1, record);
      statement.executeUpdate();
    }
  }

  private void bind(PreparedStatement statement, int index, Received record) throws SQLException {
    RecordPosition position = record.position();
    statement.setString(index, consumer);
    statement.setString(index + 1, position.topic() + "/" + record.messageId());
    statement.setInt(index + 2, position.partition());
    statement.setLong(index + 3, position.offset());
  }
}
