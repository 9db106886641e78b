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

  /**
   * The task has been healthy for this many seconds, with no record stuck, but the producer's
   * metrics are missing.
   */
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
   * @param fewestInSync the lowest number of in-sync replicas among the partitions that lack a
   *     replica, if the topic's settings do not show whether that number is enough; 0 if there is
   *     no such partition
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

  /**
   * Connect is about to send an event of the polling relay that is one of the {@link Suspects}, the
   * events at which earlier tasks have failed.
   */
  record SuspectIsNext(Event event, long taskSeconds, Passed passed) implements Observation {}

  /**
   * Connect has skipped an event of the polling relay after an exception.
   *
   * @param inARow how many events of the same topic Connect has skipped since an event of that
   *     topic was last delivered, or since the topic was last held
   * @param othersPass whether an event was delivered since the previous skip
   */
  record Skipped(Diagnosis diagnosis, int inARow, boolean othersPass) implements Observation {}

  /**
   * An SMT, a converter or the producer has caused the task to fail at an event.
   *
   * @param isOldest whether every earlier event of its topic and its aggregate is acknowledged
   */
  record FailedAtEvent(
      Event event, Diagnosis diagnosis, boolean isOldest, Passed passed, Parking parking)
      implements Observation {}

  /** An SMT, a converter or the producer has caused the task to fail at a heartbeat. */
  record FailedAtHeartbeat(Diagnosis diagnosis) implements Observation {}

  /** An SMT has dropped an event that had earlier been tried on a copy of the SMTs. */
  record DroppedAfterProbe(Event event) implements Observation {}

  /**
   * The task has failed because Kafka has refused a record for a property of that record, such as
   * its size.
   */
  record RecordRefused(String topic, String cause, boolean wasAlone) implements Observation {}

  /**
   * The task has failed because a topic does not exist, or because the producer may not write to
   * it.
   *
   * @param isRecognizable false if an SMT may have chosen the topic, so that the restarted task
   *     cannot tell which events go to it
   */
  record TopicRefused(String topic, Access access, boolean hasExisted, boolean isRecognizable)
      implements Observation {}

  /**
   * The task has failed because of an error of Kafka that is neither a {@link RecordRefused} nor a
   * {@link TopicRefused}.
   */
  record Outage() implements Observation {}

  /**
   * What has passed through this task's SMTs and converters so far. An event is the best evidence
   * that they work, and a heartbeat is weaker evidence.
   */
  enum Passed {
    NOTHING,
    HEARTBEAT,
    EVENT
  }

  /** What would follow if an event were parked. */
  enum Parking {
    /** The event is parked already, and this was an automatic retry. */
    REPEATED,
    /** The relay retries the event automatically. */
    TEMPORARY,
    /**
     * Only an operator retries the event, because the outbox schema is too old for automatic
     * retries.
     */
    FINAL
  }
}
