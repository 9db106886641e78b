package org.outboxconnect.connect.internal.delivery;

import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Decides which earlier records may still be in flight (sent, but without an outcome) when an event
 * is parked or sent alone. {@link SendGate} sends an event alone, with no later record following
 * it, if Kafka might refuse it.
 *
 * <p>A heartbeat may always be in flight. An event of the same topic must not be, because a refusal
 * names only the topic, and so would not show which event was refused. An earlier event of the same
 * aggregate must not be in flight either. If that event were not delivered, it would later be held
 * behind the parked event, which is the wrong order.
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
