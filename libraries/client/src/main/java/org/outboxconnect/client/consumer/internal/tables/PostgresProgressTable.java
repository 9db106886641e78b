package org.outboxconnect.client.consumer.internal.tables;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.internal.PostgresBackend;

/** {@link ProgressTable} on PostgreSQL. */
record PostgresProgressTable(PostgresSql sql, ConsumerRows rows) implements ProgressTable {

  /**
   * Marks a batch of polled records as in flight, and returns the previous row of each partition.
   * The mark is the batch's range of offsets in the partition. The column {@code finished_to} holds
   * the start of the range, and {@code started_to} holds its end.
   *
   * <p>If the consumer crashes during a batch, the mark stays behind. A partition is
   * <em>interrupted</em> if the new batch overlaps such a mark. If any partition is interrupted,
   * the consumer processes the batch's records one at a time, and notes the current record in the
   * table {@code inbox_attempt}. The batch then needs no mark. So this statement leaves the rows of
   * the interrupted partitions unchanged, and stores an empty range for the other partitions.
   *
   * <p>The mark must survive a crash of the consumer's process, but need not survive a crash of the
   * database server, so the commit is asynchronous.
   */
  private static final String BEGIN =
      """
      WITH previous AS (
        SELECT batch.*, known.finished_to, known.started_to, known.run AS previous_run,
          (finished_to < started_to AND finished_to < after AND first < started_to) IS TRUE AS interrupted
        FROM unnest(?::text[], ?::int4[], ?::int8[], ?::int8[], ?::uuid[])
          AS batch (topic, partition, first, after, run)
        LEFT JOIN (SELECT * FROM inbox_progress WHERE consumer = ?) AS known USING (topic, partition)),
      started AS (
        INSERT INTO inbox_progress (consumer, topic, partition, finished_to, started_to, run)
        SELECT ?, topic, partition, first,
          CASE WHEN EXISTS (SELECT FROM previous WHERE interrupted) THEN first ELSE after END, run
        FROM previous, set_config('synchronous_commit', 'off', true) AS no_wait
        WHERE no_wait = 'off' AND first < after AND NOT interrupted
        ORDER BY topic, partition
        ON CONFLICT (consumer, topic, partition) DO UPDATE
          SET finished_to = excluded.finished_to, started_to = excluded.started_to,
            run = excluded.run, started_at = excluded.started_at)
      SELECT topic, partition, finished_to, started_to, previous_run, interrupted,
        EXISTS (SELECT FROM inbox_parked)
      FROM previous\
      """;

  // Advances finished_to, the offset up to which a partition's records are finished. The statement
  // also makes the commit wait for a WAL flush, by turning synchronous_commit on if it is off. Even
  // with that setting, PostgreSQL waits only if the transaction has written something. A batch of
  // duplicates writes no inbox rows, but its commit still waits, because this UPDATE writes the
  // partition's row even if the values do not change.
  private static final String FINISH =
      """
      UPDATE inbox_progress AS known
      SET finished_to = greatest(known.finished_to, done.finished_to),
        started_to = greatest(known.started_to, done.finished_to)
      FROM unnest(?::text[], ?::int4[], ?::int8[], ?::int8[])
        AS done (topic, partition, finished_to, checkpoint)
      WHERE known.consumer = ? AND known.topic = done.topic AND known.partition = done.partition
        AND known.finished_to >= done.checkpoint
      RETURNING %s\
      """
          .formatted(PostgresBackend.DURABLE_COMMIT);

  private static final String CANCEL =
      """
      UPDATE inbox_progress AS known SET started_to = known.finished_to
      FROM unnest(?::text[], ?::int4[]) AS begun (topic, partition)
      WHERE known.consumer = ? AND known.run BETWEEN ?::uuid AND ?::uuid
        AND known.topic = begun.topic AND known.partition = begun.partition\
      """;

  private static final String MARK =
      """
      UPDATE inbox_progress AS known
      SET started_to = greatest(known.finished_to, marked.started_to), run = ?::uuid, started_at = now()
      FROM unnest(?::text[], ?::int4[], ?::int8[]) AS marked (topic, partition, started_to)
      WHERE known.consumer = ? AND known.topic = marked.topic AND known.partition = marked.partition\
      """;

  // Runs for each record of parallel keys. PostgreSQL scans a small table without its index, so the
  // cheapest condition comes first, and the scan ends at the row.
  private static final String AT_CHECKPOINT =
      "SELECT 1 FROM inbox_progress WHERE partition = ? AND consumer = ? AND topic = ? AND finished_to >= ? LIMIT 1";

  private static final String REACHED =
      "SELECT 1 FROM inbox_progress WHERE consumer = ? AND topic <> ? AND partition = ? AND finished_to >= ?";

