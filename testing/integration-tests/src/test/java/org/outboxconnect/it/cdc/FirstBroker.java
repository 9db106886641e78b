package org.outboxconnect.it.cdc;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.stack.process.Wait;

/** Arranges three brokers so that a fault of the first one stalls only the chosen partitions. */
public final class FirstBroker {

  private static final List<Integer> ONLY_REPLICA = List.of(1);
  private static final List<Integer> LAST_REPLICA = List.of(2, 3, 1);
  private static final int NO_LEADER = -1;

  private FirstBroker() {}

  /** Gives it the only replica of these partitions. It leads no other, not even an internal one. */
  public static void leadOnly(Admin admin, Set<TopicPartition> chosen) {
    Wait.require(
        "the first broker to lead only " + chosen,
        GENEROUS,
        () -> {
          Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
          for (TopicPartition partition : leaders(admin).keySet()) {
            List<Integer> replicas = chosen.contains(partition) ? ONLY_REPLICA : LAST_REPLICA;
            moves.put(partition, Optional.of(new NewPartitionReassignment(replicas)));
          }
          admin.alterPartitionReassignments(moves).all().get();
          admin.electLeaders(ElectionType.PREFERRED, moves.keySet()).partitions().get();
          return admin.listPartitionReassignments().reassignments().get().isEmpty()
              && leaders(admin).entrySet().stream()
                  .allMatch(each -> each.getValue() == (chosen.contains(each.getKey()) ? 1 : 2));
        });
  }

  /** Waits until Kafka reports that these partitions have no leader. */
  public static void awaitOffline(Admin admin, Set<TopicPartition> chosen) {
    awaitLeader(admin, chosen, NO_LEADER);
  }

  /** Waits until Kafka reports that it leads these partitions. */
  public static void awaitLeading(Admin admin, Set<TopicPartition> chosen) {
    awaitLeader(admin, chosen, 1);
  }

  private static void awaitLeader(Admin admin, Set<TopicPartition> chosen, int leader) {
    Wait.require(
        "leader %d of %s".formatted(leader, chosen),
        GENEROUS,
        () -> chosen.stream().map(leaders(admin)::get).allMatch(id -> id == leader));
  }

  private static Map<TopicPartition, Integer> leaders(Admin admin) throws Exception {
    Set<String> topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    Map<TopicPartition, Integer> leaders = new HashMap<>();
    for (var topic : admin.describeTopics(topics).allTopicNames().get().values()) {
      for (var partition : topic.partitions()) {
        Node leader = partition.leader();
        leaders.put(
            new TopicPartition(topic.name(), partition.partition()),
            leader == null ? NO_LEADER : leader.id());
      }
    }
    return leaders;
  }
}
