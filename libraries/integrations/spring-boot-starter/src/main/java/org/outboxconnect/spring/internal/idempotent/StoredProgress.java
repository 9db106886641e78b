package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables;
import org.outboxconnect.client.consumer.internal.tables.ProgressTable;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.Transactions;
import org.outboxconnect.spring.internal.publish.JdbcInbox;

/** The rows of an {@code @Idempotent} listener in {@code inbox_progress}. Thread-safe. */
final class StoredProgress {
  /** Stands for the offset of a partition that has no row. */
  static final long NO_ROW = -1;

  /** The partition number of the row which says that a consumer has found its topic missing. */
  private static final int WAS_MISSING = -1;

  static final String GRANT =
      "the application's role needs SELECT on inbox, and SELECT, INSERT and UPDATE on inbox_progress";

  final String consumer;
  private final DataSource database;
  private final ConsumerTables tables;

  StoredProgress(DataSource database, @Nullable String schema, String consumer) {
    this.consumer = consumer;
    this.database = database;
    this.tables =
        new ConsumerTables(
            consumer,
            schema == null ? InboxSchema.SEARCH_PATH : InboxSchema.named(schema),
            KeyPolicy.WAIT);
  }

  /** Throws if the table cannot be read, unless the database is unavailable. */
  void requireUsable() {
    try {
      var _ = start(Map.of());
    } catch (SQLException e) {
      if (JdbcInbox.isRefusal(e)) {
        throw new IllegalStateException(
            "An @Idempotent method cannot store its progress. [Hint: %s]".formatted(GRANT), e);
      }
    }
  }

  /** Sets the rows of these partitions, and returns the offsets of all rows. */
  Map<TopicPartition, Long> start(Map<TopicPartition, Long> offsets) throws SQLException {
    return Transactions.repeated(
        database,
        connection -> {
          ProgressTable table = tables.on(connection).progress();
          for (Map.Entry<TopicPartition, Long> each : offsets.entrySet()) {
            table.set(each.getKey(), each.getValue());
          }
          return table.read();
        });
  }

  /** Stores that a topic does not exist, and resets the rows of an earlier topic of that name. */
  void noteMissing(String topic) throws SQLException {
    Map<TopicPartition, Long> rows = new HashMap<>(start(Map.of()));
    rows.keySet().removeIf(partition -> !partition.topic().equals(topic));
    rows.replaceAll((_, _) -> 0L);
    rows.put(new TopicPartition(topic, WAS_MISSING), 0L);
    var _ = start(rows);
  }

  /**
   * Returns the partitions whose topic was missing, and in which no record is finished. Other
   * partitions may hold records that took effect and have no inbox row.
   */
  List<TopicPartition> unreadSinceMissing(Set<TopicPartition> partitions) throws SQLException {
    Map<TopicPartition, Long> rows = start(Map.of());
    return partitions.stream()
        .filter(each -> rows.containsKey(new TopicPartition(each.topic(), WAS_MISSING)))
        .filter(each -> rows.getOrDefault(each, 0L) == 0)
        .toList();
  }

  /**
   * Stores the finished offsets, unless the database has lost transactions. The applied IDs reveal
   * a loss since the last checkpoint, which the new offsets would hide.
   *
   * @return for each partition that may have lost effects, the offset from which it may have lost
   *     them, or {@link #NO_ROW}. If there is any, nothing is stored
   */
  Map<TopicPartition, Long> advance(Map<TopicPartition, PartitionProgress> partitions)
      throws SQLException {
    Set<UUID> ids =
        partitions.values().stream()
            .flatMap(each -> each.applied.values().stream())
            .collect(Collectors.toSet());
    return Transactions.repeated(
        database,
        connection -> {
          ProgressTable table = tables.on(connection).progress();
          // Write first. The row locks make the check wait for a restore that replaces the rows.
          raise(table, partitions);
          Map<TopicPartition, Long> rows = table.read();
          boolean lacksIds = !ids.isEmpty() && !table.hasApplied(ids);
          Map<TopicPartition, Long> behind = new HashMap<>();
          partitions.forEach((partition, progress) -> {
            long row = rows.getOrDefault(partition, NO_ROW);
            if (row < progress.checkpoint || (lacksIds && !progress.applied.isEmpty())) {
              behind.put(partition, Math.min(row, progress.checkpoint));
            }
          });
          if (behind.isEmpty()) {
            lower(table, partitions);
          } else {
            connection.rollback();
          }
          return behind;
        });
  }

  private static void raise(ProgressTable table, Map<TopicPartition, PartitionProgress> partitions)
      throws SQLException {
    Map<TopicPartition, Long> ends = new HashMap<>();
    partitions.forEach((partition, progress) -> {
      if (progress.finished > progress.checkpoint) {
        ends.put(partition, progress.finished);
      }
    });
    try {
      if (!ends.isEmpty()) {
        table.finish(ends, partition -> requireNonNull(partitions.get(partition)).checkpoint);
      }
    } catch (Restored _) {
      // The caller reads which rows are behind.
    }
  }

  /** Follows a consumer that has gone back by itself, as after a seek or in a recreated topic. */
  private static void lower(ProgressTable table, Map<TopicPartition, PartitionProgress> partitions)
      throws SQLException {
    for (Map.Entry<TopicPartition, PartitionProgress> each : partitions.entrySet()) {
      if (each.getValue().finished < each.getValue().checkpoint) {
        table.set(each.getKey(), each.getValue().finished);
      }
    }
  }
}
