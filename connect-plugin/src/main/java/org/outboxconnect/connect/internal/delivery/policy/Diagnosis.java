package org.outboxconnect.connect.internal.delivery.policy;

import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * The result of trying a failed event again on a copy of the connector's SMTs and converters.
 *
 * @param cause only the exception's name, because its message can quote the event
 */
public record Diagnosis(String cause, Kind kind) {

  public static final Diagnosis UNKNOWN =
      new Diagnosis(Refusal.UNKNOWN_IN_CHAIN, Kind.NOT_REPEATED);

  /** How the copy has behaved. */
  public enum Kind {
    /**
     * The copy passes the event, or cannot be created. Trying the event on the copy again therefore
     * cannot show when the fault ends.
     */
    NOT_REPEATED,
    /** The copy fails too. */
    REPEATED,
    /** The copy fails too, with a timeout, a network error or a {@code RetriableException}. */
    UNREACHABLE
  }

  /** Creates a diagnosis whose cause is the simple name of the exception's class. */
  public static Diagnosis of(Throwable error, Kind kind) {
    String name = error.getClass().getName().replaceAll(".*[.$](?=\\D)", "");
    return new Diagnosis(name.substring(0, Math.min(name.length(), 60)), kind);
  }

  boolean canBeProbed() {
    return kind != Kind.NOT_REPEATED;
  }
}
