package org.outboxconnect.operations.config;

/** The severity of a {@link Finding}. */
public enum Severity {
  /** An error: the setting loses, corrupts, reorders or blocks events. */
  REFUSED,
  /**
   * A warning: the setting is risky, or the connector's configuration file alone does not show
   * whether the setting does harm.
   */
  WARNING
}
