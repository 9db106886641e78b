package org.outboxconnect.connect.internal.delivery.policy;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.Suspects.Event;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/** What a task has seen of its worker, its producer and Kafka. */
public sealed interface Observation {

  /** Nothing calls for a decision. */
  Observation NOTHING = new Nothing();

  /** See {@link #NOTHING}. */
  record Nothing() implements Observation {}

  /** No record has waited for this many seconds, but the producer has no metrics. */
  record MetricsMissing(long seconds) implements Observation {}

  /**
   * The oldest record in flight has reached the producer, and Kafka has not acknowledged it.
   *
   * @param steadySeconds for how long Kafka has been answering, and saying the same about the
   *     topics
   * @param topics the topics with records in flight
   * @param awaitedTopic a missing topic for which the task's thread is blocked
   */
  record Stall(
      Event oldest,
      long seconds,
      long steadySeconds,
      Map<String, TopicInFlight> topics,
      @Nullable String awaitedTopic,
      Producer producer)
      implements Observation {}

  /**
   * The producer of a {@link Stall}.
   *
   * @param splits the batches that it has split during the stall; NaN without its metrics
   * @param lendsLogin whether the task can ask Kafka about topics with the producer's login
   */
  record Producer(
      double splits, boolean isTransactional, boolean lendsLogin, long deliveryTimeoutMillis) {}

  /**
   * A topic of a {@link Stall}.
   *
   * @param fewestInSync as in {@code TopicFacts.Partitions}
   * @param hasExisted whether this task has seen the topic exist
   * @param hasLostPartitions whether this task has seen it with more partitions
   * @param mayRefuseBatch false if the topic is known to accept the producer's largest batch
   */
  record TopicInFlight(
      Waiting records,
      Access access,
      int fewestInSync,
      boolean hasExisted,
      boolean hasLostPartitions,
      boolean mayRefuseBatch) {}

  /**
   * The records in flight for one topic.
   *
   * @param seconds for how long the oldest has been in flight
   * @param isAnyForUnavailablePartition whether the task predicts an unavailable partition for any
   *     of them
   */
  record Waiting(long bytes, long seconds, boolean isAnyForUnavailablePartition) {}

  /** Connect is about to send an event of the polling relay that is one of the {@link Suspects}, the events at which earlier tasks have failed. */
  record SuspectIsNext(Event event, long taskSeconds, Passed passed) implements Observation {}

  /**
   * Connect has skipped an event of the polling relay after an exception.
   *
   * @param inARow how many events of its topic it has skipped since one was delivered, or since the
   *     topic was held
   * @param othersPass whether an event was delivered since the previous skip
   */
  record Skipped(Diagnosis diagnosis, int inARow, boolean othersPass) implements Observation {}

  /**
   * An SMT, a converter or the producer has failed the task at an event.
   *
   * @param isOldest whether every earlier event of its topic and its aggregate is acknowledged
   */
  record FailedAtEvent(
      Event event, Diagnosis diagnosis, boolean isOldest, Passed passed, Parking parking)
      implements Observation {}

  /** An SMT, a converter or the producer has failed the task at a heartbeat. */
  record FailedAtHeartbeat(Diagnosis diagnosis) implements Observation {}

  /** An SMT has dropped an event that had earlier been tried on a copy of the SMTs. */
  record DroppedAfterProbe(Event event) implements Observation {}

  /** Kafka has refused a record for a reason in the record, which has failed the task. */
  record RecordRefused(String topic, String cause, boolean wasAlone) implements Observation {}

  /**
   * A topic that is denied or missing has failed the task.
   *
   * @param isRecognizable false if an SMT may have chosen the topic, so that the restarted task cannot tell which events go to it
   */
  record TopicRefused(String topic, Access access, boolean hasExisted, boolean isRecognizable)
      implements Observation {}

  /** Any other error of Kafka has failed the task. */
  record Outage() implements Observation {}

  /** The best evidence that this task's SMTs and converters work. */
  enum Passed {
    NOTHING,
    HEARTBEAT,
    EVENT
  }

  /** What parking means for an event. */
  enum Parking {
    /** The event is parked already, and this was an automatic retry. */
    REPEATED,
    /** The relay retries the event automatically. */
    TEMPORARY,
    /** Only an operator retries the event, because the outbox schema is too old. */
    FINAL
  }
}
