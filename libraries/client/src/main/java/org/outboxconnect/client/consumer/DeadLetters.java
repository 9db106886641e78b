package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import org.outboxconnect.client.consumer.internal.processing.Redrive;

/** Redrives the records that an {@link InboxConsumer} has dead-lettered. */
public final class DeadLetters {

  private DeadLetters() {}

  /**
   * Applies the dead letters that still have a row in {@code inbox_parked}, on this thread and in
   * one transaction each. The consumer and other redrives may run meanwhile.
   *
   * <p>A record that fails again stays. With {@link KeyPolicy#WAIT}, so do the later records of its
   * key. Records that are dead-lettered at the last moment need another call. To discard a record,
   * delete its row.
   *
   * @param settings those of the consumer; topics are not needed
   * @throws InboxConsumerException if the topic cannot be read or a table is missing
   * @throws IllegalStateException if kafka, data source or handler is missing
   */
  public static RedriveResult redrive(InboxConsumer.Builder settings) {
    return new Redrive(requireNonNull(settings, "settings").settings()).run();
  }
}
