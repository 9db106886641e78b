package org.outboxconnect.connect.internal.delivery;

import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * Describes whether a task can write to a topic, and to each of its partitions, as far as the task
 * knows.
 *
 * @param access whether the task can write to the topic. {@code UNAVAILABLE} means that at least
 *     one partition accepts no records.
 * @param partitions the topic's number of partitions, or 1 if the whole topic is treated as a
 *     single partition. The topic is treated that way, for example, if the task cannot predict to
 *     which partition a record will go.
 * @param unavailable the indexes of the partitions that accept no records
 */
public record TopicAccess(Access access, int partitions, Set<Integer> unavailable) {

  static final TopicAccess UNKNOWN = of(Access.UNKNOWN);

  /** Creates an instance in which the given access applies to every partition of the topic. */
  static TopicAccess of(Access access) {
    return new TopicAccess(access, 1, access == Access.UNAVAILABLE ? Set.of(0) : Set.of());
  }

  /**
   * Returns the access that applies to one record. If only some partitions are unavailable, the
   * result is {@code EXISTS} for a record that is known to go to a healthy partition, and {@code
   * UNAVAILABLE} for any other record.
   */
  public Access accessFor(SourceRecord record, EventInspector inspector) {
    if (access != Access.UNAVAILABLE || partitions == 1) {
      return access;
    }
    OptionalInt partition = inspector.partition(record, partitions);
    boolean isHealthy = partition.isPresent() && !unavailable.contains(partition.getAsInt());
    return isHealthy ? Access.EXISTS : Access.UNAVAILABLE;
  }

  /** Whether a record that could not be sent before may be sendable now. */
  boolean isBetterThan(TopicAccess before) {
    return switch (before.access) {
      case EXISTS, UNKNOWN -> false;
      case DENIED, MISSING -> access != before.access;
      case UNAVAILABLE ->
          partitions != before.partitions || !unavailable.containsAll(before.unavailable);
    };
  }
}
