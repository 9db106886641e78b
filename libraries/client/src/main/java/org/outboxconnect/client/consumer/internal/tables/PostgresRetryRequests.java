package org.outboxconnect.client.consumer.internal.tables;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.Identity;
import org.outboxconnect.contract.internal.MovedOffsets;

/**
 * Implements {@link RetryRequests} on PostgreSQL. Each dead letter has a row in {@code
 * inbox_parked}. An operator requests a redrive by setting the row's column {@code retry} to {@code
 * requested}. The consumer then claims the row by setting that column to {@code running}.
 */
record PostgresRetryRequests(PostgresSql sql, ConsumerRows rows) implements RetryRequests {

  private static final String WHERE_OWN =
      " WHERE consumer = ? AND (topic, partition) IN (SELECT * FROM unnest(?::text[], ?::int4[])) AND retry = ";

  private static final String CLAIM =
      "UPDATE inbox_parked SET retry = 'running' WHERE ctid = ANY (ARRAY(SELECT ctid FROM inbox_parked"
          + WHERE_OWN
          + "'requested' ORDER BY record_offset LIMIT ? FOR UPDATE SKIP LOCKED))"
          + " RETURNING topic, partition, record_offset & (%d - 1), message_id"
              .formatted(MovedOffsets.GENERATION);

  /**
   * Requests a retry of the dead letters that wait behind a claimed row. A record <em>waits</em> if
   * it became a dead letter only because an earlier record of its key is one. The statement
   * requests only the rows of the same key that have a higher offset than the claimed row.
   *
   * <p>Requesting the key's rows at lower offsets too could cause an endless loop. Suppose that a
   * key has more rows than one redrive can claim, and that its records keep failing. The first
   * redrive tries the early rows, which remain dead letters. The second redrive claims the
   * remaining rows, and would request the early rows again. Each further redrive would likewise
   * request the rows that the previous one had just tried.
   */
  private static final String REQUEST_WAITING =
      """
      UPDATE inbox_parked AS later SET retry = 'requested'
      FROM (
        SELECT key_hash, consumer, topic, partition, message_key, min(record_offset) AS first
        FROM inbox_parked%s'running' GROUP BY 1, 2, 3, 4, 5) AS claimed
      WHERE (later.key_hash, later.consumer, later.topic, later.partition, later.message_key)
          = (claimed.key_hash, claimed.consumer, claimed.topic, claimed.partition, claimed.message_key)
        AND later.record_offset > claimed.first AND later.reason = 'waits' AND later.retry IS NULL\
      """
          .formatted(WHERE_OWN);

  private static final String COUNT = "SELECT count(*) FROM inbox_parked" + WHERE_OWN + "'running'";

  private static final String RELEASE =
      "UPDATE inbox_parked SET retry = ?" + WHERE_OWN + "'running'";

  /**
   * Requests a retry of every dead letter whose processing failed, or that waits behind an earlier
   * dead letter of its key. Unreadable records are omitted, because they would fail again. Records
   * that have crashed the consumer's process are omitted, because they could crash it again.
   */
  private static final String REQUEST =
      "UPDATE inbox_parked SET retry = 'requested' WHERE consumer = ? AND (topic, partition) IN (SELECT * FROM unnest(?::text[], ?::int4[]))"
          + " AND retry IS NULL AND reason IN ('failed', 'waits')";

  @Override
  public Set<Identity> claim(Collection<TopicPartition> partitions, boolean all)
      throws SQLException {
    finish(partitions); // Release the rows that a crashed process has left marked as running.
    if (all) {
      sql.update(REQUEST, own(partitions));
    }
    Set<Identity> claimed = new HashSet<>(claimUpTo(MAX_CLAIMED, partitions));
    if (!claimed.isEmpty()) {
      sql.update(REQUEST_WAITING, own(partitions));
      claimed.addAll(claimUpTo(MAX_CLAIMED - claimed.size(), partitions));
    }
    return claimed;
  }

  private List<Identity> claimUpTo(int limit, Collection<TopicPartition> partitions)
      throws SQLException {
    return sql.query(CLAIM, PostgresRetryRequests::identity, own(partitions), limit);
  }

  private static Identity identity(ResultSet row) throws SQLException {
    RecordPosition position = new RecordPosition(row.getString(1), row.getInt(2), row.getLong(3));
    return new Identity(position, row.getObject(4, UUID.class));
  }

  @Override
  public long running(Collection<TopicPartition> partitions) throws SQLException {
    return sql.query(COUNT, row -> row.getLong(1), own(partitions)).get(0);
  }

  @Override
  public void finish(Collection<TopicPartition> partitions) throws SQLException {
    sql.update(RELEASE, null, own(partitions));
  }

  @Override
  public void postpone(Collection<TopicPartition> partitions) throws SQLException {
    sql.update(RELEASE, "requested", own(partitions));
  }

  private List<?> own(Collection<TopicPartition> partitions) {
    return List.of(rows.consumer(), PostgresSql.partitions(partitions));
  }
}
