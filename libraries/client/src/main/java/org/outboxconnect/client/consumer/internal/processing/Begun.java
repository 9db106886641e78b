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
 * A batch whose processing has begun. It holds the batch's records, and what two tables contained
 * about them at that moment. The table {@code inbox_progress} stores how far each partition has
 * been processed, and {@code inbox_parked} lists the dead letters.
 */
record Begun(Batch batch, List<Received> records, List<Progress> previous, ParkedRecords parked) {

  /**
   * Marks the offset ranges in {@code inbox_progress} as in flight, checks that the database has
   * not lost transactions, and looks up the dead letters that affect the records.
   *
   * @throws Restored if the database has lost transactions; the batch then lists the partitions
   *     that must be read again
   */
  static Begun begin(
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
    // Check that the inbox table can detect duplicates, if the batch is empty or has dead letters.
    // For any other batch, the first insert into the inbox does this check.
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
   * Rolls back and asks for a partition to be read again if its row in {@code inbox_progress} is
   * below its checkpoint. The checkpoint is an offset that the row is known to have reached, so a
   * lower value means that the database has lost transactions.
   */
  private static void requireCheckpoints(
      Settings settings, Tables tables, Batch batch, List<Progress> previous) throws SQLException {
    List<Progress> behind = new ArrayList<>();
    for (Progress row : previous) {
      Long mirrored = batch.mirroredCheckpoint(row.partition());
      // A partition is behind if its progress is below its checkpoint, with one exception. A topic
      // that was mirrored from another Kafka cluster under a new name has no row in inbox_progress
      // yet (run() is null). Its partition is not behind if the row under the old name has reached
      // the checkpoint.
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

  boolean hasDeadLetters() {
    return !parked.isEmpty() || records.stream().anyMatch(Received.Unreadable.class::isInstance);
  }

  /**
   * Whether the database has any dead letter. Only then does the consumer need to check whether an
   * operator has requested a redrive.
   */
  boolean anyParked() {
    return previous.stream().anyMatch(Progress::anyParked);
  }
}
