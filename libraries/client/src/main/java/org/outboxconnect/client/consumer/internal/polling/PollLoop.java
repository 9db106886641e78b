package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.outboxconnect.client.consumer.ConsumerState;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.processing.Batch;

/**
 * Polls Kafka, and hands the records of each poll as a {@link Batch} to the {@link Worker}, which
 * processes them on another thread. If a batch takes long, the loop pauses all partitions and keeps
 * polling, so that a slow handler does not cause a rebalance. Only {@link #state} is thread-safe.
 */
final class PollLoop implements ConsumerRebalanceListener {

  private static final Logger LOG = System.getLogger(PollLoop.class.getName());
  private static final Duration IDLE_POLL = Duration.ofMillis(200);
  private static final Duration BUSY_POLL = Duration.ofMillis(10);
  private static final Duration BUSY_WAIT = Duration.ofMillis(100);
  private static final Duration IDLE_CHECK = Duration.ofSeconds(10);
  private static final Duration FULL_CHECK = Duration.ofSeconds(1);
  private static final Duration POSITION_CHECK = Duration.ofSeconds(1);

  private final Settings settings;
  private final Consumer<byte[], byte[]> consumer;
  private final TopicIdentities identities;
  private final Worker worker;
  private final Stop closing;
  private final Assignment assignment;
  private final Offsets offsets;
  private final InvalidPositions invalid;
  private final PartitionReader reader;
  private final Rewinds rewinds;
  private final Batches batches;
  private final LogEnds logEnds;
  private long checkDueAt = System.nanoTime();
  private long fullCheckDueAt = System.nanoTime();
  private long positionsDueAt = System.nanoTime();

  PollLoop(
      Settings settings,
      Consumer<byte[], byte[]> consumer,
      TopicIdentities identities,
      Worker worker,
      Stop closing) {
    this.settings = settings;
    this.consumer = consumer;
    this.identities = identities;
    this.worker = worker;
    this.closing = closing;
    assignment = new Assignment(consumer);
    offsets = new Offsets(settings.name(), consumer, identities);
    invalid = new InvalidPositions(identities);
    reader = new PartitionReader(settings, consumer, assignment, offsets, invalid, closing);
    rewinds = new Rewinds(settings, reader, offsets, invalid, identities, worker);
    batches = new Batches(settings, worker, offsets, closing);
    logEnds = new LogEnds(settings, consumer, worker);
  }

  /**
   * Subscribes to the topics, and polls until a stop is requested through {@code closing}, or until
   * the loop {@linkplain #needsNewClient needs a new client}.
   */
  void run() {
    consumer.subscribe(settings.topics(), this);
    while (!closing.isRequested() && !needsNewClient()) {
      if (!batches.isInFlight()) {
        offsets.commit();
        worker.watch();
        begin(reader.poll(pauseWaitingPartitions()));
        continue;
      }
      Optional<Batch> ended = batches.awaitEnd(BUSY_WAIT);
      if (ended.isPresent()) {
        continueAfter(ended.get());
      } else {
        worker.watch();
        assignment.pauseAll();
        // A paused consumer should return no records, but any that it does return must not be lost.
        reader.seekBack(reader.poll(BUSY_POLL));
      }
    }
  }

  /** Whether the caller has to run a new loop with a new client; see {@link Offsets}. */
  boolean needsNewClient() {
    return offsets.needsNewClient();
  }

  private void continueAfter(Batch ended) {
    ended.unread().forEach(reader::seek);
    ended.rewinds().forEach(rewinds::afterRestore);
    ended.truncations().forEach(rewinds::afterTruncation);
    if (!closing.isRequested()) {
      worker.watch();
      pauseWaitingPartitions();
      // Poll without waiting. If there is a backlog, the Kafka consumer has already buffered the
      // next records.
      begin(reader.poll(Duration.ZERO));
    }
  }

  /**
   * Pauses the partitions that cannot be read or for which the worker cannot accept records,
   * resumes the others, and returns the timeout for the next poll.
   */
  private Duration pauseWaitingPartitions() {
    Duration timeout = worker.patience().orElse(IDLE_POLL);
    Set<TopicPartition> waiting = new HashSet<>(invalid.problems().keySet());
    for (TopicPartition partition : assignment.partitions()) {
      Duration pause = worker.pauseOf(partition);
      if (!pause.isZero()) {
        waiting.add(partition);
        if (pause.compareTo(timeout) < 0) {
          // Add a millisecond, because Kafka rounds the timeout down to whole milliseconds.
          timeout = pause.plusMillis(1);
        }
      }
    }
    assignment.pauseOnly(waiting::contains);
    return timeout;
  }

