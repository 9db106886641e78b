package org.outboxconnect.connect.internal.delivery.worker;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Reads a connector's {@code topic.creation} keys as Connect does. Connect's own reader is not part
 * of its API.
 */
record TopicGroups(Map<String, String> settings) {

  private static final String PREFIX = "topic.creation.";
  private static final String DEFAULT = "default";
  private static final String FACTOR = "replication.factor";
  private static final String PARTITIONS = "partitions";

  /** The keys of a group that are not settings of its topics. */
  private static final Set<String> OWN_KEYS = Set.of("include", "exclude", FACTOR, PARTITIONS);

  /** Returns the topic as the first matching group describes it; empty if there are no groups. */
  Optional<NewTopic> describe(String topic) {
    if (!settings.containsKey(key(DEFAULT, FACTOR))
        || !settings.containsKey(key(DEFAULT, PARTITIONS))) {
      return Optional.empty();
    }
    String group =
        list(PREFIX + "groups").stream()
            .filter(each -> !each.equals(DEFAULT))
            .filter(each -> matches(topic, each, "include") && !matches(topic, each, "exclude"))
            .findFirst()
            .orElse(DEFAULT);
    String prefix = key(group, "");
    Map<String, String> ofTopic = new HashMap<>();
    settings.forEach((key, value) -> {
      if (key.startsWith(prefix) && value != null) {
        ofTopic.put(key.substring(prefix.length()), value);
      }
    });
    ofTopic.keySet().removeAll(OWN_KEYS);
    return Optional.of(
        new NewTopic(
                topic,
                Integer.parseInt(inherited(group, PARTITIONS)),
                Short.parseShort(inherited(group, FACTOR)))
            .configs(ofTopic));
  }

  private boolean matches(String topic, String group, String patterns) {
    return topic.matches(String.join("|", list(key(group, patterns))));
  }

  private String inherited(String group, String name) {
    String ofDefault = settings.getOrDefault(key(DEFAULT, name), "");
    return settings.getOrDefault(key(group, name), ofDefault).strip();
  }

  private List<String> list(String key) {
    return Stream.of(settings.getOrDefault(key, "").split(",", -1))
        .map(String::strip)
        .filter(entry -> !entry.isEmpty())
        .toList();
  }

  private static String key(String group, String name) {
    return PREFIX + group + "." + name;
  }
}
