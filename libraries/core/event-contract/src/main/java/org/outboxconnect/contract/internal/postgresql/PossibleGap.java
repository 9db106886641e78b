package org.outboxconnect.contract.internal.postgresql;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A period whose events the slot of a one-table setup may have lost. Both ends are commit times, by
 * the database's clock.
 *
 * @param from the commit time of the last event that is known to be delivered; null if unknown
 */
public record PossibleGap(@Nullable Instant from, Instant until) {

  private static final String FROM = "outbox_gap_from";
  private static final String UNTIL = "outbox_gap_until";

  /** Creates a gap from microseconds since the epoch. A start of 0 is unknown. */
  public static PossibleGap ofMicros(long from, long until) {
    return new PossibleGap(from == 0 ? null : instant(from), instant(until));
  }

  /** Returns the gap that the connector keeps in a source offset. */
  public static Optional<PossibleGap> inOffset(Map<String, ?> offset) {
    long from = offset.get(FROM) instanceof Number micros ? micros.longValue() : 0;
    return offset.get(UNTIL) instanceof Number until
        ? Optional.of(ofMicros(from, until.longValue()))
        : Optional.empty();
  }

  /** Returns the entries that store this gap in a source offset. */
  public Map<String, Long> toOffset() {
    return Map.of(FROM, from == null ? 0 : micros(from), UNTIL, micros(until));
  }

  /**
   * Returns the period that covers both gaps. An unknown start is replaced by the other gap's,
   * because the repair and the connector usually report the same loss.
   */
  public PossibleGap and(PossibleGap other) {
    boolean isFirst = from != null && (other.from == null || from.isBefore(other.from));
    return new PossibleGap(
        isFirst ? from : other.from, until.isAfter(other.until) ? until : other.until);
  }

  /** Describes the period, as in "events that were committed between … and …". */
  public String period() {
    return from == null ? "before " + until : "between %s and %s".formatted(from, until);
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }
}
