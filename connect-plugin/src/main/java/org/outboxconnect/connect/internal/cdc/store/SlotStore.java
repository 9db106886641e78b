package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.change.Position;

/** The replication slot, its standbys, and what the database records about it. */
public interface SlotStore {

  /**
   * Returns the slot's confirmed LSN. It throws while the slot is in use, because that LSN can then
   * still change.
   */
  long idlePosition() throws SQLException;

  /**
   * Whether the slot has the transaction of a position, by its ID and commit time. That transaction
   * either ends at the position's commit LSN, or is the next one after it.
   */
  boolean contains(Position position) throws SQLException;

  /**
   * Whether a position belongs to a former slot, and precedes that slot's retirement. To retire a
   * slot is to drop it after its undelivered events have been moved to tables. If this returns
   * true, the database has the position's commit, even if the database has since moved to a server
   * with another WAL.
   */
  boolean precedesRetirement(Position position) throws SQLException;

  /**
   * Records in the database that the relay is confirming an LSN. It must precede every
   * confirmation, or the slot looks as if something else had moved it.
   */
  void recordConfirmation(long lsn) throws SQLException;

  /** Confirms an LSN while the slot is idle. */
  void advanceTo(long lsn) throws SQLException;

  void recordUndecodable() throws SQLException;

  void reportGap(String reason) throws SQLException;

  /** Returns the end of the WAL. No change has been written at or after this LSN. */
  long endOfWal() throws SQLException;

  /** Returns the LSN up to which the WAL is flushed. All that has been committed is before it. */
  long flushedLsn() throws SQLException;

  /**
   * Returns a standby that could take the slot over after a failover, but has not received the WAL
   * up to an LSN. The result is empty if there is no such standby.
   */
  Optional<String> standbyBehind(String installation, long lsn) throws SQLException;

  /** Waits a few seconds, and returns whether the standbys have all that is committed. */
  boolean awaitStandbys(String installation) throws SQLException, InterruptedException;
}
