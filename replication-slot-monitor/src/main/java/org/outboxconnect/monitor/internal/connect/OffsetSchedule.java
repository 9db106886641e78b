package org.outboxconnect.monitor.internal.connect;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.ServerIdentity;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/**
 * Decides when to request the offsets of one running connector. The monitor makes this request
 * rarely, because each request makes the Connect worker write several complete configurations to
 * its log.
 *
 * <p>The monitor checks that the connector's offset "fits" the slot. An offset fits if it lies
 * between the slot's confirmed LSN and the end of WAL. While the connector's connection reads the
 * slot, nobody else can recreate or advance the slot, or change the connector's offsets. So an
 * offset that fits keeps fitting until that connection ends, and frequent requests are unnecessary.
 * Not thread-safe.
 */
final class OffsetSchedule {

  static final Duration INTERVAL = Duration.ofMinutes(20);

  /**
   * The length of the period that begins when a new connection starts to read the slot. During this
   * period, the monitor requests the offsets at every poll, because the connection may belong to a
   * program other than the connector. In that case, the connector's offset can still fit at first.
   * The monitor can detect the other program only after that program has confirmed an LSN, and so
   * has advanced the slot past the offset.
   */
  private static final Duration PROBATION = Duration.ofMinutes(2);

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

  /**
   * A series of consecutive offset requests at which the offset fitted the slot and the same
   * connection read the slot. {@code since} is the time of the poll that made the first request,
   * and {@code at} is the time of the poll that made the last.
   */
  private record Match(Reader reader, Instant since, Instant at) {}

  /**
   * Whether the connector's offsets must be requested at this poll. {@code sample} is the data that
   * the poll has just read from the database server.
   */
  boolean isDue(ServerSample sample, String slot) {
    Match last = match;
    if (last == null || !Reader.of(sample, slot).equals(Optional.of(last.reader()))) {
      return true;
    }
    Duration age = Duration.between(last.at(), sample.takenAt());
    boolean isNew = Duration.between(last.since(), last.at()).compareTo(PROBATION) < 0;
    return isNew || age.isNegative() || age.compareTo(INTERVAL) >= 0;
  }

  /**
   * Records whether the connector's offset fits its slot in the sample. The offset was requested
   * after the sample was taken.
   *
   * @param offset null if the request has failed, or the connector has no offset
   */
  void record(ServerSample sample, String slot, @Nullable Lsn offset) {
    boolean fits =
        offset != null
            && sample.slot(slot).filter(found -> fits(offset, found, sample)).isPresent();
    Reader reader = fits ? Reader.of(sample, slot).orElse(null) : null;
    Match last = match;
    Instant now = sample.takenAt();
    if (reader == null) {
      match = null;
    } else {
      match =
          new Match(reader, last != null && last.reader().equals(reader) ? last.since() : now, now);
    }
  }

  /** Whether an offset lies between a slot's confirmed LSN and the end of WAL. */
  static boolean fits(Lsn offset, SlotSample slot, ServerSample sample) {
    Lsn confirmed = slot.holds().confirmed();
    return confirmed != null
        && confirmed.compareTo(offset) <= 0
        && offset.compareTo(sample.position().head()) <= 0;
  }
}
