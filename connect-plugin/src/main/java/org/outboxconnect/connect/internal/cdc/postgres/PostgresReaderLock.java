package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.ReaderLock;
import org.outboxconnect.contract.internal.Daemons;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An advisory lock on a connection of its own, whose name tells the tools the task's role. The
 * server releases the lock when the worker's socket closes, or when a frozen worker stops using the
 * connection. A thread keeps it in use, because Connect does not poll a task while Kafka is
 * stalled.
 */
public final class PostgresReaderLock implements ReaderLock {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresReaderLock.class);

  /** Takes the second lock, unless the other task has the first. Waiting would hold a snapshot. */
  private static final String ACQUIRE =
      """
      SELECT CASE WHEN pg_try_advisory_xact_lock(hashtextextended(?, 0))
        THEN pg_try_advisory_lock(hashtextextended(?, 0)) ELSE false END
      """;

  private static final String AWAIT_RESTART =
      """
      SELECT pg_advisory_lock_shared(hashtextextended(?, 0));
      SELECT pg_advisory_unlock(hashtextextended(?, 0)), set_config('application_name', 'outbox-restarts', false)
      """;

  private final CdcConfig config;
  private final String key;
  private final ScheduledExecutorService thread;
  private @Nullable CdcConnection connection;
  private volatile boolean isHeld;
  private volatile boolean hasStoodBy;

  /** Connects at the first call of {@link #acquire}. */
  public PostgresReaderLock(CdcConfig config) {
    this.config = config;
    this.key =
        "org.outboxconnect.reader.%s.%s.%d"
            .formatted(config.slot(), config.given().get("name"), config.restartId());
    this.thread =
        Executors.newSingleThreadScheduledExecutor(
            Daemons.named("outbox-reader-lock-" + config.slot()));
    var unused = thread.scheduleWithFixedDelay(this::keepAlive, 1, 1, TimeUnit.SECONDS);
  }

  @Override
  public synchronized boolean acquire() throws SQLException {
    if (isHeld) {
      keepAlive();
    }
    try {
      CdcConnection open = connection;
      if (open == null) {
        open =
            CdcConnection.open(
                config, session -> session.with("application_name", name("standby")));
        connection = open;
        open.endIfIdle();
      }
      if (!isHeld
          && open.one(ACQUIRE, row -> row.getBoolean(1), restartKey(1 - config.taskIndex()), key)) {
        open.run("SELECT set_config('application_name', ?, false)", name("reader"));
        isHeld = true;
      }
      hasStoodBy |= !isHeld;
      return isHeld;
    } catch (SQLException e) {
      disconnect();
      throw e;
    }
  }

  private String name(String role) {
    return "outbox-%s %s %s".formatted(role, config.taskIndex(), config.slot());
  }

  /** The lock that a task has while it awaits its restart. A manual restart of it need not wait. */
  private String restartKey(int task) {
    return key + "." + task;
  }

  @Override
  public boolean isHeld() {
    return isHeld;
  }

  @Override
  public boolean hasStoodBy() {
    return hasStoodBy;
  }

  private synchronized void keepAlive() {
    try {
      if (connection != null) {
        connection.run("SELECT");
      }
    } catch (SQLException | RuntimeException e) {
      LOG.debug("The connection of the reader's lock has ended", e);
      disconnect();
    }
  }

  @Override
  public synchronized void closeAfter(CompletionStage<?> restart) {
    try {
      if (isHeld && connection != null) {
        connection.run(AWAIT_RESTART, restartKey(config.taskIndex()), key);
        var unused = restart.thenRun(this::close);
        return;
      }
    } catch (SQLException e) {
      LOG.debug("The connection of the reader's lock has ended", e);
    }
    close();
  }

  private void disconnect() {
    isHeld = false;
    hasStoodBy = false;
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  @Override
  public synchronized void close() {
    thread.shutdown();
    disconnect();
  }
}
