package org.outboxconnect.connect.internal.cdc.slot;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;

/**
 * Checks that the slot of a one-table setup continues where delivery has ended, and keeps a
 * possible gap in the offsets if it does not. An instance lasts for one connection to the slot.
 *
 * <p>The connector confirms only offsets that Connect has stored, and an offset's LSN precedes the
 * commit of its transaction. An untouched slot therefore starts at or before the last delivered
 * offset, and streams that offset's transaction again. A slot that starts later has been advanced
 * or recreated. A slot that lacks the transaction belongs to another WAL history, as after a
 * restore.
 */
public final class Continuity {

  private enum State {
    /** The slot starts beyond the last delivered offset. The first change ends that gap. */
    SLOT_IS_AHEAD,
    /** The stream has not shown the last delivered transaction yet. */
    AWAITING_TRANSACTION,
    DECIDED
  }

  private final Position delivered;
  private State state;
  private @Nullable PossibleGap gap;
  private Map<String, Long> entries = Map.of();

  /**
   * @param delivered the last offset that Kafka has acknowledged, or {@link Position#NONE}
   * @param startLsn where the slot starts
   */
  public Continuity(Position delivered, long startLsn) {
    this.delivered = delivered;
    if (delivered.commitLsn() > 0 && delivered.commitLsn() < startLsn) {
      state = State.SLOT_IS_AHEAD;
    } else if (delivered.isFromDebezium()) {
      // Debezium's own connector can confirm past the transaction of its offset.
      state = State.DECIDED;
    } else {
      state = State.AWAITING_TRANSACTION;
    }
    PossibleGap.inOffset(delivered).ifPresent(this::add);
  }

  /**
   * Takes the position of the stream's next change, and returns the gap that it reveals.
   *
   * @param isOwnHeartbeat whether this connection has written the change, so that the stream has
   *     passed everything that the slot had at the start
   */
  public Optional<PossibleGap> observe(Position change, boolean isOwnHeartbeat) {
    if (state == State.DECIDED) {
      return Optional.empty();
    } else if (state == State.AWAITING_TRANSACTION && change.sharesTransactionWith(delivered)) {
      state = State.DECIDED;
      return Optional.empty();
    } else if (state == State.AWAITING_TRANSACTION
        && !isOwnHeartbeat
        && change.commitLsn() <= delivered.commitLsn()) {
      return Optional.empty();
    }
    state = State.DECIDED;
    PossibleGap found = PossibleGap.ofMicros(delivered.commitMicros(), change.commitMicros());
    add(found);
    return Optional.of(found);
  }

  /** Forgets the gap if an operator has acknowledged it. */
  public void apply(GapNotes notes) {
    if (gap != null && notes.acknowledges(gap)) {
      gap = null;
      entries = Map.of();
    }
  }

  /** Adds the gap, if there is one, to the offset of a record that is about to be sent. */
  public void keepIn(Position offset) {
    if (gap != null) {
      offset.keepGap(entries);
    }
  }

  private void add(PossibleGap found) {
    gap = gap == null ? found : gap.and(found);
    entries = gap.toOffset();
  }
}
