package org.outboxconnect.monitor.verdict;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.OutboxSample;
import org.outboxconnect.monitor.watch.OutboxMode;

/**
 * What is said about how long the events of an outbox have waited, whatever its slot looks like;
 * one that is polled has none. It begins where the alert rule of Prometheus does.
 *
 * @param severity how much it matters
 * @param cause the likely cause, as a sentence
 * @param actions what to do first, in order; three from {@link Severity#WARNING} on
 */
public record Lateness(Severity severity, String cause, List<String> actions) {

  /** The word for it in alerts. */
  public static final String KIND = "oldest_unpublished_too_old";

  /** Copies. */
  public Lateness {
    actions = List.copyOf(actions);
  }

  /**
   * Judges.
   *
   * @param outbox the newest look at it
   * @param oldest how long its oldest event has waited; null if unknown
   * @param limits what is too long
   */
  public static Lateness of(OutboxSample outbox, @Nullable Duration oldest, Thresholds limits) {
    if (oldest == null) {
      return new Lateness(Severity.OK, "It can't be told whether events wait", List.of());
    }
    Severity severity = severity(oldest, limits);
    if (severity == Severity.OK) {
      return new Lateness(severity, waits(oldest), List.of());
    }
    return outbox.kept().filter(rows -> rows.oldest().equals(oldest)).isPresent()
        ? kept(severity, oldest)
        : late(severity, oldest, outbox);
  }

  private static Severity severity(Duration oldest, Thresholds limits) {
    if (oldest.compareTo(limits.waitingCritical()) > 0) {
      return Severity.CRITICAL;
    }
    return oldest.compareTo(limits.confirmFlat()) > 0 ? Severity.WARNING : Severity.OK;
  }

  private static String waits(Duration oldest) {
    return oldest.isZero()
        ? "No event waits"
        : "The oldest event has waited for %d s".formatted(oldest.toSeconds());
  }

  private static Lateness kept(Severity severity, Duration oldest) {
    return new Lateness(
        severity,
        waits(oldest) + ": it was kept because no slot was usable, and no relay takes it by itself",
        List.of(
            "See that slot and publication are usable: until then further rows stay",
            "Follow docs/operations/slot-recovery.md, which checks the slot and then calls outbox_resend",
            "If others insert rows that stay, and they are relayed, call the outbox retained"));
  }

  private static Lateness late(Severity severity, Duration oldest, OutboxSample outbox) {
    boolean polled = outbox.watch().mode() == OutboxMode.POLLING;
    return new Lateness(
        severity,
        waits(oldest)
            + (polled
                ? ": its relay publishes nothing, or doesn't mark what it has published"
                : ": its slot's consumer hasn't confirmed it"),
        List.of(
            "See whether the relay runs at all: connector, task, worker; start it",
            polled
                ? "See whether one row fails again and again, and which aggregates are parked"
                : "Read the verdict about slot [%s]: it tells what keeps its consumer"
                    .formatted(outbox.watch().slot()),
            "Look in the worker's log for what Kafka or the database refuses"));
  }
}
