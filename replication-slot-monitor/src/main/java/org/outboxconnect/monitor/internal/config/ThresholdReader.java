package org.outboxconnect.monitor.internal.config;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;

/**
 * Reads the configuration keys below {@code thresholds}. Each call of {@link Section#value} reads
 * one key, and also declares that key's syntax and its text for the reference documentation.
 */
final class ThresholdReader {

  private static final ValueSyntax<Duration> TIME = ValueSyntax.duration("1s", "365d");
  private static final ValueSyntax<Long> COUNT = ValueSyntax.number(Integer.MAX_VALUE);
  private static final String CRITICAL = "As above, but critical.";

  private ThresholdReader() {}

  static Thresholds read(Section s) {
    Duration waitingWarning =
        s.value(
            "waiting-warning",
            TIME,
            "1m",
            "Warn when an outbox's oldest unpublished event is this old. If unset, a lower `waiting-critical` or `confirm-flat` lowers it.");
    Duration waitingCritical = s.value("waiting-critical", TIME, "5m", CRITICAL);
    Duration confirmFlat =
        s.value(
            "confirm-flat",
            TIME,
            "3m",
            "How long a connected connector may confirm nothing. Keep it above twice the worker's `offset.flush.interval.ms`. With Debezium's own class, younger events raise no alert while the connector is connected.");
    if (!s.has("waiting-warning")) {
      waitingWarning = Collections.min(List.of(waitingWarning, waitingCritical, confirmFlat));
    }
    Thresholds t =
        new Thresholds(
            s.value(
                "silent-warning",
                TIME,
                "30s",
                "Warn when a connector sends no status update for this long."),
            s.value("silent-critical", TIME, "1m", CRITICAL),
            s.value(
                "inactive-warning",
                TIME,
                "5m",
                "Warn when a slot is inactive for this long while it retains more WAL."),
            s.value("inactive-critical", TIME, "30m", CRITICAL),
            waitingCritical,
            confirmFlat,
            s.value(
                "transaction-warning",
                TIME,
                "15m",
                "Warn when a transaction that pins WAL is this old."),
            s.value(
                "giant-info",
                TIME,
                "1m",
                "Report a large transaction that takes this long to decode."),
            s.value("giant-warning", TIME, "15m", "As above, but a warning."),
            s.value("trend-window", TIME, "15m", "How long a value must rise to count as growing."),
            s.value(
                "shortest-trend",
                TIME,
                "3m",
                "Near exhaustion, the window shrinks to half the time left, but not below this."),
            s.value(
                "gap-for",
                TIME,
                "1m",
                "How long a slot may be ahead of Connect's offset. Allow one offset flush."),
            s.value(
                "exhaustion-critical",
                TIME,
                "4h",
                "Critical when WAL space runs out within this time."),
            s.value("exhaustion-warning", TIME, "1d", "As above, but a warning."),
            s.value(
                "retained-warning-bytes",
                ValueSyntax.SIZE,
                "10GiB",
                "Warn when a slot retains this much WAL and no limit is known."),
            s.value(
                "horizon-warning",
                COUNT,
                "50000000",
                "Warn when `catalog_xmin` is this many transactions old."),
            s.value("horizon-critical", COUNT, "200000000", CRITICAL),
            s.value(
                    "checkpoint-stalled",
                    COUNT,
                    "3",
                    "Checkpoints count as stalled after this many `checkpoint_timeout`s.")
                .intValue(),
            s.value(
                "role-change-grace",
                TIME,
                "2m",
                "How long an expected slot may be missing after a failover or restore."),
            s.value(
                "unused-warning",
                TIME,
                "2m",
                "Warn when a slot is inactive for this long although its task is `RUNNING`."),
            waitingWarning);
    s.requireOrder("silent-warning", t.silentWarning(), "silent-critical", t.silentCritical());
    s.requireOrder(
        "inactive-warning", t.inactiveWarning(), "inactive-critical", t.inactiveCritical());
    s.requireOrder("waiting-warning", waitingWarning, "waiting-critical", waitingCritical);
    s.requireOrder("giant-info", t.giantInfo(), "giant-warning", t.giantWarning());
    s.requireOrder("shortest-trend", t.shortestTrend(), "trend-window", t.trendWindow());
    s.requireOrder("horizon-warning", t.horizonWarning(), "horizon-critical", t.horizonCritical());
    s.requireOrder(
        "exhaustion-critical", t.exhaustionCritical(), "exhaustion-warning", t.exhaustionWarning());
    return t;
  }
}
