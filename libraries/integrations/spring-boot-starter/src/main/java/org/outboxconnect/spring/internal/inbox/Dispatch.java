package org.outboxconnect.spring.internal.inbox;

import java.util.Optional;
import java.util.Set;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;

/** Passes a message to the listeners of one consumer, and describes what they require. */
interface Dispatch extends MessageHandler {

  /** Whether any listener takes the message. If none does, the message needs no inbox row. */
  default boolean handles(InboxMessage message) {
    return true;
  }

  /**
   * Whether several threads may call the listeners. It is false for a {@code @KafkaListener}, whose
   * deserializers may be used by only one thread.
   */
  default boolean allowsParallelKeys() {
    return false;
  }

  /** The transactions that the listeners ask for. */
  Set<ListenerTransaction> transactions();

  /** The transaction for a message. */
  ListenerTransaction transaction(InboxMessage message);

  /** Returns the action that the listeners declare for a failure, if any. */
  default Optional<FailureAction> action(InboxMessage message, Throwable failure) {
    return Optional.empty();
  }
}
