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
 * @param timeout null for none
 * @param redriveInterval null if dead letters are redriven only on request
 */
public record FailureSettings(
    FailurePolicy policy,
    Duration maxWait,
    Duration slowAfter,
    @Nullable Duration timeout,
    @Nullable Duration redriveInterval,
    boolean logsMessages,
    SafeListener<Consumer<DeadLetterNotice>> deadLetters) {

  /** The failure as it may be logged. */
  public Throwable loggable(Throwable failure) {
    return logsMessages ? failure : new Redacted(failure, Failures::describe);
  }
}
