package org.outboxconnect.connect.internal.delivery;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Passed;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;

/** What has passed this task's SMTs and converters, and what they have skipped. Thread-safe. */
final class Deliveries {

  private static final int MAX_TOPICS = 10_000;

  private final Set<String> topics = ConcurrentHashMap.newKeySet();
  private final Map<String, Set<String>> skippedInARow = new ConcurrentHashMap<>();
  private volatile Passed passed = Passed.NOTHING;
  private volatile boolean hasEventSinceSkip;

  /** Kafka acknowledges records on one thread. */
  void heartbeatAcknowledged() {
    if (passed == Passed.NOTHING) {
      passed = Passed.HEARTBEAT;
    }
  }

  /** This runs for every event, so it writes only what changes. */
  void eventAcknowledged(String finalTopic) {
    if (!hasEventSinceSkip) {
      passed = Passed.EVENT;
      hasEventSinceSkip = true;
    }
    if (!topics.contains(finalTopic) && topics.size() < MAX_TOPICS) {
      topics.add(finalTopic);
    }
  }

  Passed passed() {
    return passed;
  }

  boolean hasDeliveredTo(String topic) {
    return topics.contains(topic);
  }

  boolean hasSkipped() {
    return !skippedInARow.isEmpty();
  }

  /** Adds a skipped event. For the task's thread. */
  Observation.Skipped addSkipped(Suspects.Event event, Diagnosis diagnosis) {
    boolean othersPass = hasEventSinceSkip;
    hasEventSinceSkip = false;
    Set<String> inARow = skippedInARow.computeIfAbsent(event.topic(), topic -> new HashSet<>());
    inARow.add(event.id());
    return new Observation.Skipped(diagnosis, inARow.size(), othersPass);
  }

  void forgetSkipped(String topic) {
    skippedInARow.remove(topic);
  }
}
