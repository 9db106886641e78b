package org.outboxconnect.diagnosis.internal.rules;

import java.util.List;

/**
 * A problem that a rule has found, with advice for the operator.
 *
 * @param kind selects the alert and the runbook
 * @param severity how much it matters
 * @param cause the problem's likely cause. The text usually begins with the problem's impact
 * @param actions what to do, in order; commands are in backticks
 */
public record Diagnosis(FindingKind kind, Severity severity, String cause, List<String> actions) {

  /** Copies the list. */
  public Diagnosis {
    actions = List.copyOf(actions);
  }

  /** Creates a diagnosis with the actions as separate arguments. */
  public static Diagnosis of(FindingKind kind, Severity severity, String cause, String... actions) {
    return new Diagnosis(kind, severity, cause, List.of(actions));
  }
}
