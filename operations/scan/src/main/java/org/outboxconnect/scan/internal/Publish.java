package org.outboxconnect.scan.internal;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * A message that the scanned code sends to a broker. The analysis passes it from the sending
 * routine (a method or function) up to the callers, until it reaches a routine that also writes to
 * the database. The "current routine" is the routine that the message has reached so far.
 *
 * @param scope when the message is sent, as seen from the current routine, for example after the
 *     commit
 * @param origin the listener of an in-process event, or the after-commit or asynchronous callback,
 *     that sends the message
 * @param event the type of in-process event that the listener takes; empty if it takes any type
 * @param topic the topic, as an {@link Argument#text()}, if the message is sent with a Spring class
 *     such as {@code KafkaTemplate}
 * @param parameter the index of the current routine's parameter that holds the in-process event.
 *     For a message that is sent without such an event, it is the index of the parameter that holds
 *     the topic. It is -1 if there is no such parameter.
 * @param withChange whether one run of the code can both send the message and make a call that may
 *     change data
 */
record Publish(
    Kind kind,
    Scope scope,
    @Nullable Place origin,
    String event,
    String topic,
    int parameter,
    boolean withChange) {

  /** How a routine causes the message. */
  enum Kind {
    SEND,
    /** The routine raises an event of the listener's type. */
    EVENT,
    /**
     * The routine raises an event whose declared type does not show whether the listener gets it.
     */
    POSSIBLE_EVENT
  }

  /** A call in a routine. */
  record Place(Routine routine, Call call) {

    /**
     * Whether the routine itself has begun a transaction around the call, or around the code that
     * registers the after-commit callback which makes the call.
     */
    boolean isInTransaction() {
      return call.scope() == Scope.TRANSACTION || routine.scope == Scope.TRANSACTION;
    }

    @Override
    public String toString() {
      return "%s (%s:%d)".formatted(routine, routine.path, call.line());
    }
  }

  static Publish send(Argument topic) {
    return new Publish(Kind.SEND, Scope.PLAIN, null, "", topic.text(), topic.parameter(), false);
  }

  Publish toTopic(Argument given) {
    return new Publish(kind, scope, origin, event, given.text(), given.parameter(), withChange);
  }

  /**
   * Returns this message as seen from the routine that raises its event. What the listener changes
   * does not count as that routine's write.
   */
  Publish raised(Kind how, String type, int holder) {
    return new Publish(how, scope, origin, type, topic, holder, kind != Kind.SEND && withChange);
  }

  /**
   * Returns this message with the given place as its origin. That place is a call in a listener, or
   * a call that runs separately from the transaction.
   */
  Publish through(Place place) {
    Scope outer = place.call().scope();
    return new Publish(
        kind, outer.isDetached() ? outer : scope, place, event, topic, parameter, withChange);
  }

  Publish withChange(boolean changes) {
    return new Publish(kind, scope, origin, event, topic, parameter, changes);
  }
}
