package org.outboxconnect.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.outboxconnect.relay.internal.engine.Partition;
import org.outboxconnect.relay.internal.kafka.TopicFacts;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Partitions;

/** Kafka in memory. Nothing creates a missing topic. */
final class MemoryBroker {

  static final int PARTITIONS = 3;

  private static final TopicFacts.Settings DEFAULT_LIMITS =
      new TopicFacts.Settings(1_000_000, false, Long.MAX_VALUE, Long.MAX_VALUE);

  /** Why a partition accepts no record. */
  enum Stall {
    /** Kafka reports it as unavailable. */
    OFFLINE,
    /** Kafka reports it as healthy, but the worker cannot reach its leader. */
    UNREACHABLE
  }

  private final Map<String, Access> access = new HashMap<>();
  private final Map<TopicPartition, Stall> stalls = new HashMap<>();
  private boolean hasDefaultLimits;

  /** Stands for an SMT that changes each key, so that the task predicts the wrong partitions. */
  boolean changesKeys;

  /** Without DESCRIBE_CONFIGS, an unavailable topic only seems to lack a replica. */
  boolean hidesMinInSync;

  /** It accepts no batch of several records. Null if there is no such topic. */
  String topicWithLowLimit;

  void set(String topic, Access newAccess) {
    access.put(topic, newAccess);
  }

  void stall(TopicPartition partition, Stall stall) {
    stalls.put(partition, stall);
  }

  /**
   * Gives every topic Kafka's default limits. Until then, the broker does not reveal its limits.
   */
  void acceptAnyBatch() {
    topicWithLowLimit = null;
    hasDefaultLimits = true;
  }

  boolean revealsLimits() {
    return hasDefaultLimits && !hidesMinInSync;
  }

  /** Returns whether any was denied, missing, unavailable or stalled. */
  boolean repairTopics() {
    boolean wasBroken = !access.isEmpty() || !stalls.isEmpty();
    access.clear();
    stalls.clear();
    return wasBroken;
  }

  /** The key is null for a heartbeat, whose topic has one partition. */
  TopicPartition partitionOf(String topic, String key) {
    String sent = changesKeys && key != null ? "changed " + key : key;
    return new TopicPartition(topic, Partition.of(sent, PARTITIONS).index());
  }

  boolean isStalled(TopicPartition partition) {
    return stalls.containsKey(partition)
        || is(partition.topic(), Access.MISSING)
        || is(partition.topic(), Access.UNAVAILABLE);
  }

  boolean is(String topic, Access expected) {
    return access.get(topic) == expected;
  }

  Map<String, TopicFacts> describe(Set<String> topics) {
    Map<String, TopicFacts> facts = new HashMap<>();
    topics.forEach(topic -> facts.put(topic, describe(topic)));
    return facts;
  }

  private TopicFacts describe(String topic) {
    if (is(topic, Access.DENIED) || is(topic, Access.MISSING)) {
      return new TopicFacts(access.get(topic), null);
    }
    Set<Integer> offline = new HashSet<>();
    for (int index = 0; index < PARTITIONS; index++) {
      if (is(topic, Access.UNAVAILABLE)
          || stalls.get(new TopicPartition(topic, index)) == Stall.OFFLINE) {
        offline.add(index);
      }
    }
    if (hidesMinInSync) {
      Map<Integer, Integer> twoInSync = new HashMap<>();
      offline.forEach(index -> twoInSync.put(index, 2));
      return new TopicFacts(Access.EXISTS, null, new Partitions(PARTITIONS, Set.of(), twoInSync));
    }
    return new TopicFacts(
        offline.isEmpty() ? Access.EXISTS : Access.UNAVAILABLE,
        revealsLimits() ? DEFAULT_LIMITS : null,
        new Partitions(PARTITIONS, offline, Map.of()));
  }

  Optional<Exception> refusal(String topic, Object payload) {
    if (access.get(topic) == Access.DENIED) {
      return Optional.of(new TopicAuthorizationException(Set.of(topic)));
    } else if (Event.Payload.OVER_TOPIC_LIMIT.json.equals(payload)) {
      return Optional.of(new RecordTooLargeException());
    } else if (Event.Payload.UNKNOWN_SCHEMA.json.equals(payload)) {
      return Optional.of(new InvalidRecordException("unknown schema"));
    }
    return Optional.empty();
  }
}
