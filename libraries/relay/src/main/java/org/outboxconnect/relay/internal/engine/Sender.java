package org.outboxconnect.relay.internal.engine;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;

/**
 * Sends messages to Kafka for the {@link Engine}, which is the loop that polls the outbox. The
 * engine runs in a <i>host</i>, which is a Connect task or the embedded relay, and each host
 * implements this interface. Only the engine's thread calls its methods.
 */
public interface Sender {

  /** Waits up to {@code maxMillis} until messages can be sent, and returns whether they can. */
  boolean awaitReady(long maxMillis) throws InterruptedException;

  /** Whether messages that were added have yet to be sent. */
  default boolean hasQueued() {
    return false;
  }

  /**
   * Sends messages in this order, now or later, and reports the outcome of each through {@link
   * Outcomes.Receipt#settle}.
   *
   * <p>After a message has been refused, the sender must not send later messages of the same
   * aggregate until the next call of {@link #awaitReady} has returned. Those messages would reach
   * Kafka before the refused one. While the sender holds them back, the engine learns of the
   * refusal, and removes them from the queue with {@link #withdraw}.
   */
  void add(List<Message> messages) throws InterruptedException;

  /**
   * Removes the queued messages that match, without reporting an outcome for them, and returns
   * their events.
   */
  default List<Event> withdraw(Predicate<Event> unwanted) {
    return List.of();
  }

  /**
   * Whether the host can publish binary payloads and tombstones. The outbox stores both in an
   * encoded form, as text. The result is false if the host would publish that text instead of the
   * original bytes or the tombstone's null value.
   */
  default boolean carriesBytes() {
    return true;
  }

  /**
   * Whether to send this test event, which {@code outboxctl} has written to check the pipeline. If
   * the result is false, the engine skips the event, and the sender is responsible for reporting
   * that it was skipped.
   */
  default boolean admitsTestEvent(Message message) throws InterruptedException {
    return true;
  }

  /**
   * Runs the message through the host's SMTs and converters without sending it. The future tells
   * whether the message has passed them.
   */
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
