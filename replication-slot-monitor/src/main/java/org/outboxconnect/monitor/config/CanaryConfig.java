package org.outboxconnect.monitor.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the canary, which measures how long a slot's consumer takes to confirm a WAL
 * position.
 *
 * @param interval time between two measurements
 * @param slots slots that have to confirm the position
 * @param prefix the prefix of a logical decoding message that marks the position; empty to write
 *     nothing
 * @param kafka how to check that message's arrival in Kafka; null to check only the slot
 */
public record CanaryConfig(
    Duration interval, Set<String> slots, String prefix, @Nullable Kafka kafka) {

  /** Copies the set of slots. */
  public CanaryConfig {
    slots = Set.copyOf(slots);
  }

  /**
   * Says where the canary's messages arrive in Kafka. Reading them needs {@code kafka-clients} in
   * the directory {@code lib/} beside the monitor's jar.
   *
   * @param propertiesFile settings of the consumer
   * @param topic topic of the messages
   */
  public record Kafka(Path propertiesFile, String topic) {}
}
