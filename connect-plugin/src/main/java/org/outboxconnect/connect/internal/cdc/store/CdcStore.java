package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * The CDC relay's access to the database, through one connection to one server. Each session of the
 * relay (the class {@code Session}) has its own instance. A session lasts from connecting until a
 * failure. An instance never reconnects, so its results cannot mix the states before and after a
 * restore or a failover. After a failure, the instance is of no further use. Threads may share an
 * instance.
 */
public interface CdcStore extends AutoCloseable {

  /** Database work that the relay repeats regularly, so that a single run can safely be skipped. */
  interface PeriodicWork {
    void run() throws SQLException;
  }

  /**
   * Runs the work, and lets each of its statements wait at most 100 ms for a lock. A longer wait
   * would delay new events, because the relay has to run queries on the same connection before it
   * sends them.
   *
   * @return false if the work has ended early because it could not get a lock. This instance is
   *     still usable in that case
   */
  boolean runUnlessLocked(PeriodicWork work) throws SQLException;

  /**
   * Checks the server, the slot and the publication, and registers the relay in {@code
   * outbox_registry}. Throws if a check finds a problem.
   */
  Findings register() throws SQLException;

  /**
   * Writes a heartbeat row, which the relay later reads from the slot. This method also records how
   * far Kafka has acknowledged the stream. That progress is recorded as a commit time, and writers
   * store safety copies while this time lies too far in the past.
   *
   * @param acknowledgedMicros the commit time of the newest heartbeat up to which Kafka has
   *     acknowledged every record, or 0
   */
  void writeHeartbeat(Findings findings, long acknowledgedMicros) throws SQLException;

  /** What may remain to be done with the safety copies that writers have stored for the slot. */
  enum CopiesLeft {
    /**
     * The slot has lost the events of some copies, so those copies have to become fallback rows.
     */
    TO_RESTORE,
    /** The slot has advanced past the events of some copies, so those copies can be deleted. */
    TO_DELETE,
    NONE
  }

  /**
   * Restores one batch of the safety copies whose events the slot has lost, and deletes one batch
   * of the safety copies that are not needed any more. Returns what remains to be done.
   */
  CopiesLeft settleCopies(Findings findings) throws SQLException;

  SlotStore slot();

  FallbackStore fallbackRows();

  Catalog catalog();

  Probes probes();

  /**
   * Makes a session the only one that may add to the held events of an installation, which is a
   * schema in which the outbox migrations ran.
   */
  HeldStore takeHeld(String installation, String session) throws SQLException;

  /**
   * Makes a session the only reader of the spilled changes, and returns access to those changes.
   * The result is empty if the outbox schema does not have migration V19 yet.
   */
  Optional<SpillStore> takeSpilled(Findings findings, String session, Position stored)
      throws SQLException;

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
