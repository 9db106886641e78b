package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a session from timing out while this process runs. It has its own thread, because Connect
 * does not poll a task that is paused or whose producer is blocked. The driver serializes the
 * statements of the two threads.
 */
final class Keepalive implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Keepalive.class);
  private static final int QUERIES_PER_TIMEOUT = 5;

  private final Connection connection;
  private final AtomicBoolean notified = new AtomicBoolean();
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          work -> {
            Thread keepalive = new Thread(work, "outbox-polling-keepalive");
            keepalive.setDaemon(true);
            return keepalive;
          });

  Keepalive(Connection connection, Duration sessionTimeout) {
    this.connection = connection;
    long interval = sessionTimeout.toMillis() / QUERIES_PER_TIMEOUT;
    var unused =
        thread.scheduleWithFixedDelay(this::query, interval, interval, TimeUnit.MILLISECONDS);
  }

  private void query() {
    try (Statement statement = connection.createStatement()) {
      statement.execute("SELECT 1");
      // The driver would collect them without limit while the task is not polled.
      if (connection.unwrap(PGConnection.class).getNotifications().length > 0) {
        notified.set(true);
      }
    } catch (SQLException e) {
      LOG.debug("The keepalive query failed; the next poll checks the session", e);
    }
  }

  /** Whether this class has consumed a notification since the last call. */
  boolean takeNotification() {
    return notified.getAndSet(false);
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
