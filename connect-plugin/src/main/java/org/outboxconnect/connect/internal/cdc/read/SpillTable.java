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
   * Returns the position up to which changes have already been delivered and can be skipped. Like
   * {@link Slot#resume}, this method starts from {@code stored}, the offset that Connect has
   * stored, but it considers the spilled changes as well as the slot.
   *
   * <p>Unless the offset is {@linkplain #isOffsetStale stale}, {@link Slot#resume} decides.
   * Otherwise, this method uses {@code sent} or {@code stored} only if that position lies in a
   * spilled transaction. It then deletes the spilled changes before that transaction, because they
   * have been delivered.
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
    // Nothing proves that the spilled changes were sent, even if the stale offset points at a later
    // change in the slot. The spilled changes must therefore be read again. Use no offset, so that
    // the later changes in the slot are read again too, because skipping those could reorder held
    // events. Suppose that event A is spilled, that the later event B is in the slot, and that the
    // relay already holds both. A held event moves to the end of the held events when it is read
    // again. If only A were read again, A would end up behind B.
    return Position.NONE;
  }

  /**
   * Whether Connect's stored offset is <i>stale</i>, which means that it does not prove that the
   * spilled changes were sent. If spilled changes are waiting when a session begins, the database
   * records the offset that Connect has stored at that time. The offset is stale for as long as it
   * equals the recorded one, also in later sessions.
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
