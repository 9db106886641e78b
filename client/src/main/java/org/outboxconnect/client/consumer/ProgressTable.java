package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.internal.Durability;
import org.outboxconnect.client.internal.InboxSchema;

/** Table {@code inbox_progress}: which batch was begun, and whether it was finished. */
final class ProgressTable {

  private static final String READ =
      """
      SELECT known.topic, known.partition, known.finished_to, known.started_to, known.run
      FROM inbox_progress AS known
      JOIN unnest(?::text[], ?::int4[]) AS wanted (topic, partition) USING (topic, partition)
      WHERE known.consumer = ?""";

  // Has to survive the process, not the server: the commit doesn't wait for the disk.
  private static final String START =
      """
      INSERT INTO inbox_progress AS known (consumer, topic, partition, finished_to, started_to, run)
      SELECT ?, batch.topic, batch.partition, batch.first, batch.after, batch.run
      FROM unnest(?::text[], ?::int4[], ?::int8[], ?::int8[], ?::uuid[])
          AS batch (topic, partition, first, after, run),
        set_config('synchronous_commit', 'off', true) AS no_wait
      WHERE no_wait = 'off'
      ORDER BY batch.topic, batch.partition
      ON CONFLICT (consumer, topic, partition) DO UPDATE
        SET finished_to = excluded.finished_to, started_to = excluded.started_to,
          run = excluded.run, started_at = excluded.started_at""";

  // Always writes, so the commit flushes the WAL even if every record was a duplicate.
  private static final String FINISH =
      """
      UPDATE inbox_progress AS known
      SET finished_to = greatest(known.finished_to, done.finished_to),
        started_to = greatest(known.started_to, done.finished_to)
      FROM unnest(?::text[], ?::int4[], ?::int8[], ?::int8[])
        AS done (topic, partition, finished_to, checkpoint)
      WHERE known.consumer = ? AND known.topic = done.topic AND known.partition = done.partition
        AND known.finished_to >= done.checkpoint
      RETURNING %s"""
          .formatted(Durability.EXPRESSION);

  private static final String TAKE_BACK =
      """
      UPDATE inbox_progress AS known SET started_to = known.finished_to
      FROM unnest(?::text[], ?::int4[]) AS begun (topic, partition)
      WHERE known.consumer = ? AND known.run BETWEEN ?::uuid AND ?::uuid
        AND known.topic = begun.topic AND known.partition = begun.partition""";

  private final String consumer;
  private final InboxSchema schema;

  /** The first half of column {@code run}; the second is the first message's fingerprint. */
  private final long run = UUID.randomUUID().getMostSignificantBits();

  ProgressTable(String consumer, InboxSchema schema) {
    this.consumer = consumer;
    this.schema = schema;
  }

  /**
   * A partition's row.
   *
   * @param unfinished from {@code finished_to} to {@code started_to}; empty after a finished batch
   */
  record Progress(Range unfinished, long fingerprint) {

    boolean overlaps(Range range) {
      return unfinished.first() < unfinished.end() && unfinished.overlaps(range);
    }

    /** Whether this very message, not just its offset, was the only one in flight. */
    boolean isOnly(Received record) {
      return unfinished.isOneRecord()
          && unfinished.contains(record.raw().offset())
          && fingerprint == fingerprintOf(record);
    }
  }

  private static long fingerprintOf(Received record) {
    UUID id = record.messageId();
    return id == null ? 0 : id.getMostSignificantBits() ^ id.getLeastSignificantBits();
  }

  /** The rows of those partitions that have one. */
  Map<TopicPartition, Progress> read(Connection connection, Set<TopicPartition> partitions)
      throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, READ)) {
      statement.setArray(1, Positions.topics(connection, partitions));
      statement.setArray(2, Positions.partitions(connection, partitions));
      statement.setString(3, consumer);
      Map<TopicPartition, Progress> found = new HashMap<>();
      try (ResultSet rows = statement.executeQuery()) {
        while (rows.next()) {
          found.put(
              new TopicPartition(rows.getString(1), rows.getInt(2)),
              new Progress(
                  new Range(rows.getLong(3), rows.getLong(4)),
                  rows.getObject(5, UUID.class).getLeastSignificantBits()));
        }
      }
      return found;
    }
  }

  /** Notes that these ranges of the records are begun. */
  void start(Connection connection, Map<TopicPartition, Range> ranges, List<Received> records)
      throws SQLException {
    Map<TopicPartition, UUID> runs = new HashMap<>();
    for (Received record : records) {
      runs.computeIfAbsent(record.partition(), first -> new UUID(run, fingerprintOf(record)));
    }
    try (PreparedStatement statement = schema.prepare(connection, START)) {
      statement.setString(1, consumer);
      statement.setArray(2, Positions.topics(connection, ranges.keySet()));
      statement.setArray(3, Positions.partitions(connection, ranges.keySet()));
      statement.setArray(
          4, Positions.longs(connection, ranges.values().stream().map(Range::first).toList()));
      statement.setArray(
          5, Positions.longs(connection, ranges.values().stream().map(Range::end).toList()));
      statement.setArray(
          6, connection.createArrayOf("uuid", ranges.keySet().stream().map(runs::get).toArray()));
      statement.executeUpdate();
    }
  }

  /**
   * Advances the partitions in the transaction that settles their records, and makes it durable.
   *
   * @throws Stopped if a row is missing or below its checkpoint: the database has lost transactions
   *     since the batch began, and the next batch determines where to resume
   */
  void finish(
      Connection connection,
      Map<TopicPartition, Long> finishedTo,
      ToLongFunction<TopicPartition> checkpoint)
      throws SQLException {
    Set<TopicPartition> partitions = finishedTo.keySet();
    try (PreparedStatement statement = schema.prepare(connection, FINISH)) {
      statement.setArray(1, Positions.topics(connection, partitions));
      statement.setArray(2, Positions.partitions(connection, partitions));
      statement.setArray(3, Positions.longs(connection, finishedTo.values()));
      statement.setArray(
          4,
          Positions.longs(connection, partitions.stream().map(checkpoint::applyAsLong).toList()));
      statement.setString(5, consumer);
      try (ResultSet advanced = statement.executeQuery()) {
        for (int i = 0; i < partitions.size(); i++) {
          if (!advanced.next()) {
            throw new Stopped();
          }
        }
      }
    }
  }

  /** Notes that what this run has begun there was broken off on request, and by no crash. */
  int takeBack(Connection connection, Set<TopicPartition> partitions) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, TAKE_BACK)) {
      statement.setArray(1, Positions.topics(connection, partitions));
      statement.setArray(2, Positions.partitions(connection, partitions));
      statement.setString(3, consumer);
      statement.setObject(4, new UUID(run, 0));
      statement.setObject(5, new UUID(run, -1));
      return statement.executeUpdate();
    }
  }
}
