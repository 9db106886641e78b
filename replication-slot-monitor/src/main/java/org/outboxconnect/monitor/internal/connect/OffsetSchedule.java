package org.outboxconnect.monitor.internal.connect;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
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
 *
 * <p>A new connection may belong to another program, and the connector's offset still fits until
 * that program advances the slot past it. The monitor therefore asks once more when the slot has
 * passed the offset. If the offset has advanced too, the connection is the connector's. Not
 * thread-safe.
 */
final class OffsetSchedule {

  static final Duration INTERVAL = Duration.ofMinutes(20);

  /** How long to wait for a first offset, which a worker stores once a minute by default. */
  private static final Duration WITHOUT_OFFSET = Duration.ofMinutes(1);

  private @Nullable Answer last;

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
   * The result of a request that gave no cause for concern.
   *
   * @param reader null if the slot was inactive or missing
   * @param offset the offset, which fitted the slot; null if there was none
   * @param isOwnReader whether the offset has advanced while this reader was connected
   */
  private record Answer(
      @Nullable Reader reader, @Nullable Lsn offset, boolean isOwnReader, Instant at) {}

  /**
   * Whether the connector's offsets must be requested at this poll. {@code sample} is the data that
   * the poll has just read from the database server.
   */
  boolean isDue(ServerSample sample, String slot) {
    Answer known = last;
    if (known == null || !Objects.equals(known.reader(), Reader.of(sample, slot).orElse(null))) {
      return true;
    }
    Lsn offset = known.offset();
    Duration age = Duration.between(known.at(), sample.takenAt());
    return age.isNegative()
        || age.compareTo(offset == null ? WITHOUT_OFFSET : INTERVAL) >= 0
        || (offset != null && !known.isOwnReader() && !fits(offset, slot, sample));
  }

  /**
   * Records whether the connector's offset fits its slot in the sample. The offset was requested
   * after the sample was taken.
   *
   * @param offset null if the request has failed, or the connector has no offset
   */
  void record(ServerSample sample, String slot, @Nullable Lsn offset) {
    Reader reader = Reader.of(sample, slot).orElse(null);
    Answer before = last;
    if (offset == null) {
      last = new Answer(reader, null, false, sample.takenAt());
    } else if (reader == null || !fits(offset, slot, sample)) {
      last = null;
    } else {
      boolean isOwnReader =
          before != null
              && reader.equals(before.reader())
              && before.offset() != null
              && (before.isOwnReader() || offset.compareTo(before.offset()) > 0);
      last = new Answer(reader, offset, isOwnReader, sample.takenAt());
    }
  }

  private static boolean fits(Lsn offset, String slot, ServerSample sample) {
    return sample.slot(slot).filter(found -> fits(offset, found, sample)).isPresent();
  }

  /** Whether an offset lies between a slot's confirmed LSN and the end of WAL. */
  static boolean fits(Lsn offset, SlotSample slot, ServerSample sample) {
    Lsn confirmed = slot.holds().confirmed();
    return confirmed != null
        && confirmed.compareTo(offset) <= 0
        && offset.compareTo(sample.position().head()) <= 0;
  }
}
