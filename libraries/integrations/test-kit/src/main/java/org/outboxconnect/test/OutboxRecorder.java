package org.outboxconnect.test;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Records the events that are committed to an outbox, in commit order and in every write mode. It
 * needs no Kafka and no relay, and does not interfere with a relay that is running. Thread-safe.
 *
 * <p>On PostgreSQL, the first recorder of an outbox adds the trigger {@code outbox_test_notify} to
 * the outbox table. That needs the privileges of the table's owner. The table of the one-table
 * setup works too, with or without a replication slot.
 *
 * <p>A PostgreSQL outbox normally accepts binary payloads and tombstones only after a connector has
 * enabled them. The recorder enables them itself, so that a test needs no connector. Use the
 * recorder on test databases only.
 *
 * <p>On databases other than PostgreSQL, the recorder only reads the table. The events of
 * concurrent transactions then appear in the order of their inserts, instead of in commit order.
 */
public final class OutboxRecorder implements AutoCloseable {

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final String UNCOMMITTED_HINT =
      "[Hint: only committed events are published. Commit first; a test method with"
          + " @Transactional never commits]";

  private final Connection connection;
  private final EventFeed feed;
  private final String table;
  private final Duration timeout;
  private final List<CommittedEvent> recorded = new ArrayList<>();
  private boolean closed;

  private OutboxRecorder(Connection connection, String name, Duration timeout) throws SQLException {
    this.connection = connection;
    this.timeout = timeout;
    Optional<Sql> other = Sql.of(connection);
    if (other.isPresent()) {
      this.table = name;
      this.feed = new TableFeed(other.get(), Table.outbox(name));
      return;
    }
    Session session = new Session(connection);
    OutboxTable found = OutboxTable.find(session, name);
    this.table = found.name();
    found.allowAllEvents(session, timeout);
    this.feed = new TriggerFeed(session, found, timeout);
  }

  /** Starts to record table {@code outbox}. Holds one connection until {@link #close()}. */
  public static OutboxRecorder start(DataSource dataSource) {
    return start(dataSource, "outbox");
  }

  /**
   * Starts to record an outbox table. Give its name in the same form as for {@code OutboxWriter}.
   */
  public static OutboxRecorder start(DataSource dataSource, String table) {
    return start(dataSource, table, DEFAULT_TIMEOUT);
  }

  /**
   * Starts to record an outbox table. Give its name in the same form as for {@code OutboxWriter}.
   *
   * @param timeout how long to wait for open transactions; the default is 10 seconds
   * @throws IllegalStateException if the table is not an outbox, a privilege is missing, or an open
   *     transaction blocks the start
   */
  public static OutboxRecorder start(DataSource dataSource, String table, Duration timeout) {
    requireNonNull(dataSource, "dataSource");
    requireNonNull(table, "table");
    if (timeout.toMillis() < 1) {
      throw new IllegalArgumentException(
          "The timeout must be at least 1 ms, but is [%s]".formatted(timeout));
    }
    try {
      Connection connection = dataSource.getConnection();
      try {
        connection.setAutoCommit(true);
        return new OutboxRecorder(connection, table, timeout);
      } catch (SQLException | RuntimeException e) {
        connection.close();
        throw e;
      }
    } catch (SQLException e) {
      throw failure(table, e);
    }
  }

  /**
   * Returns the events that were committed since the start or the last {@link #clear()}. First
   * waits for open transactions that have written events.
   *
   * @throws AssertionError if such a transaction is still open after the timeout
   */
  public synchronized List<CommittedEvent> events() {
    requireOpen();
    try {
      awaitOpenTransactions();
    } catch (SQLException e) {
      throw failure(table, e);
    }
    return eventsSoFar();
  }

  /** Like {@link #events()}, but returns only the events of one event type. */
  public List<CommittedEvent> events(String eventType) {
    requireNonNull(eventType, "eventType");
    return events().stream().filter(event -> event.eventType().equals(eventType)).toList();
  }

  /**
   * Returns the only event of this type.
   *
   * @throws AssertionError if there is none, or more than one
   */
  public synchronized CommittedEvent single(String eventType) {
    List<CommittedEvent> found = events(eventType);
    if (found.size() != 1) {
      throw new AssertionError(
          "Expected one committed event of type [%s] in [%s], but found %d. Committed types: %s"
              .formatted(
                  eventType,
                  table,
                  found.size(),
                  recorded.stream().map(CommittedEvent::eventType).toList()));
    }
    return found.get(0);
  }

  /** Like {@link #events()}, but does not wait for open transactions. */
  public synchronized List<CommittedEvent> eventsSoFar() {
    requireOpen();
    try {
      recorded.addAll(feed.read());
    } catch (SQLException e) {
      throw failure(table, e);
    }
    return List.copyOf(recorded);
  }

  /** Discards the events that have been committed so far, such as those of a test's set-up. */
  public synchronized void clear() {
    var _ = eventsSoFar();
    recorded.clear();
  }

  /** Stops recording and closes the connection. */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    try (connection) {
      if (!connection.isClosed()) {
        feed.close();
      }
    } catch (SQLException e) {
      throw failure(table, e);
    }
  }

  private void awaitOpenTransactions() throws SQLException {
    long start = System.nanoTime();
    Set<String> open = new HashSet<>(feed.openTransactions());
    while (!open.isEmpty()) {
      if (System.nanoTime() - start > timeout.toNanos()) {
        throw new AssertionError(
            "A transaction that may have written to [%s] is still open after %d ms. %s"
                .formatted(table, timeout.toMillis(), UNCOMMITTED_HINT));
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
      open.retainAll(feed.openTransactions());
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("The recorder of [%s] is closed".formatted(table));
    }
  }

  private static IllegalStateException failure(String table, SQLException cause) {
    String hint =
        switch (String.valueOf(cause.getSQLState())) {
          case "55P03" ->
              " [Hint: an open transaction blocks the start. Start the recorder before the test"
                  + " writes]";
          case "42501" -> " [Hint: connect as the owner of the outbox]";
          default -> "";
        };
    return new IllegalStateException(
        "Cannot record the events of [%s]: %s%s".formatted(table, cause.getMessage(), hint), cause);
  }
}
