package org.outboxconnect.client.consumer.internal.tables;

import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.RECORD;

import java.sql.SQLException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.Identity;
import org.outboxconnect.contract.internal.MovedOffsets;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Implements {@link RetryRequests} for the SQL databases other than PostgreSQL. Each dead letter
 * has a row in {@code inbox_parked}. An operator requests a redrive by setting the row's column
 * {@code retry} to {@code requested}. The consumer then claims the row by setting that column to
 * {@code running}.
 */
record StandardRetryRequests(Sql sql, ConsumerRows rows) implements RetryRequests {

  @Override
  public Set<Identity> claim(Collection<TopicPartition> partitions, boolean all)
      throws SQLException {
    finish(partitions); // Release the rows that a crashed process has left marked as running.
    if (all) {
      // Request a retry of every dead letter whose processing failed, or that waits behind an
      // earlier dead letter of its key. Omit unreadable records, because they would fail again.
      // Omit records that have crashed the process, because they could crash it again.
      change(partitions, "retry IS NULL AND reason IN ('failed', 'waits')", "requested");
    }
    Set<Identity> claimed = claimUpTo(MAX_CLAIMED, partitions);
    if (!claimed.isEmpty()) {
      requestWaiting(partitions);
      if (claimed.size() < MAX_CLAIMED) {
        claimed.addAll(claimUpTo(MAX_CLAIMED - claimed.size(), partitions));
      }
    }
    return claimed;
  }

  /**
   * Requests a retry of the dead letters that wait behind a claimed row of the same key. Such
   * records were dead-lettered only to preserve their key's order, and have the reason {@code
   * waits}.
   *
   * <p>This method requests only the rows at higher offsets than the claimed row. Requesting
   * earlier rows too could cause an endless loop. Suppose that a key has more rows than one redrive
   * can claim, and that its records keep failing. The first redrive tries the key's first rows, and
   * the second redrive claims the rest. If the second redrive also requested the first rows, a
   * third redrive would claim them and request the rest again, and so on.
   */
  private void requestWaiting(Collection<TopicPartition> partitions) throws SQLException {
    for (List<Object> first :
        sql.query(
            "SELECT key_hash, topic, partition_number, MIN(record_offset) FROM %s%s AND retry = 'running' AND key_hash IS NOT NULL GROUP BY key_hash, topic, partition_number"
                .formatted(table(), where(partitions)),
            row ->
                List.<Object>of(row.getString(1), row.getString(2), row.getInt(3), row.getLong(4)),
            own(partitions))) {
      sql.update(
          "UPDATE %s SET retry = 'requested' WHERE consumer = ? AND key_hash = ? AND topic = ? AND partition_number = ? AND record_offset > ? AND reason = 'waits' AND retry IS NULL"
              .formatted(table()),
          rows.consumer(),
          first);
    }
  }

  private Set<Identity> claimUpTo(int limit, Collection<TopicPartition> partitions)
      throws SQLException {
    Set<Identity> claimed = new HashSet<>();
    for (Identity request :
        sql.query(
            "SELECT topic, partition_number, record_offset, message_id FROM %s%s AND retry = 'requested' ORDER BY record_offset %s"
                .formatted(table(), where(partitions), sql.dialect().limit(limit)),
            row ->
                new Identity(
                    new RecordPosition(row.getString(1), row.getInt(2), row.getLong(3)),
                    ConsumerRows.uuid(row.getString(4))),
            own(partitions))) {
      RecordPosition row = request.position();
      if (sql.update(
              "UPDATE " + table() + " SET retry = 'running'" + RECORD + " AND retry = 'requested'",
              rows.key(row))
          > 0) {
        claimed.add(
            new Identity(
                new RecordPosition(
                    row.topic(), row.partition(), MovedOffsets.original(row.offset())),
                request.messageId()));
      }
    }
    return claimed;
  }

  @Override
  public long running(Collection<TopicPartition> partitions) throws SQLException {
    return sql.number(
            "SELECT count(*) FROM " + table() + where(partitions) + " AND retry = 'running'",
            own(partitions))
        .orElseThrow();
  }

  @Override
  public void finish(Collection<TopicPartition> partitions) throws SQLException {
    // Run the UPDATE only if a row is marked as running, which is rare. An UPDATE that finds no row
    // makes MySQL's InnoDB take gap locks in the index, and those locks can block other
    // transactions' inserts.
    if (running(partitions) > 0) {
      change(partitions, "retry = 'running'", null);
    }
  }

  @Override
  public void postpone(Collection<TopicPartition> partitions) throws SQLException {
    change(partitions, "retry = 'running'", "requested");
  }

  private void change(
      Collection<TopicPartition> partitions, String condition, @Nullable String state)
      throws SQLException {
    sql.update(
        "UPDATE %s SET retry = ?%s AND %s".formatted(table(), where(partitions), condition),
        state,
        own(partitions));
  }

  private static String where(Collection<TopicPartition> partitions) {
    return " WHERE consumer = ? AND (1 = 0%s)"
        .formatted(" OR topic = ? AND partition_number = ?".repeat(partitions.size()));
  }

  private List<?> own(Collection<TopicPartition> partitions) {
    return List.of(
        rows.consumer(),
        partitions.stream().map(each -> List.of(each.topic(), each.partition())).toList());
  }

  private Table table() {
    return rows.table("parked");
  }
}
