package org.outboxconnect.connect.internal.delivery;

import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Passed;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;

/**
 * Collects evidence of whether this task's SMTs and converters work. An event or a heartbeat that
 * Kafka has acknowledged must have got through them, so this class notes the acknowledgments. It
 * also tracks the <i>skipped</i> events, which Connect has not sent because an SMT or a converter
 * threw an exception. Thread-safe.
 */
final class Deliveries {

  private static final int MAX_TOPICS = 10_000;

  /**
   * The consecutive skipped events of one topic. This record holds the IDs of the events that
   * Connect has skipped since the last delivery to that topic, and the diagnosis of why the last of
   * them failed.
   */
  private record Skips(Set<String> inARow, Diagnosis last) {}

  /** Maps each topic to the highest partition number to which an event has been delivered. */
  private final Map<String, Integer> highestPartitions = new ConcurrentHashMap<>();

  private final Map<String, Skips> skipped = new ConcurrentHashMap<>();
  private volatile Passed passed = Passed.NOTHING;
  private volatile boolean hasEventSinceSkip;

  /**
   * Notes an acknowledged heartbeat. It needs no lock, because Kafka acknowledges records on one
   * thread.
   */
  void heartbeatAcknowledged() {
    if (passed == Passed.NOTHING) {
      passed = Passed.HEARTBEAT;
    }
  }

  /**
   * Notes an acknowledged event. This method runs for every event, so it saves time by writing a
   * field only if its value changes.
   */
  void eventAcknowledged(String finalTopic, int partition) {
    if (!hasEventSinceSkip) {
      passed = Passed.EVENT;
      hasEventSinceSkip = true;
    }
    Integer highest = highestPartitions.get(finalTopic);
    if (highest == null ? highestPartitions.size() < MAX_TOPICS : partition > highest) {
      highestPartitions.put(finalTopic, partition);
    }
  }

  Passed passed() {
    return passed;
  }

  boolean hasDeliveredTo(String topic) {
    return highestPartitions.containsKey(topic);
  }

  /**
   * Returns the minimum number of partitions that the topic must have had, judging by the highest
   * partition number to which an event has been delivered.
   */
  int provenPartitions(String topic) {
    return highestPartitions.getOrDefault(topic, -1) + 1;
  }

  boolean hasSkipped() {
    return !skipped.isEmpty();
  }

  /** Adds a skipped event. Call it on the task's thread. */
  Observation.Skipped addSkipped(Suspects.Event event, Diagnosis diagnosis) {
    boolean othersPass = hasEventSinceSkip;
    hasEventSinceSkip = false;
    Skips before = skipped.get(event.topic());
    Set<String> inARow = before == null ? new HashSet<>() : before.inARow;
    inARow.add(event.id());
    skipped.put(event.topic(), new Skips(inARow, diagnosis));
    return new Observation.Skipped(diagnosis, inARow.size(), othersPass);
  }

  /**
   * Returns the diagnosis of the topic's last skipped event if a network error caused that failure,
   * and an empty result otherwise.
   */
  Optional<Diagnosis> unreachableServiceOf(String topic) {
    return Optional.ofNullable(skipped.get(topic))
        .map(Skips::last)
        .filter(last -> last.kind() == Diagnosis.Kind.UNREACHABLE);
  }

  /**
   * Resets the count of a topic's consecutive skipped events. Call it when the task decides to keep
   * back all events of that topic instead of sending them.
   */
  void beginRow(String topic) {
    skipped.computeIfPresent(topic, (same, skips) -> new Skips(new HashSet<>(), skips.last));
  }

  void forgetSkipped(String topic) {
    skipped.remove(topic);
  }
}
