package org.outboxconnect.connect.internal.cdc.slot;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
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
 * <p>The connector confirms only offsets that Connect has stored, so an untouched slot starts at or
 * before the last delivered offset. A slot that starts later has been advanced or recreated.
 *
 * <p>Each offset also names the transaction of the last delivered event, with an LSN that precedes
 * its commit. A slot that starts at or before that LSN streams the transaction again. If it does
 * not, or if the WAL ends before the offset, the slot belongs to another WAL history, as after a
 * restore.
 */
public final class Continuity {

  private enum State {
    /** The slot does not continue at the offset. The first change or heartbeat ends that gap. */
    BROKEN,
    /** The stream has not shown the transaction of the last delivered event yet. */
    AWAITING_TRANSACTION,
    DECIDED
  }

  private final long deliveredMicros;

  /** When the repair made the slot usable, if it has replaced it since the last delivery. */
  private final @Nullable Instant repairedAt;

  private Position lastEvent;
  private State state;
  private @Nullable PossibleGap gap;
  private Map<String, Long> entries = Map.of();

  /**
   * @param delivered the last offset that Kafka has acknowledged, or {@link Position#NONE}
   * @param startLsn where the slot starts
   * @param endLsn where the server's WAL ends
   */
  public Continuity(Position delivered, long startLsn, long endLsn, GapNotes notes) {
    deliveredMicros = delivered.commitMicros();
    repairedAt = notes.newSlotLsn() == startLsn ? notes.replacedSlotAt() : null;
    lastEvent = lastEventOf(delivered);
    long deliveredLsn = delivered.commitLsn();
    if (deliveredLsn > 0 && (deliveredLsn < startLsn || deliveredLsn > endLsn)) {
      state = State.BROKEN;
    } else if (lastEvent.transactionId() != 0 && startLsn <= lastEvent.commitLsn()) {
      state = State.AWAITING_TRANSACTION;
    } else {
      state = State.DECIDED;
    }
    PossibleGap.inOffset(delivered).ifPresent(this::add);
  }

  private static Position lastEventOf(Position offset) {
    if (offset.isIdle()) {
      return offset.lastEvent();
    }
    // Debezium's own connector can confirm past the transaction of its offset, and the stream
    // omits messages.
    return offset.isFromDebezium() || offset.isMessage() ? Position.NONE : offset;
  }

  /**
   * Takes the position of any change. A full installation can have left the offset, which then
   * names a transaction of its heartbeat table.
   */
  public void recognize(Position change) {
    if (state == State.AWAITING_TRANSACTION && change.sharesTransactionWith(lastEvent)) {
      state = State.DECIDED;
    }
  }

  /** Takes the position of the stream's next event, and returns the gap that it reveals. */
  public Optional<PossibleGap> observe(Position event) {
    recognize(event);
    if (state == State.AWAITING_TRANSACTION && event.commitLsn() <= lastEvent.commitLsn()) {
      return Optional.empty();
    }
    Optional<PossibleGap> found = decide(event.commitMicros());
    lastEvent = event;
    return found;
  }

  /**
   * Returns the gap that remains once the stream has passed everything that the slot had at the
   * start.
   *
   * @param micros a time after that start, by the database's clock
   */
  public Optional<PossibleGap> decide(long micros) {
    if (state == State.DECIDED) {
      return Optional.empty();
    }
    state = State.DECIDED;
    lastEvent = Position.NONE;
    PossibleGap found = endedByRepair(PossibleGap.ofMicros(deliveredMicros, micros));
    add(found);
    return Optional.of(found);
  }

  /** Ends the gap where the repair has ended its own, so that one acknowledgement covers both. */
  private PossibleGap endedByRepair(PossibleGap found) {
    Instant from = found.from();
    boolean isWithin =
        repairedAt != null
            && repairedAt.isBefore(found.until())
            && (from == null || repairedAt.isAfter(from));
    return isWithin ? new PossibleGap(from, requireNonNull(repairedAt)) : found;
  }

  /** The last event of this WAL history that the stream has passed, or {@link Position#NONE}. */
  public Position lastEvent() {
    return lastEvent;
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
