package org.outboxconnect.simulation;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.outboxconnect.relay.internal.kafka.TopicFacts;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/** Kafka in memory. It does not reveal its limits, and nothing creates a missing topic. */
final class MemoryBroker {

  private final Map<String, Access> access = new HashMap<>();

  /** Without DESCRIBE_CONFIGS, an unavailable topic only seems to lack a replica. */
  boolean hidesMinInSync;

  /** It accepts no batch of several records. Null if there is no such topic. */
  String topicWithLowLimit;

  void set(String topic, Access newAccess) {
    access.put(topic, newAccess);
  }

  /** Returns whether any was denied, missing or unavailable. */
  boolean repairTopics() {
    boolean wasBroken = !access.isEmpty();
    access.clear();
    return wasBroken;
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
    return hidesMinInSync && is(topic, Access.UNAVAILABLE)
        ? new TopicFacts(Access.EXISTS, null, 2)
        : new TopicFacts(access.getOrDefault(topic, Access.EXISTS), null);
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
