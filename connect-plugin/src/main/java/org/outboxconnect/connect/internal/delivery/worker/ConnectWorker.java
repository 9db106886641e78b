package org.outboxconnect.connect.internal.delivery.worker;

import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * Infers what the Connect worker is doing with a task's records, because Connect's API does not
 * tell the task. This class only observes, and decides nothing. Any thread may call the methods
 * that only read the state.
 *
 * <p>Connect calls the task's {@code commitRecord} without metadata for a record that it has not
 * published, and gives no reason. This class tells three cases apart:
 *
 * <ul>
 *   <li>The record was <i>skipped</i>: an SMT or a converter has thrown an exception for it, and
 *       Connect has continued with the next record.
 *   <li>The record was <i>dropped</i>: an SMT has filtered it out, without an exception.
 *   <li>The record was <i>refused</i> by the producer or the broker.
 * </ul>
 *
 * <p>Each inference, its reason and its test are in
 * docs/development/rationale.md#what-does-the-task-infer-about-connect.
 */
public final class ConnectWorker {

  private static final String SKIPPED = "total-records-skipped";

  /**
   * What {@code OutboxInterceptor} learns from the task's producer. It is null if the producer does
   * not have that interceptor.
   */
  public final @Nullable ProducerLink link;

  /** The JMX metrics of the task's producer. */
  public final ProducerMetrics metrics;

  final boolean hadMetrics;
  final boolean countsSkipped;
  private final ProducerMetrics taskErrors;
  private double skippedRecords;
  private boolean isCancelled;
  private volatile boolean hasSkippedCurrent;
  private volatile Thread taskThread = Thread.currentThread();
  private volatile @Nullable Batch batch;

  /**
   * Observes a worker through the task's producer, and through Connect's error metrics for the
   * task.
   */
  public ConnectWorker(
      @Nullable ProducerLink link, ProducerMetrics metrics, ProducerMetrics taskErrors) {
    this.link = link;
    this.metrics = metrics;
    this.taskErrors = taskErrors;
    this.skippedRecords = taskErrors.value(SKIPPED);
    this.countsSkipped = !Double.isNaN(skippedRecords);
    this.hadMetrics = !Double.isNaN(metrics.errors());
  }

  /**
   * Notes that the calling thread is the task's thread. Connect sends the records of a poll on the
   * same thread.
   */
  public void pollBegins() {
    taskThread = Thread.currentThread();
  }

  /**
   * Whether the caller runs on the task's thread. The task's {@code commit} uses this method to
   * detect the end of a Kafka transaction. Only an exactly-once worker calls {@code commit} on the
   * task's thread, and it does so when a transaction has ended.
   */
  public boolean isTaskThread() {
    return Thread.currentThread().equals(taskThread);
  }

  /**
   * Whether the producer is known to use Kafka transactions. The answer comes from the producer's
   * settings, so it is available before the first transaction has ended.
   */
  public boolean usesTransactions() {
    return link != null && link.isTransactional();
  }

  /** The producer's settings, or Connect's defaults if the task cannot see them. */
  public ProducerLimits producerLimits() {
    return link == null ? ProducerLimits.DEFAULTS : link.limits();
  }

  /** Notes the batch that the task's poll is about to return to Connect. */
  public void pollEnds(Batch result) {
    batch = result;
    if (link != null) {
      link.batchBegins();
    }
  }

  /** Called when Connect takes the next record from the batch. */
  public void recordBegins() {
    if (hasSkippedCurrent) {
      hasSkippedCurrent = false;
    }
    if (link != null) {
      link.recordBegins();
    }
  }

  /**
   * Called when Connect has finished with a record. If the record has not reached the producer,
   * this method checks whether Connect has skipped it. The check cannot wait for {@code
   * commitRecord}, because an exactly-once worker reports a skipped record too late.
   */
  public void recordEnds() {
    if (link != null && !link.hasSentRecord()) {
      recordIsUnsent();
    }
  }

  /**
   * Finds out whether Connect has skipped the current record, by checking the worker's count of
   * skipped records. This method is called when a record has not reached the producer, and when
   * {@code commitRecord} reports a record without metadata.
   */
  public void recordIsUnsent() {
    if (!isTaskThread() || unfinished() == null) {
      return;
    }
    double count = taskErrors.value(SKIPPED);
    // Normally, the record was skipped if the count has risen since the last check. But suppose
    // that Connect is retrying the record, and cancels the task in the meantime. Every version of
    // Connect then gives up the record. It also removes the metric, so the count cannot show that
    // skip. The record therefore also counts as skipped if there is a sign of a cancellation: the
    // count is missing, the count has fallen, or the producer is closed.
    isCancelled |=
        (Double.isNaN(count) && countsSkipped)
            || count < skippedRecords
            || (link != null && link.isClosed());
    hasSkippedCurrent = hasSkippedCurrent || isCancelled || count > skippedRecords;
    skippedRecords = count;
  }

