package org.outboxconnect.connect.internal.delivery.gate;

import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Decides which earlier records may still be in flight when an event is parked or sent alone. A
 * record is <i>in flight</i> if it has been sent, but its outcome is not known yet. If Kafka might
 * refuse an event, {@link SendGate} sends that event <i>alone</i>, which means that no later record
 * follows until the event's outcome is known. An event that cannot be sent is <i>parked</i>, which
 * means that it is set aside until it is retried or discarded.
 *
 * <p>A heartbeat may always be in flight, but two kinds of earlier event must not be.
 *
 * <p>The first kind is an event of the same topic. A refusal from Kafka names only the topic, so it
 * would not show which of the two events was refused.
 *
 * <p>The second kind is an event of the same aggregate. Once an aggregate has a parked event, the
 * relay makes every event that it reads for that aggregate wait behind the parked event. Suppose
 * that event A is still in flight when the later event B is parked. The delivery of A then fails,
 * so the relay reads A again. A would wait behind B, although A has to be delivered first.
 *
 * @param heartbeatTopic the topic of the relay's heartbeat records; null if the relay sends no
 *     heartbeats
 * @param knowsTopics whether the task can predict each record's final topic. If false, an SMT may
 *     route any two events to the same topic, so no earlier event may be in flight
 */
public record Neighbours(@Nullable String heartbeatTopic, boolean knowsTopics) {

  boolean isHeartbeat(SourceRecord record) {
    return heartbeatTopic != null && heartbeatTopic.equals(record.topic());
  }

  /**
   * Whether all of these earlier events may stay in flight while {@code event} is parked or sent
   * alone.
   */
  boolean areUnrelated(
      Stream<InFlight.Entry> earlier, SourceRecord event, EventInspector inspector) {
    String topic = inspector.topic(event);
    String aggregate = inspector.aggregate(event);
    return earlier.allMatch(other ->
        knowsTopics
            && !topic.equals(inspector.topic(other.record))
            && !aggregate.equals(inspector.aggregate(other.record)));
  }
}
