package org.outboxconnect.connect.internal.cdc.read;

import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/**
 * The changes that {@code outboxctl spill} has moved out of the slot. They are older than the
 * changes that are still in the slot. As in the slot, changes are removed only in order, oldest
 * first.
 */
public final class SpillTable {

  private final SpillStore store;
  private long deletedUntil = Long.MIN_VALUE;

  public SpillTable(SpillStore store) {
    this.store = store;
  }

  /**
   * Returns the position up to which changes have already been delivered and can be skipped. It
   * does the same as {@link Slot#resume}, but considers the spilled changes as well as the slot.
   *
   * @param sent the position of the last record of this task that Kafka has acknowledged
   */
  public Position resume(Slot slot, CdcConfig config, Position stored, Position sent)
      throws SQLException, InterruptedException {
    slot.passSpilled(store.state());
    if (!isOffsetStale()) {
      return slot.resume(stored);
    } else if (deleteBefore(sent)) {
      return sent;
    } else if (stored.isFrom(config) && deleteBefore(stored)) {
      return stored;
    }
    // Use no offset, so that everything is sent again. An offset that points into the slot does not
    // prove that the spilled changes were sent. If the spilled changes are read again, all later
    // changes must be read again too. An event that is already held moves to the end of the held
    // events when it is read again, so repeating only the earlier events would put them in the
    // wrong order.
    return Position.NONE;
  }

  /**
   * Whether Connect's stored offset fails to prove that the spilled changes were sent. That is the
   * case if a {@code Session} (one connection to the slot) began with this same offset while
   * spilled changes were waiting.
   */
  public boolean isOffsetStale() {
    return store.state().isOffsetStale();
  }

  /**
   * Deletes the spilled changes before the transaction of this position. Returns false, and deletes
   * nothing, unless that transaction is among the spilled ones.
   */
  private boolean deleteBefore(Position delivered) throws SQLException {
    if (delivered.transactionId() == 0) {
      return false;
    }
    OptionalLong first = store.sequenceOf(delivered);
    if (first.isPresent()) {
      delete(first.getAsLong() - 1);
    }
    return first.isPresent();
  }

  /** Whether a change was spilled before the database moved to this PostgreSQL cluster. */
  boolean isInherited(SpillStore.Row row) {
    return row.sequence() <= store.state().inheritedUntil();
  }

  /**
   * Returns the next changes after a sequence number. Throws if a spill has run since the session
   * began.
   */
  List<SpillStore.Row> page(long afterSequence) throws SQLException {
    return store.page(Math.max(afterSequence, deletedUntil));
  }

  /**
   * Deletes the spilled changes up to a sequence number, and returns how many of them were events.
   */
  long delete(long untilSequence) throws SQLException {
    SpillStore.Deleted deleted = store.delete(deletedUntil, untilSequence);
    deletedUntil = deleted.until();
    return deleted.events();
  }
}
