package org.outboxconnect.connect.internal.delivery.policy;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.Suspects.Event;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * What a task has seen of its worker, its producer and Kafka. The {@link Policy} decides how the
 * task reacts to each observation.
 */
public sealed interface Observation {

  /** The task has seen nothing that needs a decision. */
  Observation NOTHING = new Nothing();

  /** See {@link #NOTHING}. */
  record Nothing() implements Observation {}

  /**
   * The task is healthy, with no record stuck, but the producer's JMX metrics are missing.
   *
   * @param seconds for how long the task has been healthy
   */
  record MetricsMissing(long seconds) implements Observation {}

  /**
   * The task is waiting for Kafka: the oldest record in flight has reached the producer, and Kafka
   * has not acknowledged that record.
   *
   * @param steadySeconds for how long Kafka has been reachable, and has reported the same state of
   *     the topics
   * @param topics the topics with records in flight
   * @param awaitedTopic the topic to which the task's thread is trying to send, if that send is
   *     blocked because the topic is missing; otherwise null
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
   * The state of the task's producer during a {@link Stall}.
   *
   * @param splits how many batches the producer has split during the stall because they were too
   *     large; NaN if the producer's metrics are missing
   * @param lendsLogin whether the task can ask Kafka about topics with the producer's credentials
   */
  record Producer(
      double splits, boolean isTransactional, boolean lendsLogin, long deliveryTimeoutMillis) {}

  /**
   * The state of a topic that has records in flight during a {@link Stall}.
   *
   * @param fewestInSync the lowest number of in-sync replicas among the partitions that have a
   *     replica out of sync; 0 if all replicas are in sync. The number is needed only if the task
   *     cannot read the topic's {@code min.insync.replicas}. If the task can read that setting, the
   *     number is always 0, and {@code access} says whether enough replicas are in sync
   * @param hasExisted whether this task has seen the topic exist
   * @param hasLostPartitions whether the topic has fewer partitions than this task has seen before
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
   * @param seconds for how long the oldest of these records has been in flight
   * @param isAnyForUnavailablePartition whether the task expects any of these records to go to an
   *     unavailable partition
   */
  record Waiting(long bytes, long seconds, boolean isAnyForUnavailablePartition) {}

  /**
   * The polling relay is about to send an event that may be a <i>suspect</i>. A suspect is an event
   * at which an earlier task has failed; see {@link Suspects}.
   */
  record SuspectIsNext(Event event, long taskSeconds, Passed passed) implements Observation {}

  /**
   * Connect has skipped an event of the polling relay, because an SMT or a converter threw an
   * exception.
   *
   * @param inARow how many events of the same topic Connect has skipped since an event of that
   *     topic was last delivered, or since the topic was last held
   * @param othersPass whether an event was delivered since the previous skip
   */
  record Skipped(Diagnosis diagnosis, int inARow, boolean othersPass) implements Observation {}

  /**
   * An SMT, a converter or the producer has caused the task to fail at an event.
   *
   * @param isOldest whether Kafka has acknowledged every earlier event of the failed event's topic
   *     and aggregate
   */
  record FailedAtEvent(
      Event event, Diagnosis diagnosis, boolean isOldest, Passed passed, Parking parking)
      implements Observation {}

  /** An SMT, a converter or the producer has caused the task to fail at a heartbeat. */
  record FailedAtHeartbeat(Diagnosis diagnosis) implements Observation {}

  /**
   * An SMT has dropped an event that the task had earlier probed. To <i>probe</i> an event is to
   * try it on a copy of the SMTs, without sending it. An SMT that drops duplicates may have
   * recorded the event as seen during the probe. That SMT would then mistake the real send for a
   * duplicate, so the drop may be an error.
   */
  record DroppedAfterProbe(Event event) implements Observation {}

  /**
   * The task has failed because Kafka has refused a record. The cause lies in the record itself,
   * for example in its size.
   *
   * @param wasAlone whether the task had sent the record alone, so that the task knows which record
   *     Kafka has refused
   */
  record RecordRefused(String topic, String cause, boolean wasAlone) implements Observation {}

  /**
   * The task has failed because a topic does not exist, or because the producer may not write to
   * it.
   *
   * @param isRecognizable whether the restarted task can tell which events go to this topic. It
   *     cannot if an SMT may have chosen the topic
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

  /** How an event would be retried if the task parked it. */
  enum Parking {
    /** The event is parked already, and the attempt that has just failed was an automatic retry. */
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
