package org.outboxconnect.connect.internal.cdc.read;

import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/**
 * The changes that {@code outboxctl spill} has moved out of the slot. They precede the slot's
 * changes, and like those they are removed only from the front.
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
    // prove that the spilled changes were sent. Once the spilled changes are repeated, all later
    // changes must be repeated too, or the held events would end up in the wrong order.
    return Position.NONE;
  }

  /**
   * Whether spilled changes were waiting when a {@code Session} (one connection to the slot) began
   * with the offset that is still stored. Such an offset may not cover those changes.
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

  /** Deletes the changes up to a number, and returns how many of them were events. */
  long delete(long untilSequence) throws SQLException {
    SpillStore.Deleted deleted = store.delete(deletedUntil, untilSequence);
    deletedUntil = deleted.until();
    return deleted.events();
  }
}
