package org.outboxconnect.spring.internal.inbox;

import java.util.Optional;
import java.util.Set;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;

/** How the listeners of one consumer take a message. */
interface Dispatch extends MessageHandler {

  /** False if no listener takes it, so that it needs no inbox row. */
  default boolean handles(InboxMessage message) {
    return true;
  }

  /**
   * Whether several threads may call the listeners. A Kafka listener's deserializers allow only
   * one.
   */
  default boolean allowsParallelKeys() {
    return false;
  }

  /** The transactions that the listeners ask for. */
  Set<ListenerTransaction> transactions();

  /** The transaction for a message. */
  ListenerTransaction transaction(InboxMessage message);

  /** What the listeners declare about a failure. */
  default Optional<FailureAction> action(InboxMessage message, Throwable failure) {
    return Optional.empty();
  }
}
