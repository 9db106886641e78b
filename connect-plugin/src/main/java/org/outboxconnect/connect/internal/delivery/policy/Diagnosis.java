package org.outboxconnect.connect.internal.delivery.policy;

import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * The result of trying a failed event again on a copy of the connector's SMTs and converters.
 *
 * @param cause the name of the exception's class. The exception's message is omitted, because it
 *     can quote the event
 */
public record Diagnosis(String cause, Kind kind) {

  public static final Diagnosis UNKNOWN =
      new Diagnosis(Refusal.UNKNOWN_IN_CHAIN, Kind.NOT_REPEATED);

  /** Whether the event has also failed on the copy of the SMTs and converters. */
  public enum Kind {
    /**
     * The event does not fail on the copy, or the copy cannot be created. For the other kinds, the
     * relay can keep trying the event on the copy to learn when the fault has ended. For this kind
     * it cannot, because the copy does not reproduce the fault.
     */
    NOT_REPEATED,
    /** The event fails on the copy too. */
    REPEATED,
    /**
     * The event fails on the copy too, with a timeout, a network error or a {@code
     * RetriableException}.
     */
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
