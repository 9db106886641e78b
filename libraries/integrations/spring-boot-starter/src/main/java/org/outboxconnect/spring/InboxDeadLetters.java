package org.outboxconnect.spring;

import org.outboxconnect.client.consumer.RedriveResult;

/** The bean that redrives the dead letters of the application's inbox listeners. */
public interface InboxDeadLetters {

  /**
   * Applies a consumer's dead letters on this thread, each in its own transaction. Dead letters
   * with the same key are applied in their original order. An event that fails again remains a dead
   * letter. You do not have to stop the consumer for this call.
   *
   * @param consumer the name in {@link InboxEventListener#consumer}, or the group of a {@code
   *     KafkaListener}
   * @throws IllegalArgumentException if the application has no such consumer
   */
  RedriveResult redrive(String consumer);
}
