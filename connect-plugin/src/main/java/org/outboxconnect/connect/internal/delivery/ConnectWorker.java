package org.outboxconnect.connect.internal.delivery;

import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * What a task infers about its worker, because Connect's API does not say it. With {@link Batch}
 * and {@link ProducerLink}, it is the only code that depends on how Connect is implemented. Each
 * inference, its reason and its test are in
 * docs/development/rationale.md#what-does-the-task-infer-about-connect. Thread-safe.
 */
final class ConnectWorker {

  /** Null unless the producer has {@code OutboxInterceptor}. */
  final @Nullable ProducerLink link;

  final ProducerMetrics metrics;
  final boolean hadMetrics;
  final String clientId;
  private volatile @Nullable Thread taskThread;
  private volatile @Nullable Batch batch;

  /**
   * @param ownClientId what the producer is called, unless the worker has one ID for all producers.
   *     The metrics under such an ID may be another task's, so they are not used
   */
  ConnectWorker(@Nullable ProducerLink link, String ownClientId) {
    this.link = link;
    this.clientId = link == null ? ownClientId : link.clientId();
    this.metrics = ProducerMetrics.ofClient(ownClientId);
    this.hadMetrics = !Double.isNaN(metrics.errors());
  }

  /** Call it at the start of each poll. Connect sends the records on the same thread. */
  void beginPoll() {
    taskThread = Thread.currentThread();
  }

  /** Call it from {@code commit}. Only an exactly-once worker calls that on the task's thread. */
  void committed(SendGate gate) {
    if (isTaskThread()) {
      gate.endTransaction();
    }
  }

  private boolean isTaskThread() {
    return Thread.currentThread().equals(taskThread);
  }

  /** Call it with the result of a poll. */
  void follow(Batch next) {
    batch = next;
    if (link != null) {
      link.beginBatch();
    }
  }

  /** The record that Connect is sending, or at which it has failed. */
  @Nullable SourceRecord unfinished() {
    Batch last = batch;
    return last == null ? null : last.unfinished();
  }

  /** Whether Connect has interrupted the last batch since the previous call. */
  boolean hasSplitBatch() {
    Batch last = batch;
    return last != null && last.wasSplit();
  }

  /**
   * Call it from {@code commitRecord} for a record without metadata. On the task's thread, that
   * record has not reached the broker. Without the producer's error, only a small record that the
   * broker has refused counts as an outage.
   */
  Refusal refusal(boolean isSmall) {
    Refusal refusal =
        link != null ? link.refusal(isTaskThread()) : new Refusal(!isTaskThread() && isSmall);
    Batch last = batch;
    if (last != null) {
      last.refused(refusal);
    }
    return refusal;
  }

  /** Connect closes the producer of a task that it has given up waiting for. */
  boolean hasClosedProducer() {
    return hadMetrics && Double.isNaN(metrics.errors());
  }

  /**
   * Whether the task's thread is blocked in a send to a topic that does not exist. An offline
   * partition does not block there, because its topic is in the metadata.
   */
  boolean isWaitingForTopic() {
    if (link != null) {
      return unfinished() != null && link.isLastTopicMissing();
    }
    // Without the interceptor, nothing documented shows the topic or gives access to Kafka.
    Thread thread = taskThread;
    return thread != null
        && Stream.of(thread.getStackTrace())
            .anyMatch(frame -> frame.getMethodName().equals("waitOnMetadata"));
  }

  /** Returns once the brokers have answered: Connect first reads its offsets topic to the end. */
  static void probeKafka(SourceTaskContext context) {
    context.offsetStorageReader().offset(Map.of("outbox", "probe"));
  }
}
