package org.outboxconnect.relay.internal.kafka;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.jspecify.annotations.Nullable;

/**
 * What Kafka has told a producer's login about a topic.
 *
 * @param settings null if the login may not read them
 * @param fewestInSync among the partitions that lack a replica, if the settings do not tell whether
 *     that is enough; otherwise 0
 */
public record TopicFacts(Access access, @Nullable Settings settings, int fewestInSync) {

  /** Kafka has not answered. */
  public static final TopicFacts UNKNOWN = new TopicFacts(Access.UNKNOWN, null);

  /** Without a doubt about the replicas. */
  public TopicFacts(Access access, @Nullable Settings settings) {
    this(access, settings, 0);
  }

  /**
   * Of a topic that the login may write to.
   *
   * @param config null if the login may not read it
   */
  static TopicFacts of(TopicDescription topic, @Nullable Config config) {
    Settings settings = config == null ? null : Settings.of(config);
    // Recent brokers ask for no more replicas than a partition has, so only missing ones count.
    int fewestInSync =
        topic.partitions().stream()
            .filter(partition -> partition.isr().size() < partition.replicas().size())
            .mapToInt(partition -> partition.isr().size())
            .min()
            .orElse(Integer.MAX_VALUE);
    boolean lacksLeader =
        topic.partitions().stream()
            .anyMatch(partition -> partition.leader() == null || partition.leader().id() < 0);
    if (lacksLeader
        || (config != null && fewestInSync < Settings.number(config, "min.insync.replicas", 1))) {
      return new TopicFacts(Access.UNAVAILABLE, settings);
    }
    boolean isDoubtful = config == null && fewestInSync < Integer.MAX_VALUE;
    return new TopicFacts(Access.EXISTS, settings, isDoubtful ? fewestInSync : 0);
  }

  /** Whether the login can write to the topic. */
  public enum Access {
    UNKNOWN,
    /** Nothing speaks against it. */
    EXISTS,
    DENIED,
    MISSING,
    /** A partition has no leader, or too few in-sync replicas. */
    UNAVAILABLE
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
