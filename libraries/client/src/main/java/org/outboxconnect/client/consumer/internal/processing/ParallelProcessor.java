package org.outboxconnect.client.consumer.internal.processing;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Arrival;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Pass;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Standing;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;
import org.outboxconnect.client.consumer.internal.tables.ProgressTable.Progress;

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
final class ParallelProcessor implements Processor {

  static final KeyScheduler.Limit READ_AHEAD = new KeyScheduler.Limit(20_000, 32 << 20);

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
  private volatile long passDueAt = System.nanoTime();
  private volatile long fullWarningDueAt = System.nanoTime();
  private long checkDueAt = System.nanoTime();

  /**
   * The offsets that the last batch reported as safe to commit to Kafka. Between two batches, a
   * thread of the pool can also advance {@code inbox_progress}. {@link #wantsBatch} notices that by
   * comparing these offsets with the current ones.
   */
  private volatile Map<TopicPartition, Long> reported = Map.of();

  ParallelProcessor(Shared shared, ConsumerDatabase database, DeadLetterTopic topic) {
    this.settings = shared.settings();
    this.database = database;
    this.rows = new InboxRows(settings, database);
    this.lanes = new Lanes(shared, topic, READ_AHEAD);
  }

  @Override
  public void process(Batch batch) {
    passDueAt = System.nanoTime() + PASS_INTERVAL.toNanos();
    try {
      requireNoFailure();
      boolean hasPassed = pass(lanes.ask(KeyScheduler::passes));
      if (!hasPassed || !batch.records().isEmpty() || System.nanoTime() - checkDueAt >= 0) {
        checkDueAt = System.nanoTime() + CHECK_INTERVAL.toNanos();
        admit(batch);
      }
    } catch (Restored restored) {
      readAgain(batch);
    } finally {
      report(batch, lanes.ask(KeyScheduler::standings));
    }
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
    database.execute(
        tables -> {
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
    lanes.change(scheduler -> passes.forEach(scheduler::passed));
    return true;
  }

  /**
   * Checks that the database has not lost transactions, and adds the batch's records to the
   * scheduler.
   */
  private void admit(Batch batch) {
    Set<TopicPartition> assigned = batch.assignedRanges().keySet();
    lanes.change(scheduler -> scheduler.beginLookup(assigned.size()));
    Map<TopicPartition, Standing> open = lanes.ask(KeyScheduler::standings);
    report(batch, open);
    batch.ranges().forEach((partition, range) -> requireContinuous(open.get(partition), range));
    List<Received> records = batch.records().stream().map(settings.reader()::read).toList();
    Begun begun = database.query(tables -> begin(tables, batch, records, open));
    Map<TopicPartition, List<Arrival<Pending>>> arrivals =
        records.stream()
            .collect(
                Collectors.groupingBy(
                    Received::partition,
                    Collectors.mapping(
                        record -> arrivalOf(record, begun.parked()), Collectors.toList())));
    List<TopicPartition> recovering = new ArrayList<>();
    lanes.change(
        scheduler -> {
          for (Progress row : begun.previous()) {
            TopicPartition partition = row.partition();
            List<Arrival<Pending>> own = arrivals.get(partition);
            if (own == null || batch.isRevoked(partition)) {
              continue;
            }
            if (!open.containsKey(partition)) {
              if (row.interrupted()) {
                recovering.add(partition);
              }
              scheduler.open(
                  partition, own.get(0).offset(), batch.checkpoint(partition), interrupted(row));
            }
            batch.continueAt(partition, scheduler.add(partition, own, batch.position(partition)));
          }
        });
    if (!recovering.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] runs the unfinished records of {1} one at a time, because the previous process ended or failed while it had them. While one of them waits, its whole partition waits",
          settings.name(),
          recovering);
    }
    if (begun.anyParked()) {
      lanes.redriveIfDue(assigned);
    }
  }

  /**
   * Throws {@link Restored} if the poll begins before the next expected offset, as happens when a
   * broker has truncated its log. All records in the scheduler are then dropped and read again.
   */
  private static void requireContinuous(@Nullable Standing standing, Range polled) {
    if (standing != null && polled.first() < standing.position()) {
      throw new Restored();
    }
  }

