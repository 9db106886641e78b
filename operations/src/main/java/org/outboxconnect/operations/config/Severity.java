package org.outboxconnect.operations.config;

/** The severity of a {@link Finding}. */
public enum Severity {
  /** An error: the setting loses, corrupts, reorders or blocks events. */
  REFUSED,
  /** A risk, or a condition that the file alone cannot confirm. */
  WARNING
}
