package org.outboxconnect.monitor.verdict;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.sample.OutboxSample;

/**
 * The summary of an outbox: its most severe diagnosis, or how long its events wait.
 *
 * @param severity how much it matters
 * @param cause the impact, then the likely cause
 * @param actions what to do, in order
 */
public record Lateness(Severity severity, String cause, List<String> actions) {

  /** The name of the alert about events that have waited too long. */
  public static final String KIND = "oldest_unpublished_too_old";

  /** Copies the list. */
  public Lateness {
    actions = List.copyOf(actions);
  }

  /** Summarizes an outbox without regard to its slots; {@code oldest} is null if unknown. */
  public static Lateness of(OutboxSample outbox, @Nullable Duration oldest, Thresholds limits) {
    return new OutboxRules(outbox, oldest, List.of(), limits).summary();
  }
}