  /**
   * Whether Connect is skipping the current record, because an SMT or a converter has thrown an
   * exception that Connect tolerates. Before version 4.0, Connect always tolerates a {@code
   * RetriableException}. The task needs this method because {@code commitRecord} reports a skipped
   * record exactly like a record that a filter has dropped.
   */
  public boolean isSkipping() {
    return hasSkippedCurrent && isTaskThread() && unfinished() != null;
  }

  /** Whether an SMT has just dropped this record, without an exception. */
  @SuppressWarnings(
      "ReferenceEquality") // Compared by identity, because two distinct records can be equal.
  public boolean hasDropped(SourceRecord record) {
    return link != null
        && !link.hasSentRecord()
        && isTaskThread()
        && unfinished() == record
        && !isSkipping();
  }

  /** The record that Connect is sending, or at which it has failed. */
  public @Nullable SourceRecord unfinished() {
    Batch last = batch;
    return last == null ? null : last.unfinished();
  }

  /**
   * Whether the record that Connect is sending (see {@link #unfinished}) has got past the SMTs, the
   * converters and topic creation.
   */
  public boolean hasReachedProducer() {
    return link != null
        ? link.hasSentRecord()
        : hasFrame(frame -> frame.getClassName().startsWith("org.apache.kafka.clients.producer."));
  }

  /** Whether Connect has counted an exception of an SMT or a converter that it did not tolerate. */
  public boolean hasFatalChainError() {
    return taskErrors.value("total-record-errors") > taskErrors.value(SKIPPED);
  }

  /**
   * Whether Connect has interrupted the sending of the last batch, which is the list of records
   * that the last poll returned. Connect does that after a retriable error.
   */
  public boolean hasSplitBatch() {
    Batch last = batch;
    return last != null && last.isSplit();
  }

  /**
   * Forgets the last batch. That is safe at the start of a poll, because Connect sends the rest of
   * an interrupted batch before it polls again.
   */
  public void forgetBatch() {
    batch = null;
  }

  /**
   * Returns why a record was not published, after {@code commitRecord} has reported it without
   * metadata. The result says whether the cause is an <i>outage</i>, which is a problem that would
   * affect any record of the topic.
   *
   * <p>{@code OutboxInterceptor} supplies the producer's error. Without the interceptor, this
   * method has to guess. It assumes an outage only if both of these conditions hold:
   *
   * <ul>
   *   <li>{@code commitRecord} runs on a thread other than the task's, which suggests that the
   *       refusal came from the broker. A record that is reported on the task's thread has never
   *       reached the broker.
   *   <li>The record is too small to have been refused for its size ({@code isSmall}).
   * </ul>
   */
  public Refusal takeRefusal(boolean isSmall) {
    Refusal refusal =
        link != null ? link.takeRefusal(isTaskThread()) : new Refusal(!isTaskThread() && isSmall);
    Batch last = batch;
    if (last != null) {
      last.refused(refusal);
    }
    return refusal;
  }

  /**
   * Whether Connect has closed the producer, which it does when it has given up waiting for a task.
   */
  public boolean hasClosedProducer() {
    // OutboxInterceptor knows for certain whether the producer is closed. Without the interceptor,
    // check whether the producer's metrics have disappeared, because closing a producer removes
    // them. After a restart of the task, that check can mistake the new producer for a closed one.
    // The old and the new producer use the same metric names, so an old producer that closes late
    // removes the new producer's metrics.
    return link != null ? link.isClosed() : hadMetrics && Double.isNaN(metrics.errors());
  }

  /**
   * Whether the task's thread is blocked in a send to a topic that the producer does not know. This
   * method inspects the thread's stack, because no documented API shows that state unless the
   * producer has {@code OutboxInterceptor}.
   */
  public boolean isWaitingForMetadata() {
    return hasFrame(frame -> frame.getMethodName().equals("waitOnMetadata"));
  }

  private boolean hasFrame(Predicate<StackTraceElement> condition) {
    Thread thread = taskThread;
    return thread != null && Stream.of(thread.getStackTrace()).anyMatch(condition);
  }
}
