package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.Set;
import java.util.TreeSet;
import javax.sql.DataSource;
import org.outboxconnect.client.internal.InboxSchema;

/** The inbox as somebody sees it who prunes: each call is a transaction of its own. */
final class InboxTable {

  /** Before all messages; the driver writes it as {@code -infinity}. */
  static final OffsetDateTime OLDEST = OffsetDateTime.MIN;

  private static final double MILLIS = 1000.0;
  // Seconds, because a day has 23 hours in the time zone of some session.
  private static final String CUTOFF = "SELECT clock_timestamp() - make_interval(secs => ?)";
  // From one name to the next in the primary key: there are few names and many messages.
  private static final String CONSUMERS =
      """
      WITH RECURSIVE names (consumer) AS (
        SELECT min(consumer) FROM inbox
        UNION ALL
        SELECT (SELECT min(inbox.consumer) FROM inbox WHERE inbox.consumer > names.consumer)
        FROM names WHERE names.consumer IS NOT NULL)
      SELECT consumer FROM names WHERE consumer IS NOT NULL""";
  private static final String PRUNE = "SELECT deleted, reached FROM inbox_prune_until(?, ?, ?)";

  private final DataSource dataSource;
  private final InboxSchema schema;

  InboxTable(DataSource dataSource, InboxSchema schema) {
    this.schema = schema;
    this.dataSource = dataSource;
  }

  /**
   * What one call has deleted.
   *
   * @param deleted number of messages
   * @param reached where the next call may go on
   */
  record Batch(int deleted, OffsetDateTime reached) {}

  /** The moment that lies so long ago, by the clock that dates the messages. */
  OffsetDateTime cutoff(Duration keep) throws SQLException {
    try (Connection connection = connect();
        PreparedStatement statement = connection.prepareStatement(CUTOFF)) {
      statement.setDouble(1, keep.toMillis() / MILLIS);
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return row.getObject(1, OffsetDateTime.class);
      }
    }
  }

  /** Whose messages are there. */
  Set<String> consumers() throws SQLException {
    Set<String> consumers = new TreeSet<>();
    try (Connection connection = connect();
        PreparedStatement statement = schema.prepare(connection, CONSUMERS);
        ResultSet rows = statement.executeQuery()) {
      while (rows.next()) {
        consumers.add(rows.getString(1));
      }
    }
    return consumers;
  }

  Batch prune(OffsetDateTime until, OffsetDateTime after, int batch) throws SQLException {
    try (Connection connection = connect();
        PreparedStatement statement = schema.prepare(connection, PRUNE)) {
      statement.setObject(1, until);
      statement.setObject(2, after);
      statement.setInt(3, batch);
      try (ResultSet row = statement.executeQuery()) {
        row.next();
        return new Batch(row.getInt(1), row.getObject(2, OffsetDateTime.class));
      }
    }
  }

  /** A pool may hand out connections with auto-commit off or at another isolation level. */
  private Connection connect() throws SQLException {
    Connection connection = dataSource.getConnection();
    try {
      connection.setAutoCommit(true);
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }
}
