package org.outboxconnect.client.consumer.internal.processing;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;
import org.outboxconnect.client.consumer.internal.tables.ProgressTable.Progress;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxDefect;
import org.outboxconnect.client.internal.TestResets;

/**
 * A batch of Kafka records whose processing has begun. This object holds the records, and what two
 * tables contained about them when the processing began. The table {@code inbox_progress} stores
 * how far each partition has been processed, and {@code inbox_parked} lists the dead letters.
 *
 * <p>A partition's <i>checkpoint</i> is an offset that its row in {@code inbox_progress} is known
 * to have reached. The consumer commits the checkpoint to Kafka together with its offset. If the
 * row is later found below the checkpoint, the database has lost transactions, for example through
 * a restore.
 */
public record Begun(
    Batch batch, List<Received> records, List<Progress> previous, ParkedRecords parked) {

  /**
   * Begins a batch. This method first notes in {@code inbox_progress} that the offsets in {@code
   * ranges} are being processed. It then checks that the database has not lost transactions.
   * Finally, it looks up which of the records are already dead letters, and which of their keys
   * have a dead letter.
   *
   * @throws Restored if the database has lost transactions; the batch then lists the partitions
   *     that must be read again
   */
  public static Begun begin(
      Settings settings,
      Tables tables,
      Batch batch,
      Map<TopicPartition, Range> ranges,
      List<Received> records)
      throws SQLException {
    List<Progress> previous = tables.progress().begin(ranges, records);
    requireCheckpoints(settings, tables, batch, previous);
    ParkedRecords parked =
        !records.isEmpty() && previous.stream().anyMatch(Progress::anyParked)
            ? tables.parked().find(records, batch.ranges())
            : new ParkedRecords(settings.keyPolicy());
    Begun begun = new Begun(batch, records, previous, parked);
    // If the batch is empty or has dead letters, check here that the inbox table has no defect,
    // such as a missing primary key, that would keep it from detecting duplicates. For any other
    // batch, the first insert into the inbox does this check.
    if (records.isEmpty() || begun.hasDeadLetters()) {
      Optional<InboxDefect> defect = Backend.of(tables.connection()).findDefect(settings.schema());
      if (defect.isPresent()) {
        throw new InboxConsumerException(
            "Inbox consumer [%s] cannot continue: %s"
                .formatted(settings.name(), defect.get().explanation()),
            null);
      }
    }
    return begun;
  }

  /**
   * Checks that each partition's row in {@code inbox_progress} has reached the partition's
   * checkpoint. If a row has not, this method notes in the batch that the partition must be read
   * again. It then throws {@link Restored}, which rolls back the transaction.
   */
  private static void requireCheckpoints(
      Settings settings, Tables tables, Batch batch, List<Progress> previous) throws SQLException {
    List<Progress> behind = new ArrayList<>();
    for (Progress row : previous) {
      Long mirrored = batch.mirroredCheckpoint(row.partition());
      // A partition is behind if its row in inbox_progress has not reached its checkpoint. If the
      // partition has no row, run() is null, and the progress counts as 0. There is one exception.
      // Suppose that the topic was mirrored from another Kafka cluster, and got a new name. The row
      // is then missing although the database may have lost nothing, because the progress is still
      // stored under the old name. The partition is not behind if the row with the old name has
      // reached the checkpoint that was committed in the other cluster.
      if (row.unfinished().first() < batch.checkpoint(row.partition())
          && !(row.run() == null
              && mirrored != null
              && tables.progress().hasReachedUnderOtherName(row.partition(), mirrored))) {
        behind.add(row);
      }
    }
    for (Progress row : behind) {
      if (row.run() == null && !settings.kafka().resetsToEarliest()) {
        throw new InboxConsumerException(
            ("Inbox consumer [%s] has committed offsets for %s, but inbox_progress has no row for it:"
                    + " the database was restored or replaced, and effects may be missing. [Hint: choose"
                    + " where to resume with kafka-consumer-groups --reset-offsets, or set"
                    + " auto.offset.reset=earliest. %s]")
                .formatted(settings.name(), row.partition(), TestResets.AFTER_TRUNCATE),
            null);
      }
      batch.rewind(
          row.partition(),
          row.run() == null ? OptionalLong.empty() : OptionalLong.of(row.unfinished().first()));
    }
    if (!behind.isEmpty()) {
      throw new Restored();
    }
  }

  /** Whether a record is unreadable, is a dead letter, or has the key of one. */
  public boolean hasDeadLetters() {
    return !parked.isEmpty() || records.stream().anyMatch(Received.Unreadable.class::isInstance);
  }

  /**
   * Whether {@code inbox_parked} may hold dead letters of this consumer. Only then does the
   * consumer need to check whether an operator has requested a retry of dead letters.
   */
  public boolean anyParked() {
    return previous.stream().anyMatch(Progress::anyParked);
  }
}
