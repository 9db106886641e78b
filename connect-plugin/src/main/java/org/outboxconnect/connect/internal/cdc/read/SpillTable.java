package org.outboxconnect.connect.internal.cdc.read;

import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/**
 * The <i>spilled</i> changes, which {@code outboxctl spill} has moved from the slot into a table so
 * that PostgreSQL can release the WAL. They are older than the changes that are still in the slot.
 * As in the slot, changes are removed only in order, oldest first.
 *
 * <p>A <i>session</i> is one connection of the relay to the slot (the class {@code Session}).
 */
public final class SpillTable {

  private final SpillStore store;
  private long deletedUntil = Long.MIN_VALUE;

  public SpillTable(SpillStore store) {
    this.store = store;
  }

  /**
   * Returns the position up to which changes have already been delivered and can be skipped. This
   * method does the same job as {@link Slot#resume}, but considers the spilled changes as well as
   * the slot.
   *
   * <p>Normally, this method just returns the result of {@link Slot#resume} for {@code stored}. But
   * if {@code stored} is {@linkplain #isOffsetStale stale}, the spilled changes may not have been
   * sent. This method then checks whether {@code sent}, or else {@code stored}, lies in a spilled
   * transaction. If so, the spilled changes before that transaction have been delivered, so this
   * method deletes them and returns that position. If not, it returns {@link Position#NONE}, so
   * that nothing is skipped.
   *
   * @param sent the position of the last record that this task has sent and Kafka has acknowledged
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
    // Nothing proves that the spilled changes were sent, even if the stale offset points at a later
    // change in the slot. The spilled changes must therefore be read again. The later changes in
    // the slot must be read again too, or held events could be reordered. A held event is one that
    // the relay has stored in a table to send it later. When the relay reads an event that it
    // already holds, it moves that event to the end of the held events. Suppose that event A is
    // spilled, that the later event B is in the slot, and that the relay already holds both. If
    // only A were read again, A would end up behind B.
    return Position.NONE;
  }

  /**
   * Whether the offset that Connect has stored is <i>stale</i>. A stale offset does not prove that
   * the spilled changes were sent.
   *
   * <p>Suppose that a session begins while spilled changes are waiting, and that Connect's stored
   * offset is X. The database then records X as stale. X remains stale in later sessions, until
   * Connect stores a different offset.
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
