package org.outboxconnect.relay.store;

/**
 * An event that the relay could not publish.
 *
 * @param attempts how often it has been sent
 */
public record Parked(Event event, int attempts, State state) {

  /** What happens to the event next. */
  public enum State {
    /** The relay sends it again after a backoff. */
    RETRYING,
    /** It waits for an operator. */
    PARKED,
    /** An operator has requested a retry. */
    RELEASED
  }
}
