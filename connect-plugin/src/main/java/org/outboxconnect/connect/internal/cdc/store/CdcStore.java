package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * The CDC relay's access to the database, through one connection to one server. Threads may share
 * an instance.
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
   * waits blocks this instance's only connection. The relay has to run queries on that connection
   * before it sends new events, so a longer wait would delay those events.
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

  /** Whether the publication has only a share of an outbox's aggregates. */
  boolean isShard() throws SQLException;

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

  /** Opens the second connection, which ends with this instance. Call it once. */
  SettleStore openSettling() throws SQLException;

  Catalog catalog();

  /**
   * Returns access to the held events of an installation, and makes the given session the only one
   * that may add to those events. A <i>held event</i> is an event that the relay keeps in a table
   * in order to send it later. An installation is a schema in which the outbox migrations ran.
   */
  HeldStore takeHeld(String installation, String session) throws SQLException;

  /** Starts streaming at the slot's position. */
  ChangeStream stream(Position.Origin origin) throws SQLException;

  /**
   * Registers an action that runs when the database server shuts down, or when that server has
   * ended the replication stream. The action runs even if Connect is not polling the task.
   */
  void onShutdown(Runnable action);

  /** Throws if the action of {@link #onShutdown} has run. */
  void throwIfShutDown() throws SQLException;

  @Override
  void close();
}
