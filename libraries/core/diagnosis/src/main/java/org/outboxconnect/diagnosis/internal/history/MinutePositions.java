package org.outboxconnect.diagnosis.internal.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import org.outboxconnect.diagnosis.internal.sample.Lsn;

/**
 * Records the server's end of WAL at each full minute of the last 24 hours. The recorded positions
 * take 11 kB of memory. If the monitor was down for some minutes, the positions for those minutes
 * are interpolated linearly.
 */
final class MinutePositions {

  static final int MINUTES = 1_440;

  private static final int MARKS = MINUTES + 1;
  private static final long MINUTE_MILLIS = 60_000;

  private final long[] marks = new long[MARKS];
  private long newest;
  private int size;
  private OptionalLong lastMillis = OptionalLong.empty();
  private long lastBytes;

  /**
   * Records the end of WAL ({@code head}) that a poll found. A poll that is not later than the
   * previous poll is ignored.
   */
  void add(Instant at, Lsn head) {
    long now = at.toEpochMilli();
    if (lastMillis.isPresent() && now <= lastMillis.getAsLong()) {
      return;
    }
    lastMillis.ifPresent(then -> mark(then, now, head.bytes()));
    lastMillis = OptionalLong.of(now);
    lastBytes = head.bytes();
  }

  private void mark(long then, long now, long bytes) {
    if (now - then > Duration.ofDays(1).toMillis()) {
      // Discard all recorded minutes. The previous poll is more than a day old, and interpolating
      // over such a gap would not show the real load.
      size = 0;
      return;
    }
    double bytesPerMilli = (bytes - lastBytes) / (double) (now - then);
    for (long minute = then / MINUTE_MILLIS + 1; minute <= now / MINUTE_MILLIS; minute++) {
      long elapsed = minute * MINUTE_MILLIS - then;
      put(minute, lastBytes + Math.round(bytesPerMilli * elapsed));
    }
  }

  private void put(long minute, long bytes) {
    marks[Math.floorMod(minute, MARKS)] = bytes;
    newest = minute;
    size = Math.min(size + 1, MARKS);
  }

  /** Returns the bytes of WAL that were written in each recorded minute, oldest first. */
  long[] deltas() {
    long[] deltas = new long[Math.max(0, size - 1)];
    Arrays.setAll(deltas, index -> at(first() + index + 1) - at(first() + index));
    return deltas;
  }

  /** The latest full minute at which the end of WAL was at or before this position. */
  Optional<Instant> newestAtOrBefore(Lsn position) {
    for (long minute = newest; minute > newest - size; minute--) {
      if (at(minute) <= position.bytes()) {
        return Optional.of(Instant.ofEpochMilli(minute * MINUTE_MILLIS));
      }
    }
    return Optional.empty();
  }

  /** The oldest recorded minute; empty if there is none. */
  Optional<Instant> oldest() {
    return size == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(first() * MINUTE_MILLIS));
  }

  /** Returns the end of WAL at each recorded full minute, oldest first. */
  long[] positions() {
    long[] positions = new long[size];
    Arrays.setAll(positions, index -> at(first() + index));
    return positions;
  }

  /**
   * Restores the positions that were saved before a monitor restart. The next call of {@link #add}
   * fills in the minutes that have passed since then. It interpolates between the last saved
   * position and the position that it is given.
   */
  void restore(Instant oldestMinute, long[] positions) {
    long minute = oldestMinute.toEpochMilli() / MINUTE_MILLIS;
    for (long position : positions) {
      put(minute, position);
      lastMillis = OptionalLong.of(minute * MINUTE_MILLIS);
      lastBytes = position;
      minute++;
    }
  }

  private long first() {
    return newest - size + 1;
  }

  private long at(long minute) {
    return marks[Math.floorMod(minute, MARKS)];
  }
}
