package org.outboxconnect.operations.config;

import java.util.Objects;

/**
 * One problem in a connector file. No component contains the value of a secret.
 *
 * @param rule stable name of the rule, as listed in docs/reference/connector-check.md
 * @param severity whether the problem is an error or a warning
 * @param key the setting concerned. If the problem involves an SMT chain or several files, this is
 *     the setting to look at first.
 * @param message the setting, what was found there, and the effect
 * @param hint what to do
 */
public record Finding(String rule, Severity severity, String key, String message, String hint) {

  /** Refuses nulls. */
  public Finding {
    Objects.requireNonNull(rule, "rule");
    Objects.requireNonNull(severity, "severity");
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(message, "message");
    Objects.requireNonNull(hint, "hint");
  }

  /** Formats the finding as one readable line with its severity, rule, message and hint. */
  @Override
  public String toString() {
    return "%s %s: %s. [Hint: %s]".formatted(severity, rule, message, hint);
  }
}
