package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.HandlerThread;
import org.outboxconnect.client.consumer.internal.processing.Processor;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;

/**
 * Processes the keys of each partition in parallel. The {@link KeyScheduler} decides which records
 * may run, and the thread pool in {@link Lanes} calls the application's handler for them. A
 * partition is <em>open</em> once the scheduler tracks it.
 *
 * <p>The table {@code inbox_progress} stores the offset up to which each partition is finished.
 * {@link #process} does not call the handler. It only advances that offset over the finished
 * records of earlier batches, and adds the new batch's records to the scheduler.
 *
 * <p>The table also reveals two kinds of failure:
 *
 * <ul>
 *   <li>A restore or a failover of the database can undo finished records. A partition's
 *       <em>checkpoint</em> is an offset that the table is known to have reached. If the table is
 *       later below the checkpoint, the database has lost transactions. {@link Restored} is then
 *       thrown, and the consumer reads the records again.
 *   <li>The consumer's process can crash. A partition's <em>in-flight mark</em> is the range of
 *       offsets that are being processed. It is stored in the table, and an orderly stop removes
 *       it. If the next process finds such a mark, it knows that the previous process crashed.
 * </ul>
 */
public final class ParallelProcessor implements Processor {

  static final ReadAhead.Limit READ_AHEAD = new ReadAhead.Limit(20_000, 32 << 20);

  private static final Logger LOG = System.getLogger(ParallelProcessor.class.getName());
  private static final Duration PASS_INTERVAL = Duration.ofMillis(100);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration FULL_WARNING_INTERVAL = Duration.ofMinutes(1);
  private static final Duration POLL_WHILE_RUNNING = Duration.ofMillis(10);
  private static final Duration POLL_WHILE_WAITING = Duration.ofMillis(50);

  private final Settings settings;
  private final ConsumerDatabase database;
  private final InboxRows rows;
  private final Lanes lanes;
  private final Admission admission;
  private volatile long passDueAt = System.nanoTime();
  private volatile long fullWarningDueAt = System.nanoTime();
  private long checkDueAt = System.nanoTime();

  /**
   * The offsets that the last batch reported as safe to commit to Kafka. Between two batches, a
   * thread of the pool can also advance {@code inbox_progress}. {@link #wantsBatch} notices that by
   * comparing these offsets with the current ones.
   */
  private volatile Map<TopicPartition, Long> reported = Map.of();

  /** Creates the processor. The database is the one of the worker's thread. */
  public ParallelProcessor(Shared shared, ConsumerDatabase database, DeadLetterTopic topic) {
    this.settings = shared.settings();
    this.database = database;
    this.rows = new InboxRows(settings, database);
    this.lanes = new Lanes(shared, topic, READ_AHEAD);
    this.admission = new Admission(settings, database, lanes);
  }

  @Override
  public void process(Batch batch) {
    try {
      requireNoFailure();
      lanes.stopWaitingForOverdueSuspect(database);
      boolean hasPassed = pass(duePasses());
      if (!hasPassed || !batch.records().isEmpty() || System.nanoTime() - checkDueAt >= 0) {
        if (batch.checksAll()) {
          checkDueAt = System.nanoTime() + CHECK_INTERVAL.toNanos();
        }
        Map<TopicPartition, Standing> open = lanes.ask(OpenPartitions::standings);
        report(batch, open);
        admission.admit(batch, open);
      }
    } catch (Restored restored) {
      readAgain(batch);
    } finally {
      report(batch, lanes.ask(OpenPartitions::standings));
    }
  }

  /** Returns all passes once in each interval, and otherwise those for which a partition waits. */
  private List<Pass<Pending>> duePasses() {
    if (System.nanoTime() - passDueAt < 0) {
      return lanes.ask(OpenPartitions::awaitedPasses);
    }
    passDueAt = System.nanoTime() + PASS_INTERVAL.toNanos();
    return lanes.ask(OpenPartitions::passes);
  }

  private void requireNoFailure() {
    Throwable fatal = lanes.fatal();
    if (fatal instanceof Error error) {
      throw error;
    } else if (fatal != null) {
      throw fatal instanceof RuntimeException unchecked
          ? unchecked
          : new IllegalStateException(fatal);
    } else if (lanes.isRestored()) {
      throw new Restored();
    }
  }

  /**
   * Advances {@code inbox_progress} over finished records, and returns whether there were any.
   *
   * @throws Restored if the inbox has lost the row of one of those records, or {@code
   *     inbox_progress} is below a checkpoint
   */
  private boolean pass(List<Pass<Pending>> passes) {
    if (passes.isEmpty()) {
      return false;
    }
    Map<TopicPartition, Long> ends = new HashMap<>();
    Map<TopicPartition, Long> checkpoints = new HashMap<>();
    List<Pending> own = new ArrayList<>();
    List<Pending> ofTenants = new ArrayList<>();
    for (Pass<Pending> pass : passes) {
      ends.put(pass.partition(), pass.end());
      checkpoints.put(pass.partition(), pass.checkpoint());
      pass.rows().forEach(record -> (record.isOfTenant ? ofTenants : own).add(record));
    }
    database.execute(tables -> {
      rows.require(tables.connection(), own);
      tables.progress().finish(ends, partition -> checkpoints.getOrDefault(partition, 0L));
    });
    // The application's MessageContext can put inbox rows into a tenant's database. The transaction
    // above runs in the consumer's own database, so it cannot check that those rows still exist.
    // They are checked here instead, after inbox_progress has advanced. That is safe if the two
    // databases share a server. Suppose that a failover undoes one of the rows after this check.
    // The advance of inbox_progress was committed later than that row, so the failover undoes the
    // advance too. The table is then below the new checkpoint, which reveals the loss.
    rows.requireInContexts(ofTenants);
    lanes.change(open -> passes.forEach(open::passed));
    return true;
  }

