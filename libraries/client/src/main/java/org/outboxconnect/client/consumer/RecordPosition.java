package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

/** A record's topic, partition and offset in Kafka. */
public record RecordPosition(String topic, int partition, long offset) {

  /** Requires a non-null topic. */
  public RecordPosition {
    requireNonNull(topic, "topic");
  }

  /** Formats the position as Kafka's tools do: {@code order.events-3@42}. */
  @Override
  public String toString() {
    return "%s-%d@%d".formatted(topic, partition, offset);
  }
}
