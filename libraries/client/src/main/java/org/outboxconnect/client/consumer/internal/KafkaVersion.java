package org.outboxconnect.client.consumer.internal;

import org.apache.kafka.clients.consumer.GroupProtocol;

/**
 * Checks the version of kafka-clients. It tests for the class {@code GroupProtocol}, which older
 * versions lack. Parsing the version string would be unreliable, because vendors change that string
 * in their builds.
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
