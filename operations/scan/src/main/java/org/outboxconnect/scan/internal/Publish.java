package org.outboxconnect.scan.internal;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * A message that the scanned code sends to a broker.
 *
 * <p>A <i>routine</i> is a method or function of the scanned code. To find a dual write, {@link
 * Analysis} starts at the routine that sends the message. It then examines that routine's callers,
 * and their callers, until it finds a routine that also writes to the database. The <i>current
 * routine</i> is the routine that the analysis has reached so far.
 *
 * <p>An <i>in-process event</i> is an event that stays inside the application, such as a Spring
 * application event. If the listener of an in-process event sends the message, the analysis
 * continues from that listener to the routines that raise the event.
 *
 * @param scope when the message is sent, as seen from the current routine, for example after the
 *     commit
 * @param origin the call that sends the message, if that call is in the listener of an in-process
 *     event, or in a callback that runs after the commit or on another thread; otherwise null
 * @param event the type of in-process event that the sending listener takes; empty if the listener
 *     takes any type
 * @param topic the topic's name, in the format of {@link Argument#text()}. It is known only if the
 *     message is sent with a Spring class such as {@code KafkaTemplate}.
 * @param parameter the index of a parameter of the current routine on which the message depends, or
 *     -1 if there is none. If a listener sends the message, that parameter holds the in-process
 *     event. Otherwise, it holds the topic.
 * @param withChange whether one execution of the code can both send the message and make a call
 *     that may change data. An example of such a call is a setter of an ORM entity.
 */
record Publish(
    Kind kind,
    Scope scope,
    @Nullable Place origin,
    String event,
    String topic,
    int parameter,
    boolean withChange) {

  /**
   * How the current routine causes the message to be sent: by a send, or by raising an in-process
   * event whose listener sends the message.
   */
  enum Kind {
    SEND,
    /** The routine raises an in-process event of a type that the listener receives. */
    EVENT,
    /**
     * The routine raises an in-process event, but the declared types do not show whether the
     * listener receives that event.
     */
    POSSIBLE_EVENT
  }

  /** A call in a routine. */
  record Place(Routine routine, Call call) {

    /**
     * Whether the routine itself, rather than one of its callers, begins a transaction around the
     * call. The result is also true if the routine is transactional, and the call is in a callback
     * that the routine registers to run after the commit.
     */
    boolean isInTransaction() {
      return call.scope().isTransaction() || routine.scope == Scope.TRANSACTION;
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
   * Returns this message as seen from a routine that raises the in-process event, either directly
   * or through the routines that it calls. The listener's data changes must not count as changes of
   * the raising routine. So when the analysis moves from the listener to the raising routine, this
   * method sets {@code withChange} to false.
   */
  Publish raised(Kind how, String type, int holder) {
    return new Publish(how, scope, origin, type, topic, holder, kind != Kind.SEND && withChange);
  }

  /**
   * Returns this message with the given place as its origin. That place is a call in a listener, or
   * a call that runs after the commit or on another thread.
   */
  Publish through(Place place) {
    Scope outer = place.call().scope();
    return new Publish(
        kind, outer.isDetached() ? outer : scope, place, event, topic, parameter, withChange);
  }

  /** Returns this message as it is sent if the thread does not change after all. */
  Publish onSameThread() {
    return new Publish(kind, Scope.PLAIN, null, event, topic, parameter, withChange);
  }

  Publish withChange(boolean changes) {
    return new Publish(kind, scope, origin, event, topic, parameter, changes);
  }
}