  private void report(Batch batch, Map<TopicPartition, Standing> standings) {
    standings.forEach((partition, standing) ->
        batch.report(partition, standing.committable(), standing.checkpoint()));
    reported = committable(standings);
  }

  private static Map<TopicPartition, Long> committable(Map<TopicPartition, Standing> standings) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    standings.forEach((partition, standing) -> offsets.put(partition, standing.committable()));
    return offsets;
  }

  /**
   * Drops all records from the scheduler, and makes the consumer read them again from the offsets
   * that are safe to commit. If {@code inbox_progress} has also fallen below a checkpoint, the next
   * batch rewinds the partition further.
   */
  private void readAgain(Batch batch) {
    lanes.setRestored(true);
    Map<TopicPartition, Standing> standings = lanes.ask(OpenPartitions::standings);
    lanes.stop(standings.keySet());
    lanes.change(open -> open.close(standings.keySet()));
    lanes.setRestored(false);
    standings.forEach((partition, standing) -> {
      Range polled = batch.ranges().get(partition);
      long firstPolled = polled == null ? Long.MAX_VALUE : polled.first();
      batch.continueAt(partition, Math.min(standing.committable(), firstPolled));
    });
    report(batch, standings);
    if (!standings.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] reads the records after its committed offsets again, because it cannot confirm that all of them are still applied (restore or failover)",
          settings.name());
      unmark(standings);
    }
  }

  /**
   * Removes the in-flight marks, so that an orderly stop does not look like a crash.
   *
   * <p>The mark of an earlier crash stays while its records are unfinished, so that the partition's
   * next owner notes their calls too; see {@link CrashedRange}.
   */
  private void unmark(Map<TopicPartition, Standing> standings) {
    Map<TopicPartition, Long> crashed = new HashMap<>();
    standings.forEach((partition, standing) -> {
      if (standing.crashedTo() > 0) {
        crashed.put(partition, standing.crashedTo());
      }
    });
    database.execute(tables -> {
      tables.progress().cancel(standings.keySet());
      if (!crashed.isEmpty()) {
        tables.progress().mark(crashed);
      }
    });
  }

  @Override
  public void stopStarting() {
    lanes.stopStarting();
  }

  @Override
  public boolean drain(Collection<TopicPartition> partitions) {
    lanes.change(open -> open.drain(partitions));
    lanes.stop(partitions);
    return !partitions.isEmpty();
  }

  @Override
  public Set<TopicPartition> busyPartitions() {
    return lanes.busyPartitions();
  }

  @Override
  public void handOver(Batch batch, Collection<TopicPartition> partitions, long deadline) {
    // drain() has already stopped the pool's work on these partitions. Stop it again, because the
    // previous batch can have started a redrive since then.
    lanes.stop(partitions);
    if (lanes.fatal() == null) {
      // A suspect's call may outlast the handover, which must not look like a crash.
      lanes.takeBackAttempt(partitions, database);
    }
    lanes.awaitIdle(partitions, deadline);
    try {
      pass(
          lanes.ask(OpenPartitions::passes).stream()
              .filter(pass -> partitions.contains(pass.partition()))
              .toList());
    } catch (Restored restored) {
      lanes.setRestored(true);
    }
    Map<TopicPartition, Standing> standings = lanes.ask(OpenPartitions::standings);
    standings.keySet().retainAll(partitions);
    report(batch, standings);
    Throwable fatal = lanes.fatal();
    boolean hasCrashed = fatal != null && !(fatal instanceof InboxConsumerException);
    if (!standings.isEmpty() && !hasCrashed) {
      unmark(standings);
    }
  }

  @Override
  public void forget(Collection<TopicPartition> partitions) {
    lanes.change(open -> open.revoke(partitions));
    lanes.stop(partitions);
  }

  @Override
  public Duration pauseOf(TopicPartition partition) {
    if (lanes.wantsRecords(partition)) {
      return Duration.ZERO;
    }
    if (lanes.ask(open -> open.isFullBehindWaitingRecord(partition))) {
      warnOfFullPartition(partition);
    }
    return POLL_WHILE_WAITING;
  }

  private void warnOfFullPartition(TopicPartition partition) {
    long now = System.nanoTime();
    if (now - fullWarningDueAt >= 0) {
      fullWarningDueAt = now + FULL_WARNING_INTERVAL.toNanos();
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] reads no further records of {1}, because it has read as far as it may beyond a record that waits. The other keys of that partition now wait too",
          settings.name(),
          partition);
    }
  }

  @Override
  public boolean wantsBatch() {
    if (lanes.fatal() != null
        || lanes.isRestored()
        || lanes.overdueSuspect().isPresent()
        || lanes.ask(OpenPartitions::waitsForPass)) {
      return true;
    }
    return System.nanoTime() - passDueAt >= 0
        && lanes.ask(open -> open.hasPasses() || !committable(open.standings()).equals(reported));
  }

  @Override
  public Optional<Duration> patience() {
    if (lanes.isRunning() || lanes.ask(OpenPartitions::hasPasses)) {
      return Optional.of(POLL_WHILE_RUNNING);
    }
    return lanes.ask(OpenPartitions::hasRecords)
        ? Optional.of(POLL_WHILE_WAITING)
        : Optional.empty();
  }

  @Override
  public void resume() {
    lanes.resume();
  }

  @Override
  public List<HandlerThread> lanes() {
    return lanes.all().stream().map(lane -> new HandlerThread(lane.database, lane.thread)).toList();
  }

  @Override
  public void close() {
    lanes.close();
  }
}
