package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.contract.internal.Daemons;

/**
 * Closes the task's replication stream when the PostgreSQL server shuts down.
 *
 * <p>A shutdown ends ordinary connections at once, but then waits for each replication stream until
 * its client has either confirmed all WAL or disconnected. While the connector is paused or Kafka
 * is unavailable, Connect does not poll the task. The task then neither reads nor confirms WAL, so
 * its open stream would block the shutdown. To notice a shutdown, this class queries the slot every
 * 5 seconds, on its own thread and over an ordinary connection. If the query fails, this class
 * closes the stream.
 *
 * <p>With {@link #whileActive}, it also closes a stream that the server has terminated after {@code
 * wal_sender_timeout}. The query then shows that the slot has become inactive. The code that reads
 * the stream cannot always detect the termination itself: if the network has dropped the connection
 * silently, the connection merely looks idle.
 *
 * <p>In all other cases the stream stays open, even while Connect does not poll. Closing it would
 * make the slot inactive, and PostgreSQL invalidates an inactive slot after {@code
 * idle_replication_slot_timeout}.
 */
final class ServerWatch implements AutoCloseable {

  private static final int INTERVAL_SECONDS = 5;

  private static final String IS_ACTIVE =
      "SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ?::name AND active)";

  private final String slot;
  private final ScheduledExecutorService thread;
  private boolean hasSeenActiveSlot;
  private volatile @Nullable SQLException failure;

  ServerWatch(CdcConfig config) {
    slot = config.slot();
    thread =
        Executors.newSingleThreadScheduledExecutor(
            Daemons.named("outbox-server-watch-" + config.slot()));
  }

  /** Starts watching. The query also keeps the connection from counting as idle. */
  void start(CdcConnection database, Runnable closeStream) {
    repeat(() -> database.run("SELECT"), closeStream);
  }

  /**
   * Starts watching a stream that has to stay open.
   *
   * @param hasConnected reports whether the task's stream is known to have connected to the slot.
   *     Once the stream has connected, an inactive slot counts as a failure.
   */
  void whileActive(CdcConnection database, BooleanSupplier hasConnected, Runnable closeStream) {
    repeat(
        () -> {
          boolean mustBeActive = hasSeenActiveSlot || hasConnected.getAsBoolean();
          if (database.one(IS_ACTIVE, row -> row.getBoolean(1), slot)) {
            hasSeenActiveSlot = true;
          } else if (mustBeActive) {
            throw new SQLException("Slot [%s] is no longer being read".formatted(slot), "08006");
          }
        },
        closeStream);
  }

  private void repeat(CdcStore.PeriodicWork query, Runnable closeStream) {
    var unused =
        thread.scheduleWithFixedDelay(
            Daemons.repeatable(() -> check(query, closeStream)),
            INTERVAL_SECONDS,
            INTERVAL_SECONDS,
            TimeUnit.SECONDS);
  }

  private void check(CdcStore.PeriodicWork query, Runnable closeStream) {
    try {
      query.run();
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
