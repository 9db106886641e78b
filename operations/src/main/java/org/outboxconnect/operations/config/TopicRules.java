package org.outboxconnect.operations.config;

import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.outboxconnect.contract.internal.connector.Plugin;

/** Checks the settings of the topics that Connect creates. */
final class TopicRules {

  /**
   * The number of bytes that Kafka's record batch and produce request add to an event. The SMT
   * {@code OutboxGuard} does not count them when it checks an event's size, so Kafka's limits must
   * exceed the SMT's limit by at least this much.
   */
  private static final long OVERHEAD = 4_096;

  private TopicRules() {}

  static void check(Setup setup) {
    Set<String> groups = new LinkedHashSet<>(setup.list("topic.creation.groups"));
    groups.add("default");
    for (String group : groups) {
      String prefix = "topic.creation." + group + ".";
      if (setup.is(prefix + "include", "[^,|]*heartbeat[^,|]*")) {
        continue;
      }
      if (!group.equals("explicit") && setup.is(prefix + "cleanup.policy", ".*compact.*")) {
        setup.warn(
            "topic-compacted",
            prefix + "cleanup.policy",
            "Kafka deletes all but the last event of each aggregate",
            "set it to delete, unless consumers need only the latest state");
      }
      if (setup.is(prefix + "unclean.leader.election.enable", "true")) {
        setup.error(
            "topic-unclean-election",
            prefix + "unclean.leader.election.enable",
            "a broker failure can lose acknowledged events",
            "remove it");
      }
      if (setup.is(prefix + "replication.factor", "1")) {
        setup.warn(
            "topic-with-one-replica",
            prefix + "replication.factor",
            "losing one disk loses events",
            "set it to 3");
      }
      if (setup
          .number(prefix + "retention.ms")
          .filter(ms -> ms >= 0 && ms < 3_600_000)
          .isPresent()) {
        setup.error(
            "topic-retention",
            prefix + "retention.ms",
            "a consumer that is down for an hour can miss events",
            "keep events for days");
      }
      tooSmall(
          setup,
          "topic-limit",
          prefix + "max.message.bytes",
          setup.number(prefix + "max.message.bytes"));
    }
  }

  static void tooSmall(Setup setup, String rule, String key, Optional<Long> limit) {
    String largestKey =
        setup.model.transform("OutboxGuard").map(Plugin::prefix).orElse("") + "payload.max.bytes";
    Optional<Long> largest = setup.number(largestKey);
    if (largest.isPresent() && limit.isPresent() && largest.get() + OVERHEAD > limit.get()) {
      setup.error(
          rule,
          key,
          "an event of up to %d bytes passes the size check, is rejected later, and blocks the later events of its aggregate or of the whole relay"
              .formatted(largest.get()),
          "keep %s at least %d bytes below this limit".formatted(largestKey, OVERHEAD));
    }
  }
}
