package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.Worker;
import org.outboxconnect.client.internal.TestResets;

/**
 * Polls Kafka, and hands the records of each poll as a {@link Batch} to the {@link Worker}, which
 * processes them on another thread. The loop keeps polling while the worker is busy, so that a slow
 * handler does not cause a rebalance. All partitions are paused while the worker has a batch. Not
 * thread-safe.
 */
final class PollLoop implements ConsumerRebalanceListener {

  private static final Logger LOG = System.getLogger(PollLoop.class.getName());
  private static final Duration IDLE_POLL = Duration.ofMillis(200);
  private static final Duration BUSY_POLL = Duration.ofMillis(10);
  private static final Duration BUSY_WAIT = Duration.ofMillis(100);
  private static final Duration LOG_END_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(5);
  private static final Duration UNTIL_CANCELLED = Duration.ofHours(1);
  private static final Duration IDLE_CHECK = Duration.ofSeconds(10);

  private final Settings settings;
  private final Consumer<byte[], byte[]> consumer;
  private final Worker worker;
  private final Stop closing;
  private final Offsets offsets;
  private final Set<TopicPartition> assigned = new HashSet<>();
  private @Nullable Batch inFlight;
  private boolean isShutDown;
  private long checkDueAt = System.nanoTime();
  private long logEndsDueAt = System.nanoTime();

  PollLoop(
      Settings settings,
      Consumer<byte[], byte[]> consumer,
      Offsets offsets,
      Worker worker,
      Stop closing) {
    this.offsets = offsets;
    this.settings = settings;
    this.consumer = consumer;
    this.worker = worker;
    this.closing = closing;
  }

  /** Subscribes to the topics, and polls until a stop is requested through {@code closing}. */
  void run() {
    consumer.subscribe(settings.topics(), this);
    while (!closing.isRequested()) {
      if (inFlight == null) {
        offsets.commit();
        worker.watch();
        begin(poll(resume()));
      } else if (inFlight.awaitEnd(BUSY_WAIT)) {
        settle(inFlight);
        if (!closing.isRequested()) {
          worker.watch();
          // Poll without waiting. If there is a backlog, the Kafka consumer has already buffered
          // the next records.
          begin(poll(Duration.ZERO));
        }
      } else {
        worker.watch();
        unread(poll(BUSY_POLL));
      }
    }
  }

