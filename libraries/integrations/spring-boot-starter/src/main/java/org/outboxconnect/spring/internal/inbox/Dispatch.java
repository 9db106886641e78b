package org.outboxconnect.spring.internal.inbox;

import java.util.Optional;
import java.util.Set;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;

/**
 * Passes a message to the listener methods of one consumer. It also tells the consumer which
 * transactions, threading and failure handling those listeners need.
 */
interface Dispatch extends MessageHandler {

  /**
   * Whether any listener accepts the message. If no listener does, the message needs no inbox row.
   */
  default boolean handles(InboxMessage message) {
    return true;
  }

  /**
   * Whether several threads may call the listeners at once, each for another record key. It is
   * false for a {@code @KafkaListener}, whose deserializers may be used by only one thread.
   */
  default boolean allowsParallelKeys() {
    return false;
  }

  /** Whether {@code outbox.strict} applies to any of the listeners. */
  default boolean isStrict() {
    return true;
  }

  /** Returns the transaction attributes that the listeners request with {@code @Transactional}. */
  Set<ListenerTransaction> transactions();

  /** Returns the attributes of the transaction in which this message is applied. */
  ListenerTransaction transaction(InboxMessage message);

  /**
   * Returns the action, such as retrying or dead-lettering, that a listener's annotation specifies
   * for this exception. The result is empty if no annotation names the exception.
   */
  default Optional<FailureAction> action(InboxMessage message, Throwable failure) {
    return Optional.empty();
  }
}
