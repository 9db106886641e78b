package org.outboxconnect.storeadmin;

/**
 * A risk in the configuration of a store.
 *
 * @param isError whether the problem is so severe that writers, relays and consumers refuse to work
 * @param rule a stable name in lower case
 * @param subject the table or setting
 * @param problem what is wrong; like {@code impact} and {@code fix}, a sentence without its full
 *     stop
 */
public record Finding(
    boolean isError, String rule, String subject, String problem, String impact, String fix) {

  /** Formats the finding as an error message with a hint. */
  public String message() {
    return "%s. %s. [Hint: %s]".formatted(problem, impact, fix);
  }
}
