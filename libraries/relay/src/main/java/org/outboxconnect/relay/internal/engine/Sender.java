package org.outboxconnect.relay.internal.engine;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;

/** How a host passes messages to Kafka. Only the engine's thread calls it. */
public interface Sender {

  /** Returns whether messages can be sent now, after waiting for that. */
  boolean awaitReady(long maxMillis) throws InterruptedException;

  /** Whether messages that were added have yet to be sent. */
  default boolean hasQueued() {
    return false;
  }

  /**
   * Sends messages in this order, now or later, and settles the receipt of each. After a refusal,
   * it must not send later messages of that aggregate until {@link #awaitReady} has returned.
   */
  void add(List<Message> messages) throws InterruptedException;

  /** Removes the queued messages that match, without settling them, and returns their events. */
  default List<Event> withdraw(Predicate<Event> unwanted) {
    return List.of();
  }

  /** False if the host would publish a binary payload or a tombstone as its stored text. */
  default boolean carriesBytes() {
    return true;
  }

  /** False skips the test event of outboxctl, which the sender then reports. */
  default boolean admitsTestEvent(Message message) throws InterruptedException {
    return true;
  }

  /** Completes with whether the message passes the host's SMTs and converters. It sends nothing. */
  default CompletableFuture<Boolean> probe(Message message) {
    return CompletableFuture.completedFuture(true);
  }

  /** The ID of the Kafka cluster; null if it is not known. */
  default @Nullable String cluster() {
    return null;
  }

  /** Reports a publish error that did not come from Kafka. */
  void reportError(String cause);

  /** Reports that Kafka has refused a message for a topic. */
  default void reportRefusal(String topic, String cause) {
    reportError(cause);
  }
}