  /**
   * Starts a batch with the polled records. If there are no records, this method may start an empty
   * batch, in which the worker checks the database, for example for committed transactions that a
   * restore has undone. An empty batch is started after partitions have been assigned, and at
   * regular intervals. One is also started when the worker has progress or a failure to report,
   * because the worker can report only through a batch.
   */
  private void begin(Poll poll) {
    if (!verifyTopics(poll)) {
      return;
    }
    poll.epochs().forEach((each, epoch) -> offsets.cursor(each).ifPresent(it -> it.readIn(epoch)));
    rewinds.checkRanges();
    Map<TopicPartition, Long> truncated = rewinds.truncated();
    if (!truncated.isEmpty()) {
      reader.seekBack(poll);
      batches.startTruncation(truncated);
      return;
    }
    advanceIdlePartitions(poll);
    boolean isCheckDue = System.nanoTime() - checkDueAt >= 0;
    if (poll.records().isEmpty() && !isCheckDue && !worker.wantsBatch()) {
      return;
    }
    checkDueAt = System.nanoTime() + IDLE_CHECK.toNanos();
    Map<TopicPartition, Long> positions = reader.positions(poll.records().keySet());
    logEnds.report(positions);
    poll.records()
        .forEach(
            (each, own) -> offsets.cursor(each).ifPresent(it -> it.beginAt(own.get(0).offset())));
    // With many partitions, checking those without records would slow every batch down.
    boolean checksAll =
        isCheckDue || poll.records().isEmpty() || System.nanoTime() - fullCheckDueAt >= 0;
    if (checksAll) {
      fullCheckDueAt = System.nanoTime() + FULL_CHECK.toNanos();
    }
    batches.start(
        new Batch(poll.records(), positions, offsets.checkpoints(), offsets.mirrored(), checksAll));
  }

  /**
   * Checks that none of the consumer's positions is an offset in a topic that has since been
   * deleted and recreated, and removes the records of such a topic from the poll. Returns false if
   * none of the records may be handled; they are then polled again.
   */
  private boolean verifyTopics(Poll poll) {
    try {
      if (offsets.load(assignment.partitions())) {
        checkDueAt = System.nanoTime();
      }
    } catch (RetriableException | UnknownMemberIdException | StaleMemberEpochException e) {
      LOG.log(Level.WARNING, "Cannot read committed offsets, retrying: {0}", Failures.describe(e));
      reader.seekBack(poll);
      return false;
    }
    Set<TopicPartition> recreated = offsets.recreated();
    if (!recreated.isEmpty()) {
      recreated.forEach(poll::remove);
      rewinds.afterRecreation(recreated);
    }
    return !needsNewClient();
  }

  /**
   * Advances the offsets of partitions without unfinished records to the consumer's position. A
   * poll passes transaction markers and aborted records without returning them, so they would
   * otherwise count as lag until the partition's next record.
   */
  private void advanceIdlePartitions(Poll poll) {
    if (System.nanoTime() - positionsDueAt < 0) {
      return;
    }
    List<TopicPartition> idle =
        assignment.partitions().stream()
            .filter(each -> !poll.records().containsKey(each) && !invalid.contains(each))
            .filter(each -> offsets.cursor(each).filter(Cursor::mayCommitPosition).isPresent())
            .toList();
    reader
        .positions(idle)
        .forEach((each, position) -> offsets.cursor(each).ifPresent(it -> it.idleAt(position)));
    positionsDueAt = System.nanoTime() + POSITION_CHECK.toNanos();
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    assignment.add(partitions);
    if (batches.isInFlight()) {
      assignment.pauseAll();
    }
    // Leave it to the next polls to find the new partitions' positions.
    positionsDueAt = System.nanoTime() + POSITION_CHECK.toNanos();
    logChange("was assigned", partitions);
    settings.report(listener -> listener.partitionsAssigned(partitions.size()));
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    batches.handOver(partitions);
    forget(partitions);
    logChange("has released", partitions);
    settings.report(listener -> listener.partitionsRevoked(partitions.size(), false));
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    batches.abandon(partitions);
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
    assignment.remove(partitions);
    offsets.revoked(partitions);
    reader.revoked(partitions);
    batches.revoked(partitions);
  }

  /** Returns what is currently delaying the consumer. */
  ConsumerState state() {
    Set<String> waiting = new HashSet<>(worker.waitingPartitions());
    waiting.addAll(invalid.waiting());
    return new ConsumerState(worker.handlerTime(), waiting, identities.missing());
  }

  /**
   * Waits for the open transactions or cancels them, then commits the offsets of the processed
   * records.
   */
  void shutDown() {
    batches.shutDown(assignment.partitions());
  }
}
