package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.contract.internal.Daemons;

/**
 * Closes a session's stream when the server shuts down, even if Connect does not poll because the
 * connector is paused or Kafka is unavailable. A shutdown ends ordinary connections at once, but
 * then waits until each stream is either confirmed to its end or closed.
 *
 * <p>While the server runs, the stream stays open. An inactive slot would be subject to {@code
 * idle_replication_slot_timeout}.
 */
final class ServerWatch implements AutoCloseable {

  private static final int INTERVAL_SECONDS = 5;

  private final ScheduledExecutorService thread;
  private volatile @Nullable SQLException failure;

  ServerWatch(CdcConfig config) {
    thread =
        Executors.newSingleThreadScheduledExecutor(
            Daemons.named("outbox-server-watch-" + config.slot()));
  }

  void start(CdcConnection database, Runnable closeStream) {
    var unused =
        thread.scheduleWithFixedDelay(
            Daemons.repeatable(() -> check(database, closeStream)),
            INTERVAL_SECONDS,
            INTERVAL_SECONDS,
            TimeUnit.SECONDS);
  }

  private void check(CdcConnection database, Runnable closeStream) {
    try {
      database.run("SELECT 1");
    } catch (SQLException e) {
      failure = e;
      closeStream.run();
      close();
    }
  }

  void throwIfFailed() throws SQLException {
    SQLException seen = failure;
    if (seen != null) {
      throw seen;
    }
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
