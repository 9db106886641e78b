package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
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
   * Thrown if the slot is inactive on this server. Either the replication stream has ended, or it
   * is connected to a different server.
   */
  final class InactiveSlotException extends SQLException {
    private static final long serialVersionUID = 1;

    public InactiveSlotException(String slot) {
      super("Slot [%s] is no longer being read".formatted(slot), "08006");
    }
  }

  /**
   * Returns the current state of the server. Throws {@link InactiveSlotException} unless the slot
   * is being read.
   */
  Moment observe() throws SQLException;

  /**
   * Returns the slot's confirmed LSN. This method throws while the slot is in use, because that LSN
   * can then still change, and if the role may not read the slot.
   */
  long idlePosition() throws SQLException;

  /** Whether any process is reading the slot. */
  boolean isInUse() throws SQLException;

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
   * Whether a position belongs to a former slot, and precedes the moment at which an operator has
   * dropped that slot on purpose.
   *
   * <p>The drop is recorded in a table, and a database that has the record also has every earlier
   * commit. So if the result is true, the database has not lost the position's transaction. That
   * holds even if the database has since moved to another server, which has a different WAL.
   */
  boolean precedesDrop(Position position) throws SQLException;

  /**
   * Whether the server proves, without a slot, that its WAL lacks the commits before a position.
   * The proof disappears once a checkpoint has passed the position's LSN.
   */
  boolean hasUndone(Position position) throws SQLException;

  /**
   * Records in the database that the relay is confirming an LSN. Call this method before every
   * confirmation. Without the record, it would look as if another program had advanced the slot,
   * and the baselines would be void.
   */
  void recordConfirmation(long lsn) throws SQLException;

  /** Moves the idle slot to an LSN without reading it. It does not block the other methods. */
  void advance(long lsn) throws SQLException;

  void recordUndecodable() throws SQLException;

  /** Records why the stream does not deliver, or with null that it delivers again. */
  void reportObstacle(@Nullable String reason) throws SQLException;

  void reportGap(String reason) throws SQLException;

  /** Returns the end of the WAL. No change has been written at or after this LSN. */
  long endOfWal() throws SQLException;

  /** Returns the server's time, in microseconds since 1970. */
  long currentMicros() throws SQLException;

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
}
