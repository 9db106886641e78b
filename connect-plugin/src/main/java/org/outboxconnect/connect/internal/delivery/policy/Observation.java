package org.outboxconnect.connect.internal.delivery.policy;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.Suspects.Event;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * What a task has seen of its worker, its producer and Kafka. The {@link Policy} decides how the
 * task reacts to each observation.
 *
 * <p>A record is <i>in flight</i> if the task has handed it to Connect, and Kafka has not
 * acknowledged it yet.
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
   * @param steadySeconds for how long Kafka has been reachable without reporting any change in the
   *     state of the topics
   * @param topics the topics with records in flight
   * @param awaitedTopic the missing topic for which the task's thread is waiting inside a send;
   *     null if the thread is not waiting for a missing topic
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
   * @param splits how many oversized batches the producer has split during the stall; NaN if the
   *     producer's metrics are missing
   * @param lendsLogin whether the task can use the producer's credentials to ask Kafka about topics
   */
  record Producer(
      double splits, boolean isTransactional, boolean lendsLogin, long deliveryTimeoutMillis) {}

  /**
   * The state of a topic that has records in flight during a {@link Stall}.
   *
   * @param fewestInSync the lowest number of in-sync replicas among the partitions that have a
   *     replica out of sync. It is 0 if all replicas are in sync. It is also 0 if the task can read
   *     the topic's {@code min.insync.replicas}, because {@code access} then already says whether
   *     enough replicas are in sync
   * @param hasExisted whether this task has seen the topic exist
   * @param hasLostPartitions whether the topic's number of partitions is lower than a number that
   *     this task has seen earlier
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
   * at which an earlier task has failed. The policy may delay a suspect, so that the delivery of
   * other events first shows whether the SMTs and converters work; see {@link Suspects}.
   */
  record SuspectIsNext(Event event, long taskSeconds, Passed passed) implements Observation {}

  /**
   * Connect has skipped an event of the polling relay, because an SMT or a converter threw an
   * exception.
   *
   * @param inARow how many events of the same topic Connect has skipped in a row. The count starts
   *     again when an event of that topic is delivered, or when the relay makes all events of that
   *     topic wait
   * @param othersPass whether any event has been delivered since Connect last skipped one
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
   * An SMT has dropped an event that the task had earlier probed. Here, to <i>probe</i> an event
   * means to pass it through a copy of the SMTs as a test, without sending it.
   *
   * <p>The drop may be an error. Suppose that an SMT filters out duplicates, and has recorded the
   * event as seen during the probe. When the task then really sends the event, that SMT mistakes it
   * for a duplicate.
   */
  record DroppedAfterProbe(Event event) implements Observation {}

  /**
   * The task has failed because Kafka has refused a record for a fault of the record itself, such
   * as its size.
   *
   * @param wasAlone whether the task had sent the record alone. If so, the task knows which record
   *     Kafka has refused
   */
  record RecordRefused(String topic, String cause, boolean wasAlone) implements Observation {}

  /**
   * The task has failed because a topic does not exist, or because the producer is not allowed to
   * write to the topic.
   *
   * @param isRecognizable whether the restarted task can tell which events go to this topic. The
   *     value is false if an SMT may have chosen the topic
   */
  record TopicRefused(String topic, Access access, boolean hasExisted, boolean isRecognizable)
      implements Observation {}

  /**
   * The task has failed because of an error of Kafka that is neither a {@link RecordRefused} nor a
   * {@link TopicRefused}.
   */
  record Outage() implements Observation {}

  /**
   * The kind of record that has so far passed through this task's SMTs and converters. An event is
   * the best evidence that the SMTs and converters work. A heartbeat is weaker evidence.
   */
  enum Passed {
    NOTHING,
    HEARTBEAT,
    EVENT
  }

  /**
   * How an event would be retried if the task parked it. To <i>park</i> an event means to record it
   * in the database as undeliverable, so that the task can continue with other events.
   */
  enum Parking {
    /** The event is parked already, and the attempt that has just failed was an automatic retry. */
    REPEATED,
    /** The relay retries the event automatically. */
    TEMPORARY,
    /** Nothing retries the event automatically, because the task cannot store it. */
    FINAL
  }
}