  private ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
    try {
      return ofAssigned(consumer.poll(timeout));
    } catch (RetriableException | UnknownMemberIdException | StaleMemberEpochException e) {
      // UnknownMemberIdException and StaleMemberEpochException mean that the group has removed this
      // consumer. The next poll rejoins the group.
      LOG.log(Level.WARNING, "Polling failed, retrying: {0}", Failures.describe(e));
      closing.pause(settings.backoff().first());
      return ConsumerRecords.empty();
    }
  }

  /**
   * Returns the records, or none of them if some belong to a partition that this consumer has lost.
   * In that case, the consumer seeks back, so that it polls the records of its remaining partitions
   * again.
   *
   * <p>With {@code group.protocol=consumer}, Kafka 4.2 can return records of a partition from the
   * same poll that reports the loss of that partition. Suppose that the worker has not yet
   * processed record A, and that such a poll returns the later record B of the same partition. The
   * loss makes the worker drop A. If this method passed B on, B would be applied before A.
   */
  private ConsumerRecords<byte[], byte[]> ofAssigned(ConsumerRecords<byte[], byte[]> records) {
    if (assigned.containsAll(records.partitions())) {
      return records;
    }
    seekBack(records);
    return ConsumerRecords.empty();
  }

  /**
   * Starts a batch with the polled records. If there are no records, this method may start an empty
   * batch, in which the worker checks the database, for example for committed transactions that a
   * restore has undone. An empty batch is started after partitions have been assigned, and at
   * regular intervals. One is also started when the worker has progress or a failure to report,
   * because the worker can report only through a batch.
   */
  private void begin(ConsumerRecords<byte[], byte[]> records) {
    if (!verifyPositions(records)) {
      return;
    }
    boolean isCheckDue = System.nanoTime() - checkDueAt >= 0;
    if (records.isEmpty() && !isCheckDue && !worker.wantsBatch()) {
      return;
    }
    checkDueAt = System.nanoTime() + IDLE_CHECK.toNanos();
    ifAssigned(consumer.assignment(), each -> consumer.pause(List.of(each)));
    Map<TopicPartition, Long> ends = new HashMap<>();
    ifAssigned(records.partitions(), each -> ends.put(each, consumer.position(each)));
    noteLogEnds(ends);
    start(new Batch(records, ends, offsets.checkpoints(), offsets.mirrored()));
  }

  /**
   * Reports the end offsets of the polled partitions to the worker.
   *
   * <p>The worker needs these offsets during an outage of a service that the handler calls. During
   * such an outage, a failed record can wait for the service without using up its attempts. The
   * setting {@code maxWait} limits that wait. Suppose that record A has waited for the whole {@code
   * maxWait}, while record B was behind A in the partition. B has then been delayed too, so B must
   * not wait again if it fails later. The partition's end offset during the outage tells the worker
   * which records were delayed like B.
   *
   * <p>With the setting {@code parallelKeys}, a partition can stay paused for the whole outage, so
   * no poll reveals its end offset. This method therefore also asks the brokers for the end offsets
   * from time to time.
   */
  private void noteLogEnds(Map<TopicPartition, Long> positions) {
    ifAssigned(
        positions.keySet(),
        each ->
            worker.noteLogEnd(
                each,
                () -> positions.getOrDefault(each, 0L) + consumer.currentLag(each).orElse(0)));
    Set<TopicPartition> waiting = worker.partitionsWithOutage();
    if (settings.parallelKeys() > 0
        && !waiting.isEmpty()
        && System.nanoTime() - logEndsDueAt >= 0) {
      logEndsDueAt = System.nanoTime() + IDLE_CHECK.toNanos();
      try {
        consumer
            .endOffsets(waiting, LOG_END_TIMEOUT)
            .forEach((partition, end) -> worker.noteLogEnd(partition, () -> end));
      } catch (RetriableException e) {
        LOG.log(Level.DEBUG, "Cannot read the end offsets: {0}", Failures.describe(e));
      }
    }
  }

  /**
   * Checks that none of the consumer's positions is an offset in a topic that has since been
   * deleted and recreated. Returns false if the records must not be handled; they are then polled
   * again.
   */
  private boolean verifyPositions(ConsumerRecords<byte[], byte[]> records) {
    try {
      if (offsets.load()) {
        checkDueAt = System.nanoTime();
      }
    } catch (RetriableException | UnknownMemberIdException | StaleMemberEpochException e) {
      LOG.log(Level.WARNING, "Cannot read committed offsets, retrying: {0}", Failures.describe(e));
      seekBack(records);
      return false;
    }
    Set<TopicPartition> recreated = offsets.recreated();
    if (!recreated.isEmpty()) {
      seekBack(records);
      worker.forget(recreated);
      ifAssigned(recreated, each -> consumer.seekToBeginning(List.of(each)));
    }
    return recreated.isEmpty();
  }

  /**
   * Hands the batch to the worker, which prepares it while this thread commits the offsets of the
   * previous batch. Once that commit has succeeded or failed, this method calls {@link
   * Batch#release}, which lets the worker call the handler. The handler has to wait for the commit
   * so that a crash can be traced to the right records, as {@link Batch#release} explains.
   */
  private void start(Batch batch) {
    inFlight = batch;
    worker.start(batch);
    boolean proceed = false;
    try {
      proceed = offsets.commit() && !closing.isRequested();
    } finally {
      if (!proceed) {
        worker.stop();
      }
      batch.release();
    }
  }

  /**
   * Seeks back to these records and pauses their partitions. A paused consumer should return no
   * records, but any that it does return must not be lost.
   */
  private void unread(ConsumerRecords<byte[], byte[]> records) {
    seekBack(records);
    ifAssigned(records.partitions(), each -> consumer.pause(List.of(each)));
  }

  private void seekBack(ConsumerRecords<byte[], byte[]> records) {
    ifAssigned(
        records.partitions(), each -> consumer.seek(each, records.records(each).get(0).offset()));
  }

  /**
   * Runs the action for each partition, and skips those that are no longer assigned. With {@code
   * group.protocol=consumer}, a partition can be revoked at any time, not only during a poll.
   */
  private static void ifAssigned(
      Collection<TopicPartition> partitions, java.util.function.Consumer<TopicPartition> action) {
    for (TopicPartition partition : partitions) {
      try {
        action.accept(partition);
      } catch (IllegalStateException gone) {
        LOG.log(
            Level.DEBUG,
            "Partition {0} is no longer assigned: {1}",
            partition,
            Failures.describe(gone));
      }
    }
  }

  private void settle(Batch ended) {
    inFlight = null;
    offsets.advance(ended);
    Throwable failure = ended.failure().orElse(null);
    if (failure != null) {
      throw failure instanceof InboxConsumerException explained
          ? explained
          : new InboxConsumerException(
              "The inbox consumer failed: " + Failures.describe(failure), failure);
    }
    ended
        .unread()
        .forEach(
            (partition, offset) ->
                ifAssigned(Set.of(partition), each -> consumer.seek(each, offset)));
    ended.rewinds().forEach(this::rewind);
    resume();
  }

  /**
   * Resumes the paused partitions for which the worker can accept records, and returns the timeout
   * for the next poll.
   */
  private Duration resume() {
    Duration timeout = worker.patience().orElse(IDLE_POLL);
    for (TopicPartition partition : new HashSet<>(consumer.paused())) {
      Duration pause = worker.pauseOf(partition);
      if (pause.isZero()) {
        ifAssigned(Set.of(partition), each -> consumer.resume(List.of(each)));
      } else if (pause.compareTo(timeout) < 0) {
        // Add a millisecond, because Kafka rounds the timeout down to whole milliseconds.
        timeout = pause.plusMillis(1);
      }
    }
    return timeout;
  }

  /**
   * Seeks back after the database has lost committed transactions, for example in a restore, so
   * that the records of those transactions are applied again. The partition is read again from its
   * offset in the table {@code inbox_progress}, or from the beginning if that table has no row for
   * the partition.
   */
  private void rewind(TopicPartition partition, OptionalLong finishedTo) {
    LOG.log(
        Level.WARNING,
        "Inbox consumer [{0}] reads {1} again from {2}, because its database has lost committed"
            + " transactions (restore or failover). Records that Kafka has deleted since are lost{3}",
        settings.name(),
        partition,
        finishedTo.isPresent() ? "offset " + finishedTo.getAsLong() : "the beginning",
        finishedTo.isPresent()
            ? ""
            : ". [Hint: inbox_progress has no row for it. %s]"
                .formatted(TestResets.AFTER_TRUNCATE));
    worker.forget(Set.of(partition));
    offsets.rewind(partition, finishedTo.orElse(0));
    ifAssigned(
        Set.of(partition),
        each ->
            finishedTo.ifPresentOrElse(
                offset -> consumer.seek(each, offset),
                () -> consumer.seekToBeginning(List.of(each))));
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    assigned.addAll(partitions);
    offsets.assigned(partitions);
    if (inFlight != null) {
      ifAssigned(partitions, each -> consumer.pause(List.of(each)));
    }
    logChange("was assigned", partitions);
    settings.report(listener -> listener.partitionsAssigned(partitions.size()));
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    List<Batch> open = new ArrayList<>();
    if (inFlight != null && inFlight.touches(partitions)) {
      open.add(inFlight);
    }
    if (!isShutDown) {
      // The grace period is the time for which a rebalance waits for the worker. Running handlers
      // get four fifths of it, because the rest is needed to record the progress of the partitions.
      Duration patience = settings.kafka().handlerGracePeriod().multipliedBy(4).dividedBy(5);
      worker.handOver(partitions, patience).ifPresent(open::add);
    }
    if (!open.isEmpty()) {
      worker.stop();
      // Batches end in the order in which they started, so it is enough to wait for the last one.
      if (!open.get(open.size() - 1).awaitEnd(settings.kafka().handlerGracePeriod())
          || worker.busyPartitions().stream().anyMatch(partitions::contains)) {
        LOG.log(
            Level.WARNING,
            "Partitions are revoked while their records are still in flight; their new owner"
                + " waits for that transaction");
      }
      open.forEach(offsets::advance);
    }
    offsets.commit();
    forget(partitions);
    logChange("has released", partitions);
    settings.report(listener -> listener.partitionsRevoked(partitions.size(), false));
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    if (inFlight != null && inFlight.touches(partitions)) {
      // Stop the worker, so that it does not retry the records of the lost partitions. The
      // partitions' new owner makes and counts its own attempts.
      worker.stop();
    }
    forget(partitions);
    logChange("has lost", partitions);
    settings.report(listener -> listener.partitionsRevoked(partitions.size(), true));
  }

  private void logChange(String change, Collection<TopicPartition> partitions) {
    if (!partitions.isEmpty()) {
      LOG.log(Level.INFO, "Inbox consumer [{0}] {1} {2}", settings.name(), change, partitions);
    }
  }

  private void forget(Collection<TopicPartition> partitions) {
    assigned.removeAll(partitions);
    offsets.revoked(partitions);
    if (inFlight != null) {
      // Mark the partitions as revoked in the batch before worker.forget discards the worker's
      // state for them. Otherwise, the worker could still take records of these partitions from the
      // batch after that state has been discarded.
      inFlight.revoke(partitions);
    }
    worker.forget(partitions);
  }

  /**
   * Waits for the open transactions or cancels them, then commits the offsets of the processed
   * records.
   */
  void shutDown() {
    isShutDown = true;
    List<Batch> open = new ArrayList<>();
    if (inFlight != null) {
      open.add(inFlight);
    }
    Set<TopicPartition> all = new HashSet<>(assigned);
    // Also wait for partitions that are no longer assigned, if a handler is still running for them.
    all.addAll(worker.busyPartitions());
    worker.handOver(all, UNTIL_CANCELLED).ifPresent(open::add);
    if (!open.isEmpty()) {
      worker.stop();
      Batch last = open.get(open.size() - 1);
      if (!last.awaitEnd(settings.kafka().handlerGracePeriod())) {
        cancel(last);
      }
      open.forEach(offsets::advance);
      inFlight = null;
    }
    offsets.commit();
  }

  private void cancel(Batch batch) {
    LOG.log(Level.WARNING, "The handler has not returned; interrupting it");
    worker.interrupt();
    if (!batch.awaitEnd(AFTER_INTERRUPT)) {
      worker.abort();
      if (!batch.awaitEnd(AFTER_INTERRUPT)) {
        LOG.log(Level.WARNING, "The handler still has not returned; abandoning its thread");
      }
    }
  }
}
