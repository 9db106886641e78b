package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.change.Position;

/**
 * The CDC relay's database operations that concern the replication slot and the standbys that could
 * take the slot over.
 *
 * <p>A {@link Position} is the place of a change in the slot's stream, and serves as the Connect
 * offset of the change's record. An <i>installation</i> is a database schema in which the outbox
 * migrations have run.
 */
public interface SlotStore {

  /**
   * Returns the slot's confirmed LSN. This method throws while the slot is in use, because that LSN
   * can then still change.
   */
  long idlePosition() throws SQLException;

  /**
   * Whether the slot contains the transaction of a position. The transaction is recognized by its
   * ID and commit time.
   *
   * <p>The search is based on {@link Position#commitLsn}: the transaction either ends at that LSN,
   * or is the first to commit after it. Despite its name, {@code commitLsn} need not be the LSN of
   * the transaction's own commit. It is the LSN that the relay may confirm to the slot once the
   * position's change has been delivered.
   */
  boolean contains(Position position) throws SQLException;

  /**
   * Whether a position belongs to a former slot, and precedes that slot's retirement. To retire a
   * slot is to drop it after its undelivered events have been moved to tables.
   *
   * <p>The relay calls this method if the current slot does not contain the transaction of the
   * offset that Connect has stored. The relay must then find out whether the database has lost that
   * transaction. Each retirement is recorded as a row in a table, and a database that has the row
   * also has every earlier commit. So if the result is true, the transaction has not been lost.
   * This reasoning holds even if the database has since moved to another server, which has a
   * different WAL.
   */
  boolean precedesRetirement(Position position) throws SQLException;

  /**
   * Records in the database that the relay is confirming an LSN. Call this method before every
   * confirmation. Without the record, it would look as if another program had advanced the slot.
   */
  void recordConfirmation(long lsn) throws SQLException;

  /** Advances the slot to an LSN. The slot must not be in use. */
  void advanceTo(long lsn) throws SQLException;

  void recordUndecodable() throws SQLException;

  void reportGap(String reason) throws SQLException;

  /** Returns the end of the WAL. No change has been written at or after this LSN. */
  long endOfWal() throws SQLException;

  /**
   * Returns the LSN up to which the WAL is flushed. Every committed transaction lies before this
   * LSN, except an asynchronous commit that has not been flushed yet.
   */
  long flushedLsn() throws SQLException;

  /**
   * Returns a standby that could take the slot over after a failover, but has not received the WAL
   * up to an LSN. The result is empty if there is no such standby.
   */
  Optional<String> standbyBehind(String installation, long lsn) throws SQLException;

  /**
   * Waits up to a few seconds for the standbys to receive all committed transactions, and returns
   * whether they have received them.
   */
  boolean awaitStandbys(String installation) throws SQLException, InterruptedException;
}
