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

  void set(String topic, Access newAccess) {
    access.put(topic, newAccess);
  }

  /** Returns whether any was denied or missing. */
  boolean repairTopics() {
    boolean wasBroken = !access.isEmpty();
    access.clear();
    return wasBroken;
  }

  boolean isMissing(String topic) {
    return access.get(topic) == Access.MISSING;
  }

  Map<String, TopicFacts> describe(Set<String> topics) {
    Map<String, TopicFacts> facts = new HashMap<>();
    topics.forEach(
        topic -> facts.put(topic, new TopicFacts(access.getOrDefault(topic, Access.EXISTS), null)));
    return facts;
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
