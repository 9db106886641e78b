package org.outboxconnect.connect.internal.delivery;

import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Decides which earlier records may still be in flight when an event is parked or sent alone. A
 * record is <i>in flight</i> if it has been sent, but its outcome is not known yet. If Kafka might
 * refuse an event, {@link SendGate} sends that event <i>alone</i>, which means that no later record
 * follows until the event's outcome is known.
 *
 * <p>A heartbeat may always be in flight, but two kinds of earlier event must not be.
 *
 * <p>The first kind is an event of the same topic. A refusal from Kafka names only the topic, so it
 * would not show which of the two events was refused.
 *
 * <p>The second kind is an event of the same aggregate. Suppose that event A is still in flight
 * when the later event B is parked, and that A is then not delivered. When the relay reads A again,
 * it holds A behind the parked event B, which is the wrong order.
 *
 * @param heartbeatTopic null if the relay sends no heartbeats
 * @param knowsTopics false if an SMT may send events that were meant for different topics to the
 *     same topic
 */
record Neighbours(@Nullable String heartbeatTopic, boolean knowsTopics) {

  boolean isHeartbeat(SourceRecord record) {
    return heartbeatTopic != null && heartbeatTopic.equals(record.topic());
  }

  /**
   * Whether all of these earlier events may stay in flight while {@code event} is parked or sent
   * alone.
   */
  boolean areUnrelated(
      Iterable<InFlight.Entry> earlier, SourceRecord event, EventInspector inspector) {
    String topic = inspector.topic(event);
    String aggregate = inspector.aggregate(event);
    for (InFlight.Entry other : earlier) {
      if (!knowsTopics
          || topic.equals(inspector.topic(other.record))
          || aggregate.equals(inspector.aggregate(other.record))) {
        return false;
      }
    }
    return true;
  }
}
