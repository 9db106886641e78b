package org.outboxconnect.monitor.internal.command;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.forecast.Forecast;
import org.outboxconnect.diagnosis.internal.forecast.Headroom;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.status.ServerOutbox;
import org.outboxconnect.diagnosis.internal.status.SlotStatus;

/**
 * Formats the measurements of one slot or outbox as the performance data of a Nagios plugin: {@code
 * 'label'=value[UOM];warn;crit;min;max}. UOM is the unit of measurement. A measurement whose value
 * is unknown is left out.
 */
final class Perfdata {

  private final String name;
  private final List<String> figures = new ArrayList<>();

  private Perfdata(String server, String name) {
    this.name = server + "/" + name;
  }

  static List<String> of(SlotStatus slot, Thresholds thresholds) {
    Perfdata data = new Perfdata(slot.server(), slot.assessment().slot());
    data.addBytes(slot, thresholds);
    Duration lag = slot.assessment().lag();
    if (lag != null) {
      data.add("lag", seconds(lag), "s", "", "");
    }
    Forecast forecast = slot.assessment().forecast();
    if (forecast != null) {
      data.add("outage_budget", forecast.outageBudgetSeconds(), "s", "", "");
      data.add(
          "time_to_exhaustion",
          forecast.timeToExhaustionSeconds(),
          "s",
          below(thresholds.exhaustionWarning()),
          below(thresholds.exhaustionCritical()));
    }
    return data.figures;
  }

  static List<String> of(ServerOutbox outbox, Thresholds thresholds) {
    Perfdata data = new Perfdata(outbox.server(), outbox.name());
    Duration oldest = outbox.outbox().oldestUnpublished();
    data.add(
        "oldest_unpublished",
        oldest == null ? null : (Double) seconds(oldest),
        "s",
        Long.toString(thresholds.waitingWarning().toSeconds()),
        Long.toString(thresholds.waitingCritical().toSeconds()));
    return data.figures;
  }

  private void addBytes(SlotStatus slot, Thresholds thresholds) {
    List<SlotPoint> trend = slot.trend();
    Headroom headroom = slot.assessment().headroom();
    boolean limited = headroom != null && headroom.room() != null;
    if (!trend.isEmpty()) {
      SlotPoint newest = trend.getLast();
      String warning = limited ? "" : String.valueOf(thresholds.retainedWarningBytes());
      add("retained", newest.retained(), "B", warning, "");
      add("behind", newest.behind(), "B", "", "");
      add("growth", growth(trend.get(0), newest), "", "", "");
    }
    if (headroom != null && headroom.room() != null) {
      add("headroom", headroom.room().bytes(), "B", "", "");
    }
  }

  /**
   * Returns the growth of the retained WAL in bytes per second. The value is printed without a
   * unit, because Nagios has no unit for bytes per second.
   */
  private static @Nullable Double growth(SlotPoint first, SlotPoint last) {
    Long from = first.retained();
    Long to = last.retained();
    double time = seconds(Duration.between(first.at(), last.at()));
    return from == null || to == null || time <= 0 ? null : (to - from) / time;
  }

  private void add(
      String figure, @Nullable Number value, String unit, String warning, String critical) {
    if (value != null && !Double.isInfinite(value.doubleValue())) {
      String minimum = figure.equals("growth") ? "" : "0";
      figures.add(
          "'%s %s'=%s%s;%s;%s;%s;"
              .formatted(
                  name.replace("'", "''").replaceAll("[=|\\p{Cntrl}]", "_"),
                  figure,
                  decimal(value.doubleValue()),
                  unit,
                  warning,
                  critical,
                  minimum));
    }
  }

  /** A Nagios range that alerts when the value is below the limit. */
  private static String below(Duration limit) {
    return limit.toSeconds() + ":";
  }

  private static double seconds(Duration time) {
    return time.toMillis() / 1e3;
  }

  private static String decimal(double value) {
    String text = String.format(Locale.ROOT, "%.3f", value);
    return text.endsWith(".000") ? text.substring(0, text.length() - 4) : text;
  }
}
