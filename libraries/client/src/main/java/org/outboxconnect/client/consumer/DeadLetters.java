package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import org.outboxconnect.client.consumer.internal.processing.Redrive;

/**
 * Makes another attempt to apply the records that an {@link InboxConsumer} has dead-lettered. Such
 * an attempt is called a <i>redrive</i>.
 */
public final class DeadLetters {

  private DeadLetters() {}

  /**
   * Applies the dead letters that still have a row in the table {@code inbox_parked}. Each record
   * is applied in its own transaction, on the calling thread. The consumer and other redrives may
   * run meanwhile.
   *
   * <p>A record that fails again remains a dead letter. With {@link KeyPolicy#WAIT}, the later
   * records with the same key also remain dead letters. This call can miss records that are
   * dead-lettered just before it ends; call it again to apply them. To discard a dead letter,
   * delete its row from {@code inbox_parked}.
   *
   * @param settings a builder with the settings of the consumer that dead-lettered the records; its
   *     topics need not be set
   * @throws InboxConsumerException if the dead-letter topic cannot be read or a table is missing
   * @throws IllegalStateException if the builder lacks the Kafka settings, the data source or the
   *     handler
   */
  public static RedriveResult redrive(InboxConsumer.Builder settings) {
    return new Redrive(requireNonNull(settings, "settings").settings()).run();
  }
}
