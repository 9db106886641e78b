package org.outboxconnect.diagnosis.internal.rules;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;

/**
 * The summary of an outbox's health. If something is wrong, the summary is the outbox's most severe
 * diagnosis. For a healthy outbox, it says how long the events have been waiting.
 *
 * @param severity how much it matters
 * @param cause a text that first states the problem's impact and then its likely cause
 * @param actions what to do, in order
 */
public record Lateness(Severity severity, String cause, List<String> actions) {

  /** The name of the alert about events that have waited too long. */
  public static final String KIND = "oldest_unpublished_too_old";

  /** Copies the list. */
  public Lateness {
    actions = List.copyOf(actions);
  }

  /**
   * Summarizes an outbox without considering its slots. {@code oldest} is the age of the oldest
   * undelivered event, or null if that age is unknown.
   */
  public static Lateness of(OutboxSample outbox, @Nullable Duration oldest, Thresholds limits) {
    return new OutboxRules(outbox, oldest, List.of(), limits).summary();
  }
}
