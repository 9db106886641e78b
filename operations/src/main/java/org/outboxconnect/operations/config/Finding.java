package org.outboxconnect.operations.config;

import java.util.Objects;

/**
 * One problem in a connector file. No field of this record contains the value of a secret, such as
 * a password.
 *
 * @param rule stable name of the rule, as listed in docs/reference/connector-check.md
 * @param severity whether the problem is an error or a warning
 * @param key the setting concerned. If the problem involves an SMT chain or several files, this is
 *     the setting to look at first.
 * @param message a description of the problem, which names the setting, its value and the effect of
 *     that value
 * @param hint advice on how to fix the problem
 */
public record Finding(String rule, Severity severity, String key, String message, String hint) {

  /** Creates a finding, and throws {@code NullPointerException} if an argument is null. */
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
