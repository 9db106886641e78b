package org.outboxconnect.relay.store;

/**
 * An event that the relay could not publish.
 *
 * @param attempts how often it has been sent
 * @param reason why the event could not be published, as it was stored; empty if the store does not
 *     return the reason
 */
public record Parked(Event event, int attempts, State state, String reason) {
  /** Creates an entry with an empty reason. */
  public Parked(Event event, int attempts, State state) {
    this(event, attempts, state, "");
  }

  /** What happens to the event next. */
  public enum State {
    /** The relay sends the event again after a backoff. */
    RETRYING,
    /** The event waits for an operator. */
    PARKED,
    /** An operator has requested a retry. */
    RELEASED
  }
}
