package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;

/**
 * The CDC relay's access to the database, through two connections. One has the reader's lock, and
 * serves the events. The other serves the checks and the settling. Threads may share an instance.
 *
 * <p>A <em>session</em> of the relay (the class {@code Session}) begins when the relay connects,
 * and lasts until a failure. Each session has its own instance of this interface. An instance never
 * reconnects, and is of no further use after a failure. Its results therefore cannot mix the
 * database's state before a restore or a failover with the state afterwards.
 */
public interface CdcStore extends AutoCloseable {

  /** Database work that the relay repeats regularly, so that a single run can safely be skipped. */
  interface PeriodicWork {
    void run() throws SQLException;
  }

  /**
   * Runs the work, and lets each of its statements wait at most 100 ms for a lock. A statement that
   * waits blocks its connection, so a longer wait would delay the events of other outboxes.
   *
   * @return false if the work has ended early because it could not get a lock. This instance is
   *     still usable in that case
   */
  boolean runUnlessLocked(PeriodicWork work) throws SQLException;

  /**
   * Checks the server, the slot and the publication, and registers the relay in {@code
   * outbox_registry}. Throws if a check finds a problem, except for a {@link Findings#streamFault}.
   */
  Findings register() throws SQLException;

  /**
   * Writes a heartbeat row, which the relay later reads from the slot. This method also stores
   * {@code acknowledgedMicros} in the database. The view {@code outbox_status} computes the delay
   * from that time.
   *
   * @param acknowledgedMicros the time up to which Kafka has acknowledged every record, in
   *     microseconds since 1970. It is 0 if no such time is known
   */
  void writeHeartbeat(Findings findings, long acknowledgedMicros) throws SQLException;

  SlotStore slot();

  PendingStore pendingRows();

  SettleStore settling();

  RunStore runs();

  /** Returns access to the held events of an installation. */
  HeldStore held(String installation);

  /** Starts streaming at the slot's position, which can take seconds. */
  LiveChanges stream() throws SQLException;

  /**
   * Registers an action that runs when the database server shuts down, even if Connect is not
   * polling the task.
   */
  void onShutdown(Runnable action);

  /** Throws if the action of {@link #onShutdown} has run. */
  void throwIfShutDown() throws SQLException;

  @Override
  void close();
}
