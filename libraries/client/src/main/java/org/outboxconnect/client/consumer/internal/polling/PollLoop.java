package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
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
 * Keeps polling while the worker is busy, so that a slow handler does not cause a rebalance. All
 * partitions are paused while a batch is in flight. Not thread-safe.
 */
final class PollLoop implements ConsumerRebalanceListener {

  private static final Logger LOG = System.getLogger(PollLoop.class.getName());
  private static final Duration IDLE_POLL = Duration.ofMillis(200);
  private static final Duration BUSY_POLL = Duration.ofMillis(10);
  private static final Duration BUSY_WAIT = Duration.ofMillis(100);
  private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(5);
  private static final Duration IDLE_CHECK = Duration.ofSeconds(10);

  private final Settings settings;
  private final Consumer<byte[], byte[]> consumer;
  private final Worker worker;
  private final Stop closing;
  private final Offsets offsets;
  private @Nullable Batch inFlight;
  private long checkDueAt = System.nanoTime();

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

  /** Subscribes, and polls until {@code closing} is requested. */
  void run() {
    consumer.subscribe(settings.topics(), this);
    while (!closing.isRequested()) {
      if (inFlight == null) {
        offsets.commit();
        begin(poll(resume()));
      } else if (inFlight.awaitEnd(BUSY_WAIT)) {
        settle(inFlight);
        if (!closing.isRequested()) {
          begin(poll(Duration.ZERO)); // with a backlog, the next records are buffered
        }
      } else {
        worker.watch();
        unread(poll(BUSY_POLL));
      }
    }
  }

  private ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
    try {
      return consumer.poll(timeout);
    } catch (RetriableException | UnknownMemberIdException | StaleMemberEpochException e) {
      // The last two mean that the group removed this member. The next poll rejoins.
      LOG.log(Level.WARNING, "Polling failed, retrying: {0}", Failures.describe(e));
      closing.pause(settings.backoff().first());
      return ConsumerRecords.empty();
    }
  }

  /**
   * Starts a batch with the polled records. If there are none, it starts an empty batch after an
   * assignment and periodically, which checks the database.
   */
  private void begin(ConsumerRecords<byte[], byte[]> records) {
    if (!verifyPositions(records) || (records.isEmpty() && System.nanoTime() - checkDueAt < 0)) {
      return;
    }
    checkDueAt = System.nanoTime() + IDLE_CHECK.toNanos();
    ifAssigned(consumer.assignment(), each -> consumer.pause(List.of(each)));
    Map<TopicPartition, Long> ends = new HashMap<>();
    ifAssigned(
        records.partitions(),
        each -> {
          long position = consumer.position(each);
          ends.put(each, position);
          worker.noteLogEnd(each, () -> position + consumer.currentLag(each).orElse(0));
        });
    start(new Batch(records, ends, offsets.checkpoints(), offsets.mirrored()));
  }

  /**
   * Checks that no position belongs to a deleted topic. Returns false if the records must not be
   * handled; they are then polled again.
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
   * Hands the batch to the worker, which prepares it while this thread commits the previous
   * offsets.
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
   * Runs the action for each partition, and skips those that are no longer assigned. Under the
   * consumer protocol a partition can be revoked at any time, not only during a poll.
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
    Map<TopicPartition, Long> next = ended.next();
    next.keySet().removeIf(ended::isFinished);
    next.forEach(
        (partition, offset) -> ifAssigned(Set.of(partition), each -> consumer.seek(each, offset)));
    ended.rewinds().forEach(this::rewind);
    resume();
  }

  /** Resumes the partitions that do not wait for a retry, and returns how long to poll. */
  private Duration resume() {
    Duration timeout = IDLE_POLL;
    for (TopicPartition partition : new HashSet<>(consumer.paused())) {
      Duration pause = worker.pauseOf(partition);
      if (pause.isZero()) {
        ifAssigned(Set.of(partition), each -> consumer.resume(List.of(each)));
      } else if (pause.compareTo(timeout) < 0) {
        timeout = pause.plusMillis(1); // Kafka rounds down
      }
    }
    return timeout;
  }

  /** Returns to the position that the database has, or to the beginning if it has none. */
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
    offsets.assigned(partitions);
    if (inFlight != null) {
      ifAssigned(partitions, each -> consumer.pause(List.of(each)));
    }
    logChange("was assigned", partitions);
    settings.report(listener -> listener.partitionsAssigned(partitions.size()));
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    if (inFlight != null && inFlight.touches(partitions)) {
      worker.stop();
      if (!inFlight.awaitEnd(settings.kafka().handlerGracePeriod())) {
        LOG.log(
            Level.WARNING,
            "Partitions are revoked while their records are still in flight; their new owner"
                + " waits for that transaction");
      }
      offsets.advance(inFlight);
    }
    offsets.commit();
    forget(partitions);
    logChange("has released", partitions);
    settings.report(listener -> listener.partitionsRevoked(partitions.size(), false));
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    if (inFlight != null && inFlight.touches(partitions)) {
      worker.stop(); // the new owner counts its own attempts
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
    offsets.revoked(partitions);
    worker.forget(partitions);
    if (inFlight != null) {
      inFlight.revoke(partitions);
    }
  }

  /** Waits for the open transaction or cancels it, then commits the finished offsets. */
  void shutDown() {
    if (inFlight != null) {
      worker.stop();
      if (!inFlight.awaitEnd(settings.kafka().handlerGracePeriod())) {
        cancel(inFlight);
      }
      offsets.advance(inFlight);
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
