package org.outboxconnect.diagnosis.internal.history;

import java.time.Instant;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.sample.Lsn;

/**
 * A ring buffer of the time and the server's WAL position at recent polls. At a poll interval of 15
 * seconds, the buffer covers four hours. It takes about 15 kB of memory.
 */
final class RecentPositions {

  private static final int LOOKS = 960;

  private final long[] millis = new long[LOOKS];
  private final long[] positions = new long[LOOKS];
  private int next;
  private int size;

  void add(Instant at, Lsn position) {
    millis[next] = at.toEpochMilli();
    positions[next] = position.bytes();
    next = (next + 1) % LOOKS;
    size = Math.min(size + 1, LOOKS);
  }

  /** The time of the latest poll at which the server was at or before this position. */
  Optional<Instant> newestAtOrBefore(Lsn position) {
    for (int back = 1; back <= size; back++) {
      int index = Math.floorMod(next - back, LOOKS);
      if (positions[index] <= position.bytes()) {
        return Optional.of(Instant.ofEpochMilli(millis[index]));
      }
    }
    return Optional.empty();
  }
}
