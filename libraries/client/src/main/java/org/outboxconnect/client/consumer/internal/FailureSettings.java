package org.outboxconnect.client.consumer.internal;

import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.DeadLetterNotice;
import org.outboxconnect.client.consumer.FailurePolicy;
import org.outboxconnect.client.internal.Redacted;

/**
 * How a consumer treats handlers that fail or hang.
 *
 * @param timeout how long one call of the handler may run; null if there is no limit
 * @param redriveInterval how often the consumer redrives its dead letters by itself, which means
 *     that it passes them to the handler again; null if they are redriven only on request
 */
public record FailureSettings(
    FailurePolicy policy,
    Duration maxWait,
    Duration slowAfter,
    @Nullable Duration timeout,
    @Nullable Duration redriveInterval,
    boolean logsMessages,
    SafeListener<Consumer<DeadLetterNotice>> deadLetters) {

  /**
   * Returns the failure in the form that may be logged. Unless {@code logsMessages} is set, the
   * exceptions' messages are removed, because they may quote a payload.
   */
  public Throwable loggable(Throwable failure) {
    return logsMessages ? failure : new Redacted(failure, Failures::describe);
  }
}
