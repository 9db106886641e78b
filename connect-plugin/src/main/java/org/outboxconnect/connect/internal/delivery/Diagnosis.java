package org.outboxconnect.connect.internal.delivery;

/**
 * What is known about a failure in a connector's SMTs, converters or producer.
 *
 * @param cause only the exception's name, because its message can quote the event
 */
public record Diagnosis(String cause, Scope scope) {

  static final Diagnosis UNKNOWN = new Diagnosis("chain-failure", Scope.UNKNOWN);

  /** What the failure follows. */
  public enum Scope {
    /** Another event passes where this one fails. */
    EVENT,
    /** A service is unreachable, or an event that has passed before fails too. */
    OUTAGE,
    UNKNOWN
  }

  /** For a publish error. */
  String describe(String record) {
    return "An SMT, a converter or the producer failed with %s for %s.".formatted(cause, record);
  }

  static String nameOf(Throwable error) {
    String name = error.getClass().getName().replaceAll(".*[.$](?=\\D)", "");
    return name.substring(0, Math.min(name.length(), 60));
  }
}
