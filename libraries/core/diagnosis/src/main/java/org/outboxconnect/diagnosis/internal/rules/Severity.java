package org.outboxconnect.diagnosis.internal.rules;

/** How urgent a verdict is. The constants are declared from the least to the most urgent. */
public enum Severity {
  /** Nothing to do. */
  OK,
  /** Informational; may resolve without action. */
  INFO,
  /** An operator has to act, but that can wait until the next working day. */
  WARNING,
  /** Needs an action now. */
  CRITICAL;

  /** Returns this severity or the other severity, whichever is higher. */
  public Severity atLeast(Severity other) {
    return compareTo(other) < 0 ? other : this;
  }
}
