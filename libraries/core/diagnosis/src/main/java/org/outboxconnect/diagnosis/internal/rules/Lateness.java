package org.outboxconnect.diagnosis.internal.rules;

import java.util.List;

/**
 * The summary of an outbox's health. If something is wrong, the summary is the outbox's most severe
 * diagnosis. For a healthy outbox, it says how long the events have been waiting.
 *
 * @param severity how much it matters
 * @param cause a text that first states the problem's impact and then its likely cause
 * @param actions what to do, in order
 */
public record Lateness(Severity severity, String cause, List<String> actions) {

  /** Copies the list. */
  public Lateness {
    actions = List.copyOf(actions);
  }
}
