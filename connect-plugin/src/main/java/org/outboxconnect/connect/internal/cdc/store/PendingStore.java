package org.outboxconnect.connect.internal.cdc.store;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;

/**
 * Gives the CDC relay access to the pending rows of its outboxes. A row is <i>pending</i> until it
 * is settled. It is <i>waiting</i> if, in addition, its event is neither held nor known to the
 * database as acknowledged.
 */
public interface PendingStore {

  /** How many code points of an aggregate's ID a {@link Row} has. */
  int AGGREGATE_PREFIX = 100;

  /** A waiting row. */
  interface Found {
    RowKey key();

    /** The row's current position, which decides its order. A moved row's key has another one. */
    long position();

    default boolean hasMoved() {
      return position() != key().position();
    }
  }

  /** A waiting row, with the beginning of its aggregate's ID. */
  record Row(RowKey key, long position, String aggregatePrefix) implements Found {}

  /** A waiting row with its event. */
  record Stored(CdcEvent event, long position) implements Found {
    @Override
    public RowKey key() {
      return requireNonNull(event.rowKey());
    }
  }

  /**
   * The waiting rows of a range, in the order of their positions.
   *
   * @param until the position up to which the page has all waiting rows that were visible
   */
  record Page<R extends Found>(List<R> rows, long until) {}

  /**
   * An open transaction that writes to an outbox.
   *
   * @param name identifies the transaction. It changes when the transaction is prepared
   * @param transactionId 0 if the transaction has no ID yet
   */
  record Writer(String name, long transactionId, boolean isPrepared) {}

  /**
   * The last position of an outbox, and all transactions that can still commit a row up to it.
   *
   * @param isSequenceCached whether sessions have reserved positions, so that any later transaction
   *     can commit such a row too
   */
  record Writers(long lastPosition, List<Writer> open, boolean isSequenceCached) {}

  /**
   * Says which transactions had ended at one moment. IDs are compared in 32 bits, as the slot
   * delivers them.
   *
   * @param next the ID from which no transaction had ended
   * @param running the lower IDs whose transactions had not ended
   */
  record Snapshot(int next, Set<Integer> running) {

    public boolean hasEnded(long transactionId) {
      return (int) transactionId - next < 0 && !running.contains((int) transactionId);
    }
  }

  enum RowState {
    /** The row is waiting, and the table supplies it. */
    IN_TABLE,
    /** The row is waiting, and the slot supplies it. */
    IN_SLOT,
    /** The row's event is held, and the slot supplies it, so its repeats keep it in order. */
    HELD_FROM_SLOT,
    /** Somebody else has deleted or marked the row, so its event exists only in the slot. */
    REMOVED,
    /** The row is published or acknowledged, or the table has supplied its held event. */
    DONE,
    GONE;

    public boolean isWaiting() {
      return this == IN_TABLE || this == IN_SLOT;
    }
  }

  /**
   * Makes this connection the only reader of the slot's outboxes, or throws a transient error if
   * they have one. While they have a reader, {@code outboxctl install} records no baselines.
   */
  void becomeReader() throws SQLException;

  /**
   * Makes this connection the only reader of the slot's outboxes, and returns their baselines. A
   * baseline that no longer applies is replaced. The result is empty if the relay may not read rows
   * from the tables.
   *
   * @param trustsSlot false makes all baselines infinite
   */
  List<Baseline> baselines(boolean trustsSlot) throws SQLException;

  /** Whether the tables have all events that wait for the slot, in the order of their commits. */
  boolean mayBypassSlot() throws SQLException;

  /**
   * Makes the baselines infinite although the slot stays valid, or sets the infinite ones to the
   * highest positions.
   */
  void bypassSlot(boolean isOn) throws SQLException;

  /** Whether so many rows wait that the table supplies them faster than the slot. */
  boolean hasBacklog() throws SQLException;

  /** Whether it is proven that the slot has no event that exists only in the WAL. */
  boolean mayAdvanceSlot() throws SQLException;

  /** Returns a position up to which no row waits, although many can be pending as held events. */
  long heldUntil(OutboxName outbox) throws SQLException;

  Writers writers(OutboxName outbox) throws SQLException;

  Snapshot snapshot() throws SQLException;

  /**
   * Returns the waiting rows after a position, up to {@code until} or a limit.
   *
   * @param skipped positions to leave out
   */
  Page<Row> page(OutboxName outbox, long after, long until, long[] skipped) throws SQLException;

  /** Returns the state of each row, in the order of the keys. */
  List<RowState> states(OutboxName outbox, List<RowKey> keys) throws SQLException;

  /** Makes the rows that have been read durable on this server, and returns an LSN after them. */
  long flush(OutboxName outbox) throws SQLException;

  /**
   * Like {@link #page}, but returns the events of the rows that the table supplies, as many as fit
   * into the heap together. Each record gets the given offset.
   */
  Page<Stored> read(OutboxName outbox, long after, long until, long[] skipped, Position offset)
      throws SQLException;

  /**
   * Drops the slot if it is invalidated or undecodable, and creates it if it is missing and its
   * publication works. The creation waits for all open transactions of the server, but does not
   * block this store's other methods.
   *
   * @return whether the slot was created
   */
  boolean repairSlot() throws SQLException;
}