  // Checks whether the current transaction runs in the consumer's own database. A multi-tenant
  // application can direct the transaction to a tenant's database instead. Only the consumer's own
  // database has a row for the partition that this consumer instance has written, so the query
  // looks for such a row. If there is none, the caller stores its progress in a separate
  // transaction. At the isolation level SERIALIZABLE, reading the table would make the transactions
  // of all partitions conflict. At that level, the query therefore skips the table and returns no
  // row.
  private static final String OWN =
      "SELECT 1 FROM inbox_progress WHERE consumer = ? AND topic = ? AND partition = ? AND run BETWEEN ?::uuid AND ?::uuid AND current_setting('transaction_isolation') <> 'serializable'";

  private static final String SET =
      """
      INSERT INTO inbox_progress (consumer, topic, partition, finished_to, started_to, run)
      VALUES (?, ?, ?, ?, ?, ?::uuid)
      ON CONFLICT (consumer, topic, partition) DO UPDATE
        SET finished_to = excluded.finished_to, started_to = excluded.started_to,
          run = excluded.run, started_at = excluded.started_at
      RETURNING %s\
      """
          .formatted(PostgresBackend.DURABLE_COMMIT);

  // The LIMIT keeps each lookup on the primary key, even if the table's statistics are stale.
  private static final String APPLIED =
      """
      SELECT count(*) FROM unnest(?::uuid[]) AS id,
        LATERAL (SELECT FROM inbox WHERE consumer = ? AND message_id = id LIMIT 1) AS found\
      """;

  @Override
  public List<Progress> begin(Map<TopicPartition, Range> ranges, List<Received> records)
      throws SQLException {
    Map<TopicPartition, Long> firsts = ProgressTable.firstFingerprints(records);
    PostgresSql.Column runs =
        PostgresSql.Column.of(
            "uuid", ranges.keySet(), each -> new UUID(rows.run(), firsts.getOrDefault(each, 0L)));
    return sql.query(
        BEGIN,
        PostgresProgressTable::progress,
        PostgresSql.ranges(ranges),
        runs,
        rows.consumer(),
        rows.consumer());
  }

  private static Progress progress(ResultSet row) throws SQLException {
    return new Progress(
        new TopicPartition(row.getString(1), row.getInt(2)),
        new Range(row.getLong(3), row.getLong(4)),
        row.getObject(5, UUID.class),
        row.getBoolean(6),
        row.getBoolean(7));
  }

  @Override
  public void finish(Map<TopicPartition, Long> ends, ToLongFunction<TopicPartition> checkpoint)
      throws SQLException {
    List<?> columns =
        List.of(
            PostgresSql.partitions(ends.keySet()),
            PostgresSql.Column.of("int8", ends.values(), end -> end),
            PostgresSql.Column.of("int8", ends.keySet(), checkpoint::applyAsLong));
    if (sql.query(FINISH, row -> true, columns, rows.consumer()).size() < ends.size()) {
      throw new Restored();
    }
  }

  @Override
  public boolean hasReached(TopicPartition partition, long checkpoint) throws SQLException {
    return sql.exists(
        AT_CHECKPOINT, partition.partition(), rows.consumer(), partition.topic(), checkpoint);
  }

  @Override
  public void mark(Map<TopicPartition, Long> ends) throws SQLException {
    sql.update(
        MARK,
        new UUID(rows.run(), 0),
        PostgresSql.partitions(ends.keySet()),
        PostgresSql.Column.of("int8", ends.values(), end -> end),
        rows.consumer());
  }

  @Override
  public boolean hasReachedUnderOtherName(TopicPartition partition, long checkpoint)
      throws SQLException {
    return sql.exists(REACHED, rows.key(partition), checkpoint);
  }

  @Override
  public boolean isVisible(TopicPartition partition) throws SQLException {
    return sql.exists(OWN, rows.key(partition), new UUID(rows.run(), 0), new UUID(rows.run(), -1));
  }

  @Override
  public void cancel(Set<TopicPartition> partitions) throws SQLException {
    sql.update(
        CANCEL,
        PostgresSql.partitions(partitions),
        rows.consumer(),
        new UUID(rows.run(), 0),
        new UUID(rows.run(), -1));
  }

  @Override
  public Map<TopicPartition, Long> read() throws SQLException {
    return sql
        .query(
            "SELECT topic, partition, finished_to FROM inbox_progress WHERE consumer = ?",
            row -> Map.entry(new TopicPartition(row.getString(1), row.getInt(2)), row.getLong(3)),
            rows.consumer())
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  @Override
  public void set(TopicPartition partition, long finishedTo) throws SQLException {
    sql.query(SET, row -> true, rows.key(partition), finishedTo, finishedTo, new UUID(0, 0));
  }

  @Override
  public boolean hasApplied(Set<UUID> ids) throws SQLException {
    PostgresSql.Column wanted = PostgresSql.Column.of("uuid", ids, id -> id);
    return sql.query(APPLIED, row -> row.getInt(1), wanted, rows.consumer()).get(0) == ids.size();
  }
}
