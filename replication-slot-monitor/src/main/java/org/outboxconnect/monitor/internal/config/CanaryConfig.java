package org.outboxconnect.monitor.internal.config;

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
 * @param prefix the prefix of the logical decoding message that the canary writes to mark the
 *     position; if the prefix is empty, the canary writes no message and uses the current end of
 *     the WAL as the position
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
   * @param propertiesFile the file with the settings of the Kafka consumer that reads the messages
   * @param topic topic of the messages
   */
  public record Kafka(Path propertiesFile, String topic) {}
}
