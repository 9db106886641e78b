package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * The CDC relay's access to the database, through one connection to one server. Each {@code
 * Session} of the relay, which lasts from connecting until a failure, has its own instance. It
 * never reconnects, so all that it says is about the same WAL history, and after a failure it is of
 * no further use. Threads may share it.
 */
public interface CdcStore extends AutoCloseable {

  /** A round of calls to this store. The rounds are repeated, so one of them can be skipped. */
  interface PeriodicWork {
    void run() throws SQLException;
  }

  /**
   * Runs work whose calls wait at most 100 ms for a lock, because the queries that new events wait
   * for use the same connection.
   *
   * @return false if a lock has ended the work early. The store is still usable then
   */
  boolean runUnlessLocked(PeriodicWork work) throws SQLException;

  /**
   * Checks server, slot and publication, and registers the relay. It throws if a check finds a
   * problem.
   */
  Findings register() throws SQLException;

  /**
   * Writes a heartbeat row, which returns through the slot. It also records how far Kafka has
   * acknowledged the stream. That progress is recorded as a commit time, and writers store safety
   * copies while this time lies too far in the past.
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
   * of those that are not needed any more. Returns what remains to be done.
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

  /** Makes a session the only reader of spilled changes. Empty if the schema is older than V19. */
  Optional<SpillStore> takeSpilled(Findings findings, String session, Position stored)
      throws SQLException;

  /** Starts streaming at the slot's position. */
  ChangeStream stream(Position.Origin origin) throws SQLException;

  /**
   * From now on, runs an action when the server shuts down or has given up the stream, even if the
   * task is not polled.
   */
  void onShutdown(Runnable action);

  /** Throws if the action of {@link #onShutdown} has run. */
  void throwIfShutDown() throws SQLException;

  @Override
  void close();
}
