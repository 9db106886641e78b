package org.outboxconnect.client.internal.event;

/**
 * The reason why an event is rejected. This exception does not say which event is at fault. The
 * checks that throw it see only one event, and do not know that event's index in the list that is
 * being written.
 */
public final class EventFault extends Exception {

  private static final long serialVersionUID = 1L;

  private final String problem;
  private final String hint;

  /** Creates a fault from what is wrong and how to correct it. */
  public EventFault(String problem, String hint) {
    super(problem, null, false, false);
    this.problem = problem;
    this.hint = hint;
  }

  /** What is wrong with the event. */
  public String problem() {
    return problem;
  }

  /** How to correct the event. */
  public String hint() {
    return hint;
  }
}
