package org.outboxconnect.bench.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;

/** The names and targets of the results. */
final class RecoveryLines {

  static final Figure LONGEST_STATUS = Figure.of(Side.OURS, "longest_status_seconds", "s");
  static final Figure FAILED_STATUS =
      Figure.of(Side.OURS, "failed_status_calls", "calls").asFailures();
  static final Figure UNDELIVERED =
      Figure.of(Side.OURS, "undelivered_events", "events").asFailures();

  private RecoveryLines() {}

  /** The lines that these values suffice for. */
  static List<Line> of(Map<String, Double> values) {
    List<Line> lines = new ArrayList<>();
    lines.add(drainRatio(Kind.LARGE_TABLE, Kind.TABLE).withBar(0.6));
    lines.add(drainRatio(Kind.LARGE_HELD, Kind.HELD));
    for (Kind kind : Kind.values()) {
      lines.addAll(List.of(drain(kind), firstEvent(kind), status(kind)));
    }
    lines.addAll(List.of(LONGEST_STATUS, FAILED_STATUS, UNDELIVERED));
    return lines.stream().filter(line -> isMeasured(line, values)).toList();
  }

  private static boolean isMeasured(Line line, Map<String, Double> values) {
    return line instanceof Ratio ratio
        ? isMeasured(ratio.dividend(), values) && isMeasured(ratio.divisor(), values)
        : values.containsKey(line.name());
  }

  private static Ratio drainRatio(Kind dividend, Kind divisor) {
    return Ratio.of(
        dividend.label() + "_vs_" + divisor.label(),
        drain(dividend),
        drain(divisor),
        Better.HIGHER);
  }

  static Figure drain(Kind kind) {
    return Figure.of(Side.OURS, kind.label() + "_drain", "events_per_s");
  }

  static Figure firstEvent(Kind kind) {
    return Figure.of(Side.OURS, kind.label() + "_first_event_seconds", "s");
  }

  static Figure status(Kind kind) {
    return Figure.of(Side.OURS, kind.label() + "_status_seconds", "s");
  }
}
