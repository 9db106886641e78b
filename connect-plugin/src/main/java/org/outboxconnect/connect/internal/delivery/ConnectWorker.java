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

  private static final String SKIPPED = "total-records-skipped";

  /** Null unless the producer has {@code OutboxInterceptor}. */
  final @Nullable ProducerLink link;

  final ProducerMetrics metrics;
  final boolean hadMetrics;
  final boolean countsSkipped;
  final String clientId;
  private final ProducerMetrics taskErrors;
  private double skippedRecords;
  private boolean hasSkippedCurrent;
  private boolean isCancelled;
  private volatile @Nullable Thread taskThread;
  private volatile @Nullable Batch batch;

  ConnectWorker(@Nullable ProducerLink link, Map<String, String> settings, int task) {
    // If the worker has one ID for all producers, the metrics under it may be another task's.
    String ownClientId = ProducerMetrics.clientId(settings, task);
    this.taskErrors =
        ProducerMetrics.ofBean(
            "kafka.connect:type=task-error-metrics,task=" + task + ",connector=",
            String.valueOf(settings.get("name")));
    this.skippedRecords = taskErrors.value(SKIPPED);
    this.countsSkipped = !Double.isNaN(skippedRecords);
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

  /**
   * Whether an SMT or a converter has just thrown an exception that Connect tolerates. It reports
   * such a record like one that a filter has dropped. Before 4.0, it always tolerates a {@code
   * RetriableException}.
   */
  boolean isSkipping() {
    if (!isTaskThread() || unfinished() == null) {
      return false;
    }
    double count = taskErrors.value(SKIPPED);
    // Every version drops the record of a task that it cancels during retries, and removes the
    // count.
    isCancelled |=
        (Double.isNaN(count) && countsSkipped)
            || count < skippedRecords
            || (link != null && link.isClosed());
    hasSkippedCurrent |= isCancelled || count > skippedRecords;
    skippedRecords = count;
    return hasSkippedCurrent;
  }

  /** Call it after each record, because an exactly-once worker reports a skipped one too late. */
  boolean takeSkipped() {
    boolean isUnsent = link != null && !link.takeSent();
    boolean isSkipped = hasSkippedCurrent || (isUnsent && isSkipping());
    hasSkippedCurrent = false;
    return isSkipped;
  }

  /** Whether Connect has counted an exception of an SMT or a converter that it did not tolerate. */
  boolean hasFatalChainError() {
    return taskErrors.value("total-record-errors") > taskErrors.value(SKIPPED);
  }

  /** The record at which the task has failed, unless Kafka or a closed producer was the cause. */
  @Nullable SourceRecord failedInChain() {
    boolean isOtherCause =
        link == null
            || link.isClosed()
            || hasClosedProducer()
            || (link.hasFailed() && link.ownFailure() == null);
    return isOtherCause ? null : unfinished();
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
