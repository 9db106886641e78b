package org.outboxconnect.storeadmin;

/**
 * A risk in the configuration of a store.
 *
 * @param isError whether the problem is so severe that writers, relays and consumers refuse to work
 * @param rule the name of the rule that reports this finding. The name is in lower case, and does
 *     not change between releases
 * @param subject the table or setting that the finding is about
 * @param problem what is wrong, as a sentence without its full stop. {@code impact} and {@code fix}
 *     have the same form
 */
public record Finding(
    boolean isError, String rule, String subject, String problem, String impact, String fix) {

  /** Returns a copy with another fix. */
  public Finding withFix(String other) {
    return new Finding(isError, rule, subject, problem, impact, other);
  }

  /** Formats the finding as an error message with a hint. */
  public String message() {
    return "%s. %s. [Hint: %s]".formatted(problem, impact, fix);
  }
}
