package org.outboxconnect.monitor.connect;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.Lsn;
import org.outboxconnect.monitor.sample.ServerIdentity;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.sample.SlotSample;

/**
 * Decides when to request the offsets of one running connector. Connect logs several whole
 * configurations for each such request.
 *
 * <p>An offset that fits its slot keeps fitting while the same connection reads that slot: the slot
 * cannot be recreated or advanced, and the offsets cannot be changed, before that connection ends.
 * Not thread-safe.
 */
final class OffsetSchedule {

  static final Duration INTERVAL = Duration.ofMinutes(20);

  private @Nullable Match match;

  /** Identifies the connection that reads a slot. */
  private record Reader(ServerIdentity server, String slot, int pid) {

    static Optional<Reader> of(ServerSample sample, String slot) {
      Optional<Integer> pid = sample.slot(slot).map(found -> found.use().pid());
      return sample
          .around()
          .identity()
          .value()
          .flatMap(server -> pid.map(process -> new Reader(server, slot, process)));
    }
  }

  /** The last offset that was read, which did fit the slot. */
  private record Match(Reader reader, Instant at) {}

  /** Whether the offsets must be requested after this sample of the server. */
  boolean isDue(ServerSample sample, String slot) {
    Match last = match;
    if (last == null || !Reader.of(sample, slot).equals(Optional.of(last.reader()))) {
      return true;
    }
    Duration age = Duration.between(last.at(), sample.takenAt());
    return age.isNegative() || age.compareTo(INTERVAL) >= 0;
  }

  /**
   * Records the offset that was requested after a sample.
   *
   * @param offset null if the request has failed, or the connector has no offset
   */
  void record(ServerSample sample, String slot, @Nullable Lsn offset) {
    boolean fits =
        offset != null
            && sample.slot(slot).filter(found -> fits(offset, found, sample)).isPresent();
    match =
        fits
            ? Reader.of(sample, slot)
                .map(reader -> new Match(reader, sample.takenAt()))
                .orElse(null)
            : null;
  }

  /** Whether an offset lies between a slot's confirmed LSN and the end of WAL. */
  static boolean fits(Lsn offset, SlotSample slot, ServerSample sample) {
    Lsn confirmed = slot.holds().confirmed();
    return confirmed != null
        && confirmed.compareTo(offset) <= 0
        && offset.compareTo(sample.position().head()) <= 0;
  }
}
