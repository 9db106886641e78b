package org.outboxconnect.relay.internal.kafka;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartitionInfo;
import org.jspecify.annotations.Nullable;

/**
 * What Kafka has reported about a topic. The facts are requested with the producer's credentials,
 * so they depend on the producer's ACLs. This class calls those credentials the <i>login</i>.
 *
 * @param settings the topic's settings; null if the login may not read them
 */
public record TopicFacts(Access access, @Nullable Settings settings, Partitions partitions) {

  /** The facts of a topic about which Kafka has not answered. */
  public static final TopicFacts UNKNOWN = new TopicFacts(Access.UNKNOWN, null);

  /**
   * Creates facts without details about partitions. The whole topic is treated as a single
   * partition.
   */
  public TopicFacts(Access access, @Nullable Settings settings) {
    this(
        access,
        settings,
        new Partitions(1, access == Access.UNAVAILABLE ? Set.of(0) : Set.of(), Map.of()));
  }

  /**
   * Derives the facts of a topic that the login may write to.
   *
   * @param config the topic's configuration; null if the login may not read it
   */
  static TopicFacts of(TopicDescription topic, @Nullable Config config) {
    Set<Integer> unavailable = new HashSet<>();
    Map<Integer, Integer> doubtful = new HashMap<>();
    for (TopicPartitionInfo partition : topic.partitions()) {
      int inSync = partition.isr().size();
      // A partition whose replicas are all in sync always has enough of them, because recent
      // brokers cap min.insync.replicas at the partition's number of replicas.
      boolean lacksReplica = inSync < partition.replicas().size();
      if (partition.leader() == null || partition.leader().id() < 0) {
        unavailable.add(partition.partition());
      } else if (lacksReplica && config == null) {
        doubtful.put(partition.partition(), inSync);
      } else if (lacksReplica
          && config != null
          && inSync < Settings.number(config, "min.insync.replicas", 1)) {
        unavailable.add(partition.partition());
      }
    }
    return new TopicFacts(
        unavailable.isEmpty() ? Access.EXISTS : Access.UNAVAILABLE,
        config == null ? null : Settings.of(config),
        new Partitions(topic.partitions().size(), Set.copyOf(unavailable), Map.copyOf(doubtful)));
  }

  /**
   * The state of a topic's partitions.
   *
   * @param unavailable the indexes of the partitions that have no leader, or too few in-sync
   *     replicas
   * @param doubtful the number of in-sync replicas of each <i>doubtful</i> partition, by partition
   *     index. A partition is doubtful if one of its replicas is out of sync and the topic's
   *     settings cannot be read, so that it is unknown whether enough replicas remain.
   */
  public record Partitions(int count, Set<Integer> unavailable, Map<Integer, Integer> doubtful) {

    /**
     * The lowest number of in-sync replicas among the doubtful partitions; 0 if no partition is
     * doubtful.
     */
    public int fewestInSync() {
      return doubtful.values().stream().min(Integer::compare).orElse(0);
    }

    /** The doubtful partitions that have at most this many in-sync replicas. */
    public Set<Integer> withAtMost(int inSync) {
      return doubtful.entrySet().stream()
          .filter(partition -> partition.getValue() <= inSync)
          .map(Map.Entry::getKey)
          .collect(Collectors.toSet());
    }
  }

  /** Whether the login can write to the topic. */
  public enum Access {
    UNKNOWN,
    /** The topic exists, and nothing is known to prevent a write. */
    EXISTS,
    DENIED,
    MISSING,
    /** A partition has no leader, or too few in-sync replicas. */
    UNAVAILABLE
  }

  /**
   * The settings by which a broker validates appended records.
   *
   * @param maxBytes the size of the largest batch that the topic accepts. It is the smaller of
   *     max.message.bytes and segment.bytes, because a batch must also fit into one log segment
   * @param maxAgeMillis how far a timestamp may lie behind the broker's clock
   * @param maxLeadMillis how far a timestamp may lie ahead of the broker's clock
   */
  public record Settings(
      long maxBytes, boolean isCompacted, long maxAgeMillis, long maxLeadMillis) {

    static Settings of(Config config) {
      boolean checksTime = !text(config, "message.timestamp.type").equals("LogAppendTime");
      // Before Kafka 4.0, message.timestamp.difference.max.ms is the default for both
      // message.timestamp.before.max.ms and message.timestamp.after.max.ms. If the broker does not
      // report message.timestamp.difference.max.ms, as in Kafka 4.0, the default is "no limit".
      long either = number(config, "message.timestamp.difference.max.ms", Long.MAX_VALUE);
      return new Settings(
          Math.min(
              number(config, "max.message.bytes", Long.MAX_VALUE),
              number(config, "segment.bytes", Long.MAX_VALUE)),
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
