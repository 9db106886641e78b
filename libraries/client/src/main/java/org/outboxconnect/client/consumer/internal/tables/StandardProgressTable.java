package org.outboxconnect.client.consumer.internal.tables;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.PARTITION;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Implements {@link ProgressTable} for the SQL databases other than PostgreSQL. A partition's row
 * holds the range of offsets that are in flight, which means that the consumer has begun but not
 * finished processing them.
 */
record StandardProgressTable(Sql sql, ConsumerRows rows) implements ProgressTable {

  private record Row(TopicPartition partition, Range unfinished, UUID run) {}

  /**
   * Marks the batch as in flight unless a partition is interrupted, and returns the previous state
   * of each partition.
   *
   * <p>A partition is <i>interrupted</i> if a crashed process has left some of its records in
   * flight, and the batch contains any of those records. The consumer processes such a batch one
   * record at a time, and uses the table {@code inbox_attempt} to track which record is in flight.
   * This method therefore marks no records of such a batch. It leaves the rows of the interrupted
   * partitions unchanged, and stores an empty range for the other partitions.
   */
  @Override
  public List<Progress> begin(Map<TopicPartition, Range> ranges, List<Received> records)
      throws SQLException {
    Map<TopicPartition, Row> known = known();
    boolean anyParked =
        sql.number(
                "SELECT attempts FROM %s WHERE consumer = ? ORDER BY consumer %s"
                    .formatted(rows.table("parked"), sql.dialect().limit(1)),
                rows.consumer())
            .isPresent();
    List<Progress> previous = new ArrayList<>();
    for (TopicPartition partition : sorted(ranges.keySet())) {
      Row row = known.get(partition);
      Range left = row == null ? new Range(0, 0) : row.unfinished;
      Range batch = requireNonNull(ranges.get(partition));
      previous.add(
          new Progress(
              partition,
              left,
              row == null ? null : row.run,
              left.first() < left.end() && left.first() < batch.end() && batch.first() < left.end(),
              anyParked));
    }
    Map<TopicPartition, Long> firsts = ProgressTable.firstFingerprints(records);
    boolean anyInterrupted = previous.stream().anyMatch(Progress::interrupted);
    for (Progress each : previous) {
      Range batch = requireNonNull(ranges.get(each.partition()));
      if (batch.first() < batch.end() && !each.interrupted()) {
        write(
            each.run() != null,
            List.of(
                batch.first(),
                anyInterrupted ? batch.first() : batch.end(),
                rows.run(),
                firsts.getOrDefault(each.partition(), 0L),
                rows.key(each.partition())));
      }
    }
    return previous;
  }

  private Map<TopicPartition, Row> known() throws SQLException {
    Map<TopicPartition, Row> known = new HashMap<>();
    sql.query(
            "SELECT topic, partition_number, finished_to, started_to, run, fingerprint FROM %s WHERE consumer = ?"
                .formatted(table()),
            row ->
                new Row(
                    new TopicPartition(row.getString(1), row.getInt(2)),
                    new Range(row.getLong(3), row.getLong(4)),
                    new UUID(row.getLong(5), row.getLong(6))),
            rows.consumer())
        .forEach(row -> known.put(row.partition, row));
    return known;
  }

  private void write(boolean hasRow, List<?> values) throws SQLException {
    if (!hasRow) {
      if (!sql.insertIfAbsent(
          "INSERT INTO %s (finished_to, started_to, run, fingerprint, consumer, topic, partition_number) VALUES (?, ?, ?, ?, ?, ?, ?)"
              .formatted(table()),
          values)) {
        // Another instance of the consumer has inserted the row first. Report that as a conflict,
        // so that the transaction is retried.
        throw new SQLException(
            "Another instance has the same partition", SqlFailure.CONFLICT.sqlState());
      }
    } else {
      sql.update(
          "UPDATE "
              + table()
              + " SET finished_to = ?, started_to = ?, run = ?, fingerprint = ?"
              + PARTITION,
          values);
    }
  }

