package org.outboxconnect.monitor.internal.page.view;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.forecast.Forecast;
import org.outboxconnect.diagnosis.internal.forecast.Headroom;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.status.SlotStatus;

/**
 * The chart of a slot's retained WAL, in an SVG box of 320 by 80. The chart shows past
 * measurements. If the retained WAL is forecast to reach a size limit, the chart also shows a line
 * from the last measurement to that limit. Only the measurements are drawn to scale on the time
 * axis. The forecast line has a fixed width.
 *
 * @param points the measurements of the retained WAL, oldest first; there are at least two
 * @param limit the size limit in bytes; null unless the retained WAL is forecast to reach it
 */
record Trend(List<Point> points, @Nullable Double limit) {

  private static final int MAX_POINTS = 96;

  /**
   * The smallest number of bytes that the full height of the chart can represent. It is the size of
   * one WAL segment, so that a few bytes do not fill the chart.
   */
  private static final double MIN_SCALE = 16L << 20;

  record Point(Duration age, double bytes) {}

  /** Builds the chart of a slot, or returns null if there is too little history. */
  static @Nullable Trend of(SlotStatus slot) {
    List<SlotPoint> known = slot.trend().stream().filter(one -> one.retained() != null).toList();
    int last = known.size() - 1;
    if (last < 1) {
      return null;
    }
    List<Point> points =
        IntStream.rangeClosed(0, last)
            // Keep every nth point, so that at most MAX_POINTS remain. The newest is always kept.
            .filter(i -> (last - i) % (last / MAX_POINTS + 1) == 0)
            .mapToObj(i -> point(known.get(i), known.get(last)))
            .toList();
    return new Trend(points, limit(slot, points.getLast().bytes()));
  }

  private static Point point(SlotPoint point, SlotPoint last) {
    return new Point(
        Duration.between(point.at(), last.at()), requireNonNull(point.retained()).doubleValue());
  }

  private static @Nullable Double limit(SlotStatus slot, double retained) {
    Forecast forecast = slot.assessment().forecast();
    Headroom headroom = slot.assessment().headroom();
    Headroom.Room room = headroom == null ? null : headroom.room();
    if (forecast == null || room == null || forecast.limit() != room.limit()) {
      return null;
    }
    Double seconds = forecast.timeToExhaustionSeconds();
    return seconds == null || seconds.isInfinite() || seconds <= 0 ? null : retained + room.bytes();
  }

  Point first() {
    return points.get(0);
  }

  Point last() {
    return points.getLast();
  }

  /**
   * Converts the given points to SVG coordinates, as pairs of x and y that are separated by spaces.
   */
  String coordinates(List<Point> some) {
    double width = limit == null ? 310 : 200;
    double span = Math.max(1, first().age().toMillis());
    double peak = points.stream().mapToDouble(Point::bytes).max().orElse(0);
    double scale = Math.max(MIN_SCALE, Math.max(peak * 1.25, limit == null ? 0 : limit));
    return some.stream()
        .map(p -> xy(5 + width * (1 - p.age().toMillis() / span), 75 - 70 * p.bytes() / scale))
        .collect(Collectors.joining(" "));
  }

  private static String xy(double x, double y) {
    return Math.round(x * 10) / 10.0 + "," + Math.round(y * 10) / 10.0;
  }
}
