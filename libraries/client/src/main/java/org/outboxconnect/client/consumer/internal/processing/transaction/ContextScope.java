package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.MessageContext;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;

/**
 * Holds the context for one message, such as the message's tenant. The application's {@link
 * MessageContext} has set this context on the current thread. Closing this scope removes the
 * context.
 */
public record ContextScope(@Nullable AutoCloseable context) implements AutoCloseable {

  /**
   * Opens the context for the records of one transaction. Only the first record is used, because a
   * consumer that has a {@link MessageContext} puts at most one record into each transaction.
   */
  public static ContextScope open(Settings settings, List<Received.WithMessage> records)
      throws HandlerFailure {
    MessageContext hook = settings.context();
    try {
      return new ContextScope(
          hook == null || records.isEmpty() ? null : hook.open(records.get(0).message()));
    } catch (Exception | LinkageError | AssertionError e) {
      throw new HandlerFailure(e, HandlerFailure.Phase.BEFORE_HANDLER);
    }
  }

  /**
   * Whether the application has set a context. If so, new connections may lead to a tenant's
   * database instead of the consumer's own.
   */
  boolean isSet() {
    return context != null;
  }

  /**
   * Removes the context. If the removal fails, the consumer stops, because a context that remains
   * would send the next transaction to the wrong tenant.
   */
  @Override
  public void close() {
    try {
      if (context != null) {
        context.close();
      }
    } catch (Exception e) {
      throw new InboxConsumerException(
          "The inbox consumer cannot continue, because a MessageContext could not be closed: "
              + Failures.locate(e),
          e);
    }
  }
}
