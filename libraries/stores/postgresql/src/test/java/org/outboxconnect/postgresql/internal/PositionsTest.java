package org.outboxconnect.postgresql.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Compares {@link Positions} with a set of the closed positions, after seeded random steps. */
class PositionsTest {
  private static final int LAST = 40;

  @Test
  void should_keep_exactly_the_open_positions_in_the_fewest_ranges() {
    for (long seed = 1; seed <= 300; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      Positions positions = new Positions();
      Set<Long> closed = new HashSet<>();
      for (int step = 0; step < 30; step++) {
        Positions.Scan scan = positions.scan();
        long[] scanned = all().filter(each -> !closed.contains(each)).toArray();
        // The CDC relay reopens positions, and polling advances the horizon, during a query.
        long after = random.nextLong(LAST);
        long last = Math.min(LAST, after + random.nextLong(1, 6));
        positions.reopen(after, last);
        closed.removeIf(each -> each > after && each <= last);
        positions.noteWriters(random.nextLong(LAST), Set.of());
        long until = random.nextBoolean() ? Long.MAX_VALUE : random.nextLong(LAST);
        long[] seen =
            LongStream.of(scanned)
                .filter(each -> each <= until && random.nextInt(3) == 0)
                .flatMap(each -> LongStream.of(each, each).limit(random.nextInt(1, 3)))
                .toArray();

        positions.finish(scan, seen, until);

        LongStream.of(seen).forEach(closed::add);
        LongStream.of(scanned)
            .filter(each -> each <= Math.min(scan.horizon(), until))
            .forEach(closed::add);
        assertSame(closed, positions, "seed " + seed + ", step " + step);
      }
    }
  }

  private static void assertSame(Set<Long> closed, Positions positions, String step) {
    long[] open = all().filter(each -> !closed.contains(each)).toArray();
    Positions.Scan scan = positions.scan();
    LongStream.Builder scanned = LongStream.builder();
    for (int i = 0; i < scan.after().length; i++) {
      assertThat(scan.after()[i] < scan.until()[i]).as(step).isTrue();
      assertThat(i == 0 || scan.until()[i - 1] < scan.after()[i]).as(step).isTrue();
      LongStream.rangeClosed(Math.max(1, scan.after()[i] + 1), Math.min(LAST, scan.until()[i]))
          .forEach(scanned);
    }
    assertThat(scanned.build().toArray()).as(step).isEqualTo(open);
    assertThat(all().filter(positions::isOpen).toArray()).as(step).isEqualTo(open);
    assertThat(positions.closedUntil()).as(step).isEqualTo(scan.after()[0]);
    assertThat(positions.isOpen(Long.MAX_VALUE)).as(step).isTrue();
  }

  private static LongStream all() {
    return LongStream.rangeClosed(1, LAST);
  }

  @Test
  void should_follow_the_writers_without_passing_an_open_one() {
    for (long seed = 1; seed <= 300; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      Positions positions = new Positions();
      NavigableMap<Long, String> writers = new TreeMap<>();
      for (long drawn = 1; drawn <= 50; drawn++) {
        writers.put(drawn, "writer " + drawn);
        writers.keySet().removeIf(any -> random.nextInt(3) == 0);
        writers.replaceAll((any, name) -> random.nextInt(20) == 0 ? Positions.PREPARED : name);
        long before = positions.horizon();

        positions.noteWriters(drawn, Set.copyOf(writers.values()));

        assertThat(positions.horizon())
            .as("seed " + seed)
            .isBetween(
                writers.isEmpty() ? drawn : before,
                writers.isEmpty() ? drawn : writers.firstKey() - 1);
      }
      // Short writers that always overlap a listing must not hold the horizon back.
      positions.noteWriters(51, Set.of("writer 51"));
      positions.noteWriters(52, Set.of("writer 52"));
      assertThat(positions.horizon()).as("seed " + seed).isEqualTo(51);
    }
  }

  @Test
  void should_merge_the_oldest_gaps_without_closing_any() {
    Positions positions = new Positions();
    long[] seen = LongStream.rangeClosed(1, 1_500).map(each -> 2 * each).toArray();
    positions.finish(positions.scan(), seen, Long.MAX_VALUE);

    positions.limitGaps();

    assertThat(positions.scan().after()).hasSize(1_000);
    assertThat(LongStream.rangeClosed(1, 3_001).filter(each -> !positions.isOpen(each)).toArray())
        .isEqualTo(Arrays.copyOfRange(seen, 501, seen.length));
  }
}
