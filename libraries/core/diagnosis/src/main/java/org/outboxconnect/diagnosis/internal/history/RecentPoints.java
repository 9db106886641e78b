package org.outboxconnect.diagnosis.internal.history;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds one {@link SlotPoint} for each poll of the last half hour, oldest first. A point contains a
 * slot's distances in the WAL, such as the bytes that the slot retains and the bytes by which its
 * consumer lags. Not thread-safe.
 */
final class RecentPoints {

  /**
   * How long points are kept. To detect a trend, the last 15 minutes are compared with the 15
   * minutes before them, so 30 minutes are needed.
   */
  private static final Duration WINDOW = Duration.ofMinutes(30);

  /** The maximum number of points. It bounds memory use at any poll interval. */
  private static final int MOST = 256;

  private final Deque<SlotPoint> points = new ArrayDeque<>();

  /** Adds a point, which must be later than all others, and drops those that are too old. */
  void add(SlotPoint point) {
    points.addLast(point);
    Instant from = point.at().minus(WINDOW);
    // The oldest point kept is the last one at or before the window's start.
    while ((points.size() > 1 && !second().at().isAfter(from)) || points.size() > MOST) {
      points.removeFirst();
    }
  }

  private SlotPoint second() {
    return points.stream().skip(1).findFirst().orElseThrow();
  }

  List<SlotPoint> all() {
    return List.copyOf(points);
  }

  /** Returns the newest point. At least one point must have been added. */
  SlotPoint newest() {
    return points.getLast();
  }

  /**
   * Tells whether a distance is growing. This method compares the most recent period of length
   * {@code time} with the equally long period before it. The distance is growing if its lowest
   * value in the recent period exceeds its highest value in the earlier period. Whole periods are
   * compared because the distances of a healthy slot rise and fall in a sawtooth, so two points
   * alone show no trend.
   */
  boolean grow(Function<SlotPoint, @Nullable Long> measure, Duration time) {
    Instant middle = newest().at().minus(time);
    LongSummaryStatistics older = new LongSummaryStatistics();
    LongSummaryStatistics newer = new LongSummaryStatistics();
    for (SlotPoint point : ofLast(time.multipliedBy(2))) {
      Long value = measure.apply(point);
      if (value != null) {
        (point.at().isAfter(middle) ? newer : older).accept(value);
      }
    }
    return older.getCount() > 0 && newer.getCount() > 0 && newer.getMin() > older.getMax();
  }

  /**
   * Returns how long logical decoding has been spilling changes to temporary files, or streaming
   * them, without completing a transaction.
   *
   * <p>This method considers only the points since the number of decoded transactions last changed.
   * Among them, it finds the first point at which {@link SlotPoint#spilled} has grown. That value
   * counts both spilled and streamed bytes. The result is the time from that point to the newest
   * point, or zero if the value has not grown. The time before that point does not count, because
   * the server may have been idle then.
   */
  Duration spilling() {
    SlotPoint before = null;
    Instant since = null;
    for (SlotPoint point : points) {
      if (before == null || !Objects.equals(before.transactions(), point.transactions())) {
        since = null;
      } else if (since == null && isMore(point.spilled(), before.spilled())) {
        since = point.at();
      }
      before = point;
    }
    return since == null ? Duration.ZERO : Duration.between(since, newest().at());
  }

  private static boolean isMore(@Nullable Long now, @Nullable Long before) {
    return now != null && before != null && now > before;
  }

  /** By how much a distance has changed during the last {@code window}; empty if unknown. */
  Optional<Long> change(Function<SlotPoint, @Nullable Long> measure, Duration window) {
    Long before = measure.apply(ofLast(window).get(0));
    Long now = measure.apply(newest());
    return before == null || now == null ? Optional.empty() : Optional.of(now - before);
  }

  /**
   * The points of the last {@code window}, starting with the last point at or before the window's
   * start.
   */
  private List<SlotPoint> ofLast(Duration window) {
    Instant from = newest().at().minus(window);
    Instant begin =
        points.stream()
            .map(SlotPoint::at)
            .filter(at -> !at.isAfter(from))
            .reduce((earlier, later) -> later)
            .orElse(from);
    return points.stream().filter(point -> !point.at().isBefore(begin)).toList();
  }
}
