package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.Begun;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.tables.AttemptTable;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;
import org.outboxconnect.client.consumer.internal.tables.ProgressTable.Progress;

/**
 * Adds the polled records of a {@link ParallelProcessor} to its {@link KeyScheduler}. It first
 * marks them as in flight in {@code inbox_progress}, and looks up what the database knows about
 * them. Not thread-safe.
 */
final class Admission {

  private static final Logger LOG = System.getLogger(Admission.class.getName());

  private final Settings settings;
  private final ConsumerDatabase database;
  private final Lanes lanes;

  /** The rows that each partition had in {@code inbox_attempt} when it was opened. */
  private final Map<TopicPartition, AttemptTable.Snapshot> histories = new HashMap<>();

  Admission(Settings settings, ConsumerDatabase database, Lanes lanes) {
    this.settings = settings;
    this.database = database;
    this.lanes = lanes;
  }

  /**
   * Checks that the database has not lost transactions, and adds the batch's records to the
   * scheduler.
   *
   * @param open the offsets of the partitions that the scheduler already tracks
   * @throws Restored if the database has lost transactions
   */
  void admit(Batch batch, Map<TopicPartition, Standing> open) {
    Set<TopicPartition> assigned = batch.assigned();
    lanes.change(partitions -> partitions.beginLookup(assigned.size()));
    histories.keySet().retainAll(open.keySet());
    List<Received> records = batch.records().stream().map(settings.reader()::read).toList();
    Begun begun = database.query(tables -> begin(tables, batch, records, open));
    Map<TopicPartition, List<Arrival<Pending>>> arrivals =
        records.stream()
            .collect(
                Collectors.groupingBy(
                    Received::partition,
                    Collectors.mapping(
                        record -> arrivalOf(record, begun.parked()), Collectors.toList())));
    List<TopicPartition> crashed = new ArrayList<>();
    lanes.change(partitions -> {
      for (Progress row : begun.previous()) {
        TopicPartition partition = row.partition();
        List<Arrival<Pending>> own = arrivals.get(partition);
        if (own == null || batch.isRevoked(partition)) {
          continue;
        }
        if (!open.containsKey(partition)) {
          if (row.interrupted()) {
            crashed.add(partition);
          }
          partitions.open(
              partition, own.get(0).offset(), batch.checkpoint(partition), crashedTo(row));
        }
        batch.continueAt(partition, partitions.add(partition, own, batch.position(partition)));
      }
    });
    if (!crashed.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] continues with the unfinished records of {1}. An earlier process ended or failed while it had them",
          settings.name(),
          crashed);
    }
    if (begun.anyParked()) {
      lanes.redriveIfDue(assigned);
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
   *       by {@link ParallelProcessor#READ_AHEAD}, the most records that a consumer holds in
   *       memory.
   * </ul>
   */
  private Begun begin(
      Tables tables, Batch batch, List<Received> records, Map<TopicPartition, Standing> open)
      throws SQLException {
    Map<TopicPartition, Range> ranges = batch.checkedRanges();
    // Adjust the ranges for the detection of a crash, as described above.
    ranges.replaceAll((partition, range) ->
        open.containsKey(partition) || range.first() == range.end()
            ? new Range(0, 0)
            : new Range(range.first(), range.end() + ParallelProcessor.READ_AHEAD.records()));
    Begun begun = Begun.begin(settings, tables, batch, ranges, records);
    Map<TopicPartition, Long> marks = new HashMap<>();
    for (Progress row : begun.previous()) {
      Range polled = batch.ranges().get(row.partition());
      Standing standing = open.get(row.partition());
      if (polled != null) {
        long crashedTo = standing == null ? crashedTo(row) : standing.crashedTo();
        marks.put(row.partition(), Math.max(polled.end(), crashedTo));
      }
    }
    if (!marks.isEmpty()) {
      tables.progress().mark(marks);
    }
    List<TopicPartition> opening =
        marks.keySet().stream().filter(partition -> !open.containsKey(partition)).toList();
    if (!opening.isEmpty()) {
      AttemptTable.Snapshot snapshot = tables.attempts().snapshot();
      opening.forEach(partition -> histories.put(partition, snapshot));
    }
    return begun;
  }

  private static long crashedTo(Progress row) {
    return row.interrupted() ? row.unfinished().end() : 0;
  }

  private Arrival<Pending> arrivalOf(Received record, ParkedRecords parked) {
    ConsumerRecord<byte[], byte[]> raw = record.raw();
    long bytes =
        (long) Math.max(0, raw.serializedKeySize()) + Math.max(0, raw.serializedValueSize());
    for (Header header : raw.headers()) {
      bytes += header.key().length() + (header.value() == null ? 0 : header.value().length);
    }
    RecordHistory history = historyOf(record);
    boolean needsTurn =
        record instanceof Received.Unreadable
            || parked.contains(record)
            || parked.blocks(record)
            || history.needsTurn(settings.attempts());
    return new Arrival<>(
        raw.offset(),
        record.key(),
        bytes,
        needsTurn,
        history.crashes(),
        new Pending(record, history));
  }

  private RecordHistory historyOf(Received record) {
    AttemptTable.Snapshot snapshot = histories.get(record.partition());
    return snapshot == null || snapshot.rows().isEmpty()
        ? RecordHistory.NONE
        : new RecordHistory(snapshot.attemptsOf(record), snapshot.callsOf(record));
  }
}