  /**
   * Checks that {@code inbox_progress} is still at or beyond each checkpoint, and extends each
   * partition's in-flight mark over the new records.
   *
   * <p>This method also detects a crash of the previous process. It passes a range of offsets for
   * each partition to {@link Begun#begin}, which reports a crash if the range overlaps the
   * partition's stored in-flight mark. The range depends on the partition:
   *
   * <ul>
   *   <li>If the partition is open, this process has written the mark, so the mark does not
   *       indicate a crash. The range is empty.
   *   <li>If the partition is not open yet, the range begins with the polled records. Those records
   *       alone might not reach the mark of a crashed process. The poll begins at the offset that
   *       was committed to Kafka, and that offset can lie far before the mark, because it is
   *       committed only after {@code inbox_progress} has advanced. The range is therefore extended
   *       by {@link #READ_AHEAD}, the most records that a consumer holds in memory.
   * </ul>
   */
  private Begun begin(
      Tables tables, Batch batch, List<Received> records, Map<TopicPartition, Standing> open)
      throws SQLException {
    Map<TopicPartition, Range> ranges = batch.assignedRanges();
    // Adjust the ranges for the detection of a crash, as described above.
    ranges.replaceAll(
        (partition, range) ->
            open.containsKey(partition) || range.first() == range.end()
                ? new Range(0, 0)
                : new Range(range.first(), range.end() + READ_AHEAD.records()));
    Begun begun = Begun.begin(settings, tables, batch, ranges, records);
    Map<TopicPartition, Long> marks = new HashMap<>();
    for (Progress row : begun.previous()) {
      Range polled = batch.ranges().get(row.partition());
      Standing standing = open.get(row.partition());
      if (polled != null) {
        long interruptedTo = standing == null ? interrupted(row).end() : standing.interruptedTo();
        marks.put(row.partition(), Math.max(polled.end(), interruptedTo));
      }
    }
    if (!marks.isEmpty()) {
      tables.progress().mark(marks);
    }
    return begun;
  }

  private static Range interrupted(Progress row) {
    return row.interrupted() ? row.unfinished() : PartitionWindow.NO_INTERRUPTION;
  }

  private static Arrival<Pending> arrivalOf(Received record, ParkedRecords parked) {
    ConsumerRecord<byte[], byte[]> raw = record.raw();
    long bytes =
        (long) Math.max(0, raw.serializedKeySize()) + Math.max(0, raw.serializedValueSize());
    for (Header header : raw.headers()) {
      bytes += header.key().length() + (header.value() == null ? 0 : header.value().length);
    }
    boolean needsTurn =
        record instanceof Received.Unreadable || parked.contains(record) || parked.blocks(record);
    return new Arrival<>(raw.offset(), record.key(), bytes, needsTurn, new Pending(record));
  }

  private void report(Batch batch, Map<TopicPartition, Standing> standings) {
    standings.forEach(
        (partition, standing) ->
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
    Map<TopicPartition, Standing> standings = lanes.ask(KeyScheduler::standings);
    lanes.stop(standings.keySet());
    lanes.change(scheduler -> scheduler.close(standings.keySet()));
    lanes.setRestored(false);
    standings.forEach(
        (partition, standing) -> {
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
   * <p>A mark stays in two cases: a record was in flight during an earlier crash and is still
   * unfinished, or the partition's first unfinished record has already used an attempt. A record
   * has only a limited number of attempts. For a record within a mark, the partition's next
   * consumer counts each attempt before it calls the handler. The attempt thus counts even if it
   * crashes the process.
   */
  private void unmark(Map<TopicPartition, Standing> standings) {
    Map<TopicPartition, Long> counted = new HashMap<>();
    standings.forEach(
        (partition, standing) -> {
          if (standing.countedTo() > 0) {
            counted.put(partition, standing.countedTo());
          }
        });
    database.execute(
        tables -> {
          tables.progress().cancel(standings.keySet());
          if (!counted.isEmpty()) {
            tables.progress().mark(counted);
          }
        });
  }

  @Override
  public boolean drain(Collection<TopicPartition> partitions) {
    lanes.change(scheduler -> scheduler.drain(partitions));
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
    lanes.awaitIdle(partitions, deadline);
    try {
      pass(
          lanes.ask(KeyScheduler::passes).stream()
              .filter(pass -> partitions.contains(pass.partition()))
              .toList());
    } catch (Restored restored) {
      lanes.setRestored(true);
    }
    Map<TopicPartition, Standing> standings = lanes.ask(KeyScheduler::standings);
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
    lanes.change(scheduler -> scheduler.revoke(partitions));
    lanes.stop(partitions);
  }

  @Override
  public Duration pauseOf(TopicPartition partition) {
    if (lanes.ask(scheduler -> scheduler.wantsRecords(partition))) {
      return Duration.ZERO;
    }
    if (lanes.ask(scheduler -> scheduler.isFullBehindWaitingRecord(partition))) {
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
    if (lanes.fatal() != null || lanes.isRestored() || lanes.ask(KeyScheduler::waitsForPass)) {
      return true;
    }
    return System.nanoTime() - passDueAt >= 0
        && lanes.ask(
            scheduler ->
                scheduler.hasPasses() || !committable(scheduler.standings()).equals(reported));
  }

  @Override
  public Optional<Duration> patience() {
    if (lanes.ask(scheduler -> scheduler.isRunning() || scheduler.hasPasses())) {
      return Optional.of(POLL_WHILE_RUNNING);
    }
    return lanes.ask(KeyScheduler::hasRecords) ? Optional.of(POLL_WHILE_WAITING) : Optional.empty();
  }

  @Override
  public void resume() {
    lanes.dispatch();
  }

  @Override
  public List<Lane> lanes() {
    return lanes.all();
  }

  @Override
  public void close() {
    lanes.close();
  }
}
