package org.outboxconnect.client.consumer.internal;

import org.apache.kafka.clients.consumer.GroupProtocol;

/**
 * Checks the version of kafka-clients. It tests for a class instead of a version string, which
 * vendors' builds change.
 */
public final class KafkaVersion {

  private KafkaVersion() {}

  /** Throws if kafka-clients is missing or older than 3.7. */
  public static void require() {
    try {
      var unused = GroupProtocol.values();
    } catch (LinkageError e) {
      throw new IllegalStateException(
          "InboxConsumer and InboxPruner need kafka-clients 3.7 or later, but it is missing or"
              + " older. [Hint: add or upgrade org.apache.kafka:kafka-clients]",
          e);
    }
  }
}
