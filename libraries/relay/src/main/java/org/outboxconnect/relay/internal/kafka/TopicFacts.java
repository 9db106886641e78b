package org.outboxconnect.relay.internal.kafka;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.jspecify.annotations.Nullable;

/**
 * What Kafka has told a producer's login about a topic.
 *
 * @param settings null if the login may not read them
 */
public record TopicFacts(Access access, @Nullable Settings settings) {

  /** Kafka has not answered. */
  public static final TopicFacts UNKNOWN = new TopicFacts(Access.UNKNOWN, null);

  /** Whether the login can write to the topic. */
  public enum Access {
    UNKNOWN,
    /** Nothing speaks against it. */
    EXISTS,
    DENIED,
    MISSING
  }

  /**
   * The settings by which a broker validates appended records.
   *
   * @param maxAgeMillis how far a timestamp may lie behind the broker's clock
   * @param maxLeadMillis how far it may lie ahead
   */
  public record Settings(
      long maxBytes, boolean isCompacted, long maxAgeMillis, long maxLeadMillis) {

    static Settings of(Config config) {
      boolean checksTime = !text(config, "message.timestamp.type").equals("LogAppendTime");
      // Kafka 4.0 has only the two specific limits. Before, one that is not set defers to this.
      long either = number(config, "message.timestamp.difference.max.ms", Long.MAX_VALUE);
      return new Settings(
          number(config, "max.message.bytes", Long.MAX_VALUE),
          text(config, "cleanup.policy").contains("compact"),
          checksTime ? number(config, "message.timestamp.before.max.ms", either) : Long.MAX_VALUE,
          checksTime ? number(config, "message.timestamp.after.max.ms", either) : Long.MAX_VALUE);
    }

    private static long number(Config config, String name, long unlimited) {
      String text = text(config, name);
      return text.matches("\\d{1,18}") ? Long.parseLong(text) : unlimited;
    }

    private static String text(Config config, String name) {
      ConfigEntry entry = config.get(name);
      return entry == null || entry.value() == null ? "" : entry.value();
    }
  }
}
