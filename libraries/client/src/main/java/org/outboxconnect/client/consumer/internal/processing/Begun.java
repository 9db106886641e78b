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

/** A batch's records, and what the tables held about them when it began. */
record Begun(Batch batch, List<Received> records, List<Progress> previous, ParkedRecords parked) {

  /**
   * Checks the database, marks the ranges as in flight, and looks up the records' dead letters.
   *
   * @throws Restored if the database has lost transactions; the batch then has the rewinds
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
    if (records.isEmpty() || begun.hasDeadLetters()) { // otherwise the first insert checks it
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

  /** Rolls back and requests a rewind if the database is behind what it has committed. */
  private static void requireCheckpoints(
      Settings settings, Tables tables, Batch batch, List<Progress> previous) throws SQLException {
    List<Progress> behind = new ArrayList<>();
    for (Progress row : previous) {
      Long mirrored = batch.mirroredCheckpoint(row.partition());
      // A mirror can rename a topic, and the database then has the checkpoint under the old name.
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

  /** Whether the database has any dead letter, for which an operator can have requested a retry. */
  boolean anyParked() {
    return previous.stream().anyMatch(Progress::anyParked);
  }
}
