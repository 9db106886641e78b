package org.outboxconnect.connect.internal.delivery.policy;

import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * The result of trying a failed event again on a copy of the connector's SMTs and converters. The
 * copy is a second instance of those plugins, and its output is not sent to Kafka. If the event
 * fails again, the task learns which exception the event causes.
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
     * The event does not fail on the copy, or the copy cannot be created. The copy therefore cannot
     * show when the fault has ended. With the other two kinds, the relay can learn that by trying
     * the event on the copy until the event passes.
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