  @Override
  public void finish(Map<TopicPartition, Long> ends, ToLongFunction<TopicPartition> checkpoint)
      throws SQLException {
    for (TopicPartition partition : sorted(ends.keySet())) {
      String where = PARTITION + " AND finished_to >= " + checkpoint.applyAsLong(partition);
      String raise =
          "%1$s = CASE WHEN %1$s < "
              + ends.get(partition)
              + " THEN "
              + ends.get(partition)
              + " ELSE %1$s END";
      // The checkpoint is an offset that the column finished_to is known to have reached, so the
      // partition's row should match the WHERE clause. If no row matches, the database has lost
      // committed transactions, for example in a restore. However, some drivers also return an
      // update count of 0 for a matching row that already had the new values. So after a count of
      // 0, a SELECT checks whether a matching row exists.
      if (sql.update(
                  "UPDATE %s SET %s, %s%s"
                      .formatted(
                          table(),
                          raise.formatted("finished_to"),
                          raise.formatted("started_to"),
                          where),
                  rows.key(partition))
              == 0
          && sql.number(
                  "SELECT run FROM %s%s %s".formatted(table(), where, sql.dialect().forUpdate()),
                  rows.key(partition))
              .isEmpty()) {
        throw new Restored();
      }
    }
  }

  @Override
  public boolean hasReached(TopicPartition partition, long checkpoint) throws SQLException {
    return sql.number(
            "SELECT run FROM " + table() + PARTITION + " AND finished_to >= ?",
            rows.key(partition),
            checkpoint)
        .isPresent();
  }

  @Override
  public void mark(Map<TopicPartition, Long> ends) throws SQLException {
    for (TopicPartition partition : sorted(ends.keySet())) {
      sql.update(
          "UPDATE %1$s SET started_to = CASE WHEN finished_to < %2$s THEN %2$s ELSE finished_to END, run = ?, fingerprint = 0%3$s"
              .formatted(table(), ends.get(partition), PARTITION),
          rows.run(),
          rows.key(partition));
    }
  }

  @Override
  public boolean hasReachedUnderOtherName(TopicPartition partition, long checkpoint)
      throws SQLException {
    return sql.number(
            "SELECT run FROM %s WHERE consumer = ? AND topic <> ? AND partition_number = ? AND finished_to >= ?"
                .formatted(table()),
            rows.key(partition),
            checkpoint)
        .isPresent();
  }

  @Override
  public boolean isVisible(TopicPartition partition) throws SQLException {
    return sql.number("SELECT run FROM " + table() + PARTITION, rows.key(partition))
        .equals(Optional.of(rows.run()));
  }

  @Override
  public void cancel(Set<TopicPartition> partitions) throws SQLException {
    for (TopicPartition partition : sorted(partitions)) {
      sql.update(
          "UPDATE " + table() + " SET started_to = finished_to" + PARTITION + " AND run = ?",
          rows.key(partition),
          rows.run());
    }
  }

  @Override
  public Map<TopicPartition, Long> read() throws SQLException {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    known().forEach((partition, row) -> offsets.put(partition, row.unfinished.first()));
    return offsets;
  }

  @Override
  public void set(TopicPartition partition, long finishedTo) throws SQLException {
    write(hasReached(partition, 0), List.of(finishedTo, finishedTo, 0L, 0L, rows.key(partition)));
  }

  @Override
  public boolean hasApplied(Set<UUID> ids) throws SQLException {
    long found = 0;
    for (List<UUID> chunk : Sql.chunks(List.copyOf(ids), Sql.MAX_LIST)) {
      found +=
          sql.number(
                  "SELECT COUNT(*) FROM %s WHERE consumer = ? AND message_id IN (%s)"
                      .formatted(rows.schema().table(), Sql.marks(chunk)),
                  rows.consumer(),
                  chunk)
              .orElseThrow();
    }
    return found == ids.size();
  }

  /** Sorts the partitions, so that two instances of the consumer lock rows in the same order. */
  private static List<TopicPartition> sorted(Set<TopicPartition> partitions) {
    return partitions.stream()
        .sorted(
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition))
        .toList();
  }

  private Table table() {
    return rows.table("progress");
  }
}
