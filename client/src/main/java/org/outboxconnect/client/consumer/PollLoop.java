package org.outboxconnect.client.consumer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.jspecify.annotations.Nullable;

/**
 * Polls on its thread while the worker works, so that the group never waits for a handler: as long
 * as there is a batch in work, all partitions are paused. For one thread.
 */
final class PollLoop implements ConsumerRebalanceListener {

  private static final Logger LOG = System.getLogger(PollLoop.class.getName());
  private static final Duration IDLE_POLL = Duration.ofMillis(200);
  private static final Duration BUSY_POLL = Duration.ofMillis(10);
  private static final Duration BUSY_WAIT = Duration.ofMillis(100);
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(5);
  private static final Duration IDLE_CHECK = Duration.ofSeconds(10);

  private final Settings settings;
  private final Consumer<byte[], byte[]> consumer;
  private final Worker worker;
  private final Stop closing;
  private final Bookmarks bookmarks;
  private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
  private @Nullable Batch inWork;
  private long checkDueAt = System.nanoTime();

  PollLoop(
      Settings settings,
      Consumer<byte[], byte[]> consumer,
      Bookmarks bookmarks,
      Worker worker,
      Stop closing) {
    this.bookmarks = bookmarks;
    this.settings = settings;
    this.consumer = consumer;
    this.worker = worker;
    this.closing = closing;
  }

  /** Returns when {@code closing} was requested; what failed is thrown. */
  void run() {
    consumer.subscribe(settings.topics(), this);
    while (!closing.isRequested()) {
      if (inWork == null) {
        commit();
        begin(poll(IDLE_POLL));
      } else if (inWork.awaitEnd(BUSY_WAIT)) {
        settle(inWork);
        if (!closing.isRequested()) {
          begin(poll(Duration.ZERO)); // of a backlog, the next records are there already
        }
      } else {
        putBack(poll(BUSY_POLL));
      }
    }
  }

