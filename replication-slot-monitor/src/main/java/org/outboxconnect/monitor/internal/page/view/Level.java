package org.outboxconnect.monitor.internal.page.view;

import java.util.Comparator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Words;

/**
 * The urgency that the status page shows for an item, which is either a severity or "unknown". The
 * constants are ordered from least to most urgent. Each level has its own colour, icon and word.
 */
enum Level {
  OK("OK", "1f7a43", Level.CIRCLE, "M7.5 12.5l3 3 6-6.5"),
  INFO("Info", "2468b2", Level.CIRCLE, "M12 7.5v.1M12 11v5.5"),
  UNKNOWN("Unknown", "6b46b0", Level.SQUARE, "M9 9.5a3 3 0 1 1 4.5 2.6q-1.5.8-1.5 1.9M12 17.4v.1"),
  WARNING("Warning", "a86400", "M12 2l10.5 19h-21z", "M12 9.5v5M12 17.7v.1"),
  CRITICAL("Critical", "b3261e", "M8 2h8l6 6v8l-6 6H8l-6-6V8z", "M8.5 8.5l7 7M15.5 8.5l-7 7");

  private static final String CIRCLE = "M2 12a10 10 0 1 0 20 0a10 10 0 1 0-20 0";
  private static final String SQUARE = "M3 3h18v18H3z";

  final String word;
  private final String colour;

  /**
   * The SVG path of the icon's outline, in a box of 24 by 24. {@link #sign} is the path of the
   * symbol inside that outline.
   */
  final String shape;

  final String sign;

  Level(String word, String colour, String shape, String sign) {
    this.word = word;
    this.colour = colour;
    this.shape = shape;
    this.sign = sign;
  }

  static Level of(@Nullable Finding finding) {
    return finding == null ? OK : of(finding.diagnosis());
  }

  static Level of(Diagnosis diagnosis) {
    Level level = valueOf(diagnosis.severity().name());
    return diagnosis.kind().isUnknown() && level != CRITICAL ? UNKNOWN : level;
  }

  /** The level of a connector's state; {@code connector} is null if that state is unknown. */
  static Level ofConnector(@Nullable ConnectSample connector) {
    if (connector == null) {
      return UNKNOWN;
    } else if (connector.reader().isPresent()) {
      return connector.hasFailed() ? WARNING : OK;
    } else if (connector.hasFailed()) {
      return CRITICAL;
    } else if (!connector.isSaidToRun()) {
      return INFO;
    }
    return connector.tasks().stream().anyMatch(ConnectSample.Task::isOrphaned) ? UNKNOWN : OK;
  }

  static <T> Comparator<T> urgentFirst(Function<T, Level> level) {
    return Comparator.comparing(level, Comparator.reverseOrder());
  }

  Level atLeast(Level other) {
    return compareTo(other) < 0 ? other : this;
  }

  String css() {
    return Words.label(this);
  }

  String tabIcon() {
    return "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='1 1 22 22'%3E"
        + ("%3Cpath d='" + shape + "' fill='%23" + colour + "'/%3E%3Cpath d='" + sign + "'")
        + " fill='none' stroke='white' stroke-width='2.5' stroke-linecap='round'/%3E%3C/svg%3E";
  }
}
