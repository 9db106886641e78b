package org.outboxconnect.connect.internal.delivery;

import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * Finds the record or topic that has failed or blocked a task which parks, and what its successor
 * must know to get past it.
 */
final class Culprits {

  /** The broker creates a topic within this time, if it does. Otherwise it is held until then. */
  private static final int MISSING_SECONDS = 4;

  private static final long RECENT_MILLIS = 120_000;

  /** Why the task is to restart now. */
  record Found(Reason reason, String topic) {}

  private final SendGate gate;
  private final EventInspector inspector;
  private final ProducerLink link;
  private final TopicWatch topics;
  private final String heartbeatTopic;
  private @Nullable SourceRecord waiting;
  private int waitingSeconds;

  Culprits(
      SendGate gate,
      EventInspector inspector,
      ProducerLink link,
      TopicWatch topics,
      String heartbeatTopic) {
    this.gate = gate;
    this.inspector = inspector;
    this.link = link;
    this.topics = topics;
    this.heartbeatTopic = heartbeatTopic;
  }

  /** Applies what the previous task has found. */
  Culprits after(RestartRequest previous, long now) {
    if (previous.isRecent(Reason.MISSING_TOPIC, now, RECENT_MILLIS)) {
      topics.notCreated(previous.topicList());
    }
    gate.assumeNothing(
        topics, previous.isRecent(Reason.REFUSED, now, RECENT_MILLIS) ? previous.topics() : "");
    return this;
  }

  /** Call it once a second. Connect's producer waits indefinitely for a missing topic. */
  @SuppressWarnings("ReferenceEquality") // a record that is sent again is equal
  Optional<Found> ofBlockedTask(BooleanSupplier isWaitingForTopic) {
    SourceRecord alone = gate.alone();
    waitingSeconds = alone == waiting ? waitingSeconds + 1 : 0;
    waiting = alone;
    return alone != null && waitingSeconds == MISSING_SECONDS && isWaitingForTopic.getAsBoolean()
        ? ofTopic(inspector.topic(alone))
        : Optional.empty();
  }

  /**
   * Call it when the task stops.
   *
   * @param unfinished the record at which Connect has failed, if any
   * @param park gets a refused record and the cause; if it fails, the successor is refused again
   */
  Optional<Found> ofFailedTask(
      @Nullable SourceRecord unfinished, BiConsumer<SourceRecord, String> park) {
    ProducerLink.Refused refused = link.refused();
    SourceRecord alone = gate.alone();
    if (refused == null) {
      // Connect describes or creates a topic before the first send.
      return unfinished == null || link.hasFailed()
          ? Optional.empty()
          : ofTopic(inspector.topic(unfinished));
    } else if (refused.refusal().isOutage()) {
      return ofTopic(refused.topic());
    } else if (alone != null) {
      park.accept(alone, refused.refusal().cause());
    }
    return Optional.of(
            new Found(alone == null ? Reason.REFUSED : Reason.NEW_PRODUCER, refused.topic()))
        .filter(found -> !found.topic.equals(heartbeatTopic));
  }

  private Optional<Found> ofTopic(String topic) {
    Access access = topic.equals(heartbeatTopic) ? Access.UNKNOWN : topics.ask(topic).access();
    return switch (access) {
      case UNKNOWN, EXISTS -> Optional.empty();
      case DENIED -> Optional.of(new Found(Reason.NEW_PRODUCER, topic));
      // Connect creates a topic only once per task.
      case MISSING ->
          Optional.of(
              new Found(
                  topics.hasExisted(topic) ? Reason.NEW_PRODUCER : Reason.MISSING_TOPIC, topic));
    };
  }
}