  private ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
    try {
      return consumer.poll(timeout);
    } catch (RetriableException | UnknownMemberIdException | StaleMemberEpochException e) {
      // The last two: the group has given us up while we asked where to begin. Polling joins again.
      LOG.log(Level.WARNING, "Polling failed, trying again: {0}", Failures.describe(e));
      closing.pause(settings.backoff().first());
      return ConsumerRecords.empty();
    }
  }

  /** Without records, an empty batch checks the database after an assignment and now and then. */
  private void begin(ConsumerRecords<byte[], byte[]> records) {
    if (!verifyPositions(records) || (records.isEmpty() && System.nanoTime() - checkDueAt < 0)) {
      return;
    }
    checkDueAt = System.nanoTime() + IDLE_CHECK.toNanos();
    ifOurs(consumer.assignment(), each -> consumer.pause(List.of(each)));
    Map<TopicPartition, Long> ends = new HashMap<>();
    ifOurs(records.partitions(), each -> ends.put(each, consumer.position(each)));
    start(new Batch(records, ends, bookmarks.checkpoints()));
  }

  /** Returns false if the records must not be handled; they are then polled again. */
  private boolean verifyPositions(ConsumerRecords<byte[], byte[]> records) {
    try {
      if (bookmarks.load()) {
        checkDueAt = System.nanoTime();
      }
    } catch (RetriableException | UnknownMemberIdException | StaleMemberEpochException e) {
      LOG.log(Level.WARNING, "Cannot read committed offsets, retrying: {0}", Failures.describe(e));
      seekBack(records);
      return false;
    }
    Set<TopicPartition> recreated = bookmarks.recreated();
    if (!recreated.isEmpty()) {
      seekBack(records);
      uncommitted.keySet().removeAll(recreated);
      ifOurs(recreated, each -> consumer.seekToBeginning(List.of(each)));
    }
    return recreated.isEmpty();
  }

  /** The worker prepares the batch while the offsets of the one before are committed. */
  private void start(Batch batch) {
    inWork = batch;
    worker.start(batch);
    boolean isWanted = false;
    try {
      isWanted = commit() && !closing.isRequested();
    } finally {
      if (!isWanted) {
        worker.stop();
      }
      batch.giveTurn();
    }
  }

  /** All partitions are paused, so there should be none; but none may be lost either. */
  private void putBack(ConsumerRecords<byte[], byte[]> records) {
    seekBack(records);
    ifOurs(records.partitions(), each -> consumer.pause(List.of(each)));
  }

  private void seekBack(ConsumerRecords<byte[], byte[]> records) {
    ifOurs(
        records.partitions(), each -> consumer.seek(each, records.records(each).get(0).offset()));
  }

  /**
   * Does something with each partition that is there. Under the consumer protocol one can be taken
   * away at any moment, not only while this thread polls; what is done to it then is no use.
   */
  private static void ifOurs(
      Collection<TopicPartition> partitions, java.util.function.Consumer<TopicPartition> action) {
    for (TopicPartition partition : partitions) {
      try {
        action.accept(partition);
      } catch (IllegalStateException gone) {
        LOG.log(Level.DEBUG, "Partition {0} is gone: {1}", partition, Failures.describe(gone));
      }
    }
  }

  private void settle(Batch ended) {
    inWork = null;
    noteFinished(ended);
    ended.failure().ifPresent(PollLoop::fail);
    Map<TopicPartition, Long> next = ended.next();
    next.keySet().removeIf(ended::isWhole);
    next.forEach(
        (partition, offset) -> ifOurs(Set.of(partition), each -> consumer.seek(each, offset)));
    ended.rewinds().forEach(this::rewind);
    ifOurs(consumer.assignment(), each -> consumer.resume(List.of(each)));
  }

  /** Returns to the position that the database has, or to the beginning if it has none. */
  private void rewind(TopicPartition partition, OptionalLong finishedTo) {
    LOG.log(
        Level.WARNING,
        "Inbox consumer [{0}] reads {1} again from {2}, because its database has lost committed"
            + " transactions (restore or failover). Records that Kafka has deleted since are lost",
        settings.name(),
        partition,
        finishedTo.isPresent() ? "offset " + finishedTo.getAsLong() : "the beginning");
    uncommitted.remove(partition);
    bookmarks.setCheckpoint(partition, finishedTo.orElse(0));
    ifOurs(
        Set.of(partition),
        each ->
            finishedTo.ifPresentOrElse(
                offset -> consumer.seek(each, offset),
                () -> consumer.seekToBeginning(List.of(each))));
  }

  private static void fail(Throwable failure) {
    if (failure instanceof InboxConsumerException explained) {
      throw explained;
    }
    throw new InboxConsumerException(
        "The inbox consumer failed: %s".formatted(Failures.describe(failure)), failure);
  }

  private void noteFinished(Batch batch) {
    batch
        .next()
        .forEach(
            (partition, next) -> {
              bookmarks.setCheckpoint(partition, batch.checkpoint(partition));
              uncommitted.put(partition, bookmarks.offset(partition, next));
            });
  }

  /**
   * What can't be committed now is tried again; until then it would come again after a restart.
   *
   * @return false if it turns out that the partitions belong to others
   */
  private boolean commit() {
    if (uncommitted.isEmpty()) {
      return true;
    }
    try {
      consumer.commitSync(uncommitted, COMMIT_TIMEOUT);
      uncommitted.clear();
    } catch (CommitFailedException e) {
      LOG.log(
          Level.WARNING,
          "The group has given the partitions to others before offsets were committed");
      uncommitted.clear();
      return false;
    } catch (RetriableException | RebalanceInProgressException e) {
      LOG.log(Level.INFO, "Offsets were not committed, trying again: {0}", Failures.describe(e));
    }
    return true;
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    // The consumer protocol lists a partition for a moment after revoking it, so a stale
    // bookmark may have been loaded.
    bookmarks.forget(partitions);
    if (inWork != null) {
      ifOurs(partitions, each -> consumer.pause(List.of(each)));
    }
    logChange("was given", partitions);
    settings.listener().tell(told -> told.partitionsAssigned(partitions.size()));
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    if (inWork != null && inWork.touches(partitions)) {
      worker.stop();
      if (!inWork.awaitEnd(settings.kafka().patience())) {
        LOG.log(
            Level.WARNING,
            "Partitions are revoked while their records are still being handled; whoever has them"
                + " now waits for that transaction");
      }
      noteFinished(inWork);
    }
    commit();
    forget(partitions);
    logChange("has given back", partitions);
    settings.listener().tell(told -> told.partitionsRevoked(partitions.size(), false));
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    if (inWork != null && inWork.touches(partitions)) {
      worker.stop(); // others have them by now, and count their own attempts
    }
    forget(partitions);
    logChange("has lost", partitions);
    settings.listener().tell(told -> told.partitionsRevoked(partitions.size(), true));
  }

  private void logChange(String change, Collection<TopicPartition> partitions) {
    if (!partitions.isEmpty()) {
      LOG.log(Level.INFO, "Inbox consumer [{0}] {1} {2}", settings.name(), change, partitions);
    }
  }

  private void forget(Collection<TopicPartition> partitions) {
    bookmarks.forget(partitions);
    uncommitted.keySet().removeAll(partitions);
    if (inWork != null) {
      inWork.forget(partitions);
    }
  }

  /** Lets the transaction in work end, or breaks it, and commits what is finished. */
  void end() {
    if (inWork != null) {
      worker.stop();
      if (!inWork.awaitEnd(settings.kafka().patience())) {
        breakOff(inWork);
      }
      noteFinished(inWork);
      inWork = null;
    }
    commit();
  }

  private void breakOff(Batch batch) {
    LOG.log(Level.WARNING, "The handler doesn't end; it is interrupted");
    worker.interrupt();
    if (!batch.awaitEnd(AFTER_INTERRUPT)) {
      worker.abort();
      if (!batch.awaitEnd(AFTER_INTERRUPT)) {
        LOG.log(Level.WARNING, "The handler doesn't end even so; its thread is left behind");
      }
    }
  }
}
