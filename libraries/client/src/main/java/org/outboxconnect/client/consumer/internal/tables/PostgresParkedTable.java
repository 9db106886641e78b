package org.outboxconnect.client.consumer.internal.tables;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.contract.internal.MovedOffsets;

/** {@link ParkedTable} on PostgreSQL. */
final class PostgresParkedTable extends ParkedTable {

  private static final String MOVE =
      """
      WITH own AS (SELECT * FROM inbox_parked WHERE consumer = ? AND topic = ? AND partition = ?),
      stale AS (SELECT * FROM own WHERE record_offset = ?)
      UPDATE inbox_parked AS parked
      SET record_offset = parked.record_offset + (
        SELECT coalesce((max(record_offset) | (%s - 1)) + 1, %s) FROM own WHERE record_offset < 0)
      FROM stale
      WHERE (parked.consumer, parked.topic, parked.partition) = (stale.consumer, stale.topic, stale.partition)
        AND parked.record_offset >= 0
        AND (parked.record_offset >= stale.record_offset OR parked.parked_at <= stale.parked_at)\
      """
          .formatted(MovedOffsets.GENERATION, MovedOffsets.FIRST_GENERATION);

  /**
   * A WITH clause that finds the first dead letters of some record keys. It takes a list of keys,
   * each with its topic. For each key and each partition in which the key has rows, it finds the
   * row with the lowest offset.
   *
   * <p>The clause should need only one index lookup for each row that it finds. With equality
   * conditions, however, the planner would choose a sequential scan if most rows of the table have
   * the same key. The clause therefore uses range conditions and ORDER BY, which force the planner
   * to use the index.
   */
  private static final String WITH_FIRSTS =
      """
      WITH RECURSIVE steps (consumer, topic, message_key, partition, record_offset, parked_at) AS (
        SELECT ?::text, *, -1, NULL::int8, NULL::timestamptz FROM unnest(?::text[], ?::text[])
        UNION ALL
        SELECT next.* FROM steps, LATERAL (
          SELECT consumer, topic, message_key, partition, record_offset, parked_at FROM inbox_parked
          WHERE (key_hash, consumer, topic, partition)
              > (hashtextextended(steps.message_key, 0), steps.consumer, steps.topic, steps.partition)
            AND key_hash <= hashtextextended(steps.message_key, 0) AND message_key = steps.message_key
          ORDER BY key_hash, consumer, topic, partition, record_offset LIMIT 1) AS next
        WHERE next.consumer = steps.consumer AND next.topic = steps.topic),
      firsts AS (SELECT * FROM steps WHERE partition >= 0)
      """;

  /**
   * Finds the rows that concern a batch of polled records: the rows that {@link #WITH_FIRSTS} finds
   * for the batch's keys, and all rows in the batch's offset ranges. {@code OFFSET 0} forces a
   * primary key lookup for each range. Without {@code OFFSET 0}, the planner would turn the
   * subquery into a join, which would read all rows of each Kafka partition.
   */
  private static final String FIND =
      WITH_FIRSTS
          + """
          SELECT topic, message_key, partition, record_offset,
            NULL::uuid AS message_id, NULL AS reason, NULL AS error, 0 AS attempts
          FROM firsts
          UNION ALL
          SELECT parked.topic, message_key, parked.partition, record_offset,
            message_id, reason, error, attempts
          FROM unnest(?::text[], ?::int4[], ?::int8[], ?::int8[])
            AS batch (topic, partition, first, after), LATERAL (
            SELECT * FROM inbox_parked
            WHERE consumer = ? AND topic = batch.topic AND partition = batch.partition
              AND record_offset >= batch.first AND record_offset < batch.after
            OFFSET 0) AS parked\
          """;

  private static final String INSERT =
      """
      INSERT INTO inbox_parked (consumer, topic, partition, record_offset, message_key, message_id,
        reason, error, attempts, own_id, record_key_hash, record_type_hash)
      VALUES (?, ?, ?, ?, ?, ?::uuid, ?, ?, ?, ?::uuid, ?::int8, ?::int8) ON CONFLICT DO NOTHING\
      """;

  private static final String WHERE_KEY =
      " WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ?";

  /**
   * Locks a record's row, even if the record's topic has been deleted and recreated. A recreated
   * topic has other records at the same offsets, so the statement matches the message ID as well as
   * the offset.
   *
   * <p>Each time a topic is recreated, the rows of the deleted topic can be moved to a new range of
   * negative offsets; see {@link MovedOffsets}. Such a range is called a generation. Because the
   * record's row may have been moved, the statement looks for it both at the record's own offset
   * and in every generation.
   */
  private static final String LOCK =
      """
      SELECT parked.record_offset
      FROM (SELECT ?::text, ?::text, ?::int4, ?::int8) AS wanted (consumer, topic, partition, record_offset),
        LATERAL (
          SELECT generate_series(%s, max(record_offset), %s) FROM inbox_parked
          WHERE (consumer, topic, partition) = (wanted.consumer, wanted.topic, wanted.partition)
            AND record_offset < 0
          UNION ALL SELECT 0) AS generation (base),
        LATERAL (
          SELECT record_offset FROM inbox_parked
          WHERE (consumer, topic, partition, record_offset)
              = (wanted.consumer, wanted.topic, wanted.partition, wanted.record_offset + base)
            AND (message_id IS NOT DISTINCT FROM ?::uuid OR message_id IS NOT DISTINCT FROM ?::uuid)
          FOR UPDATE) AS parked
      LIMIT 1\
      """
          .formatted(MovedOffsets.FIRST_GENERATION, MovedOffsets.GENERATION);

  /**
   * Finds out whether a given row is preceded by another dead letter of the same key. Within the
   * row's partition, the query compares offsets. If partitions have been added to the topic, the
   * key can also have rows in another partition, whose offsets are not comparable. Between
   * partitions, the query therefore compares times. For each partition, it uses the time at which
   * the key's first row there was dead-lettered.
   */
  private static final String EARLIER =
      WITH_FIRSTS
          + """
          SELECT 1 FROM firsts AS own
          WHERE own.partition = ? AND (own.record_offset < ?
            OR own.parked_at > (SELECT min(parked_at) FROM firsts))\
          """;

  private static final String DELETE = "DELETE FROM inbox_parked" + WHERE_KEY;

  private static final String FAIL =
      "UPDATE inbox_parked SET error = ?, attempts = attempts + 1" + WHERE_KEY;

  private static final String COUNT = "SELECT count(*) FROM inbox_parked WHERE consumer = ?";

  private final PostgresSql sql;

  PostgresParkedTable(PostgresSql sql, ConsumerRows rows) {
    super(rows);
    this.sql = sql;
  }

  @Override
  List<Row> rows(List<Received> ofKeys, Map<TopicPartition, Range> ranges) throws SQLException {
    return sql.query(
        FIND, PostgresParkedTable::read, keys(ofKeys), PostgresSql.ranges(ranges), rows.consumer());
  }

  private static Row read(ResultSet row) throws SQLException {
    return new Row(
        new RecordPosition(row.getString(1), row.getInt(3), row.getLong(4)),
        row.getString(2),
        row.getObject(5, UUID.class),
        row.getString(6),
        row.getString(7),
        row.getInt(8));
  }

  @Override
  void move(RecordPosition stale) throws SQLException {
    sql.update(MOVE, rows.key(stale));
  }

  @Override
  public void insert(List<DeadLetter> letters) throws SQLException {
    sql.batch(INSERT, letters, this::values);
  }

  private List<?> values(DeadLetter letter) {
    Received record = letter.record();
    InboxEntry entry = letter.entry();
    InboxEntry.Hashes hashes = entry == null ? InboxEntry.Hashes.NONE : entry.hashes();
    return Arrays.<@Nullable Object>asList(
        rows.key(record.position()),
        record.key(),
        record.messageId(),
        letter.reasonText(),
        letter.error(),
        letter.attempts(),
        entry == null ? null : entry.ownId(),
        hashes.key(),
        hashes.type());
  }

  @Override
  public Optional<RecordPosition> lock(Received record) throws SQLException {
    RecordPosition position = record.position();
    return sql
        .query(
            LOCK,
            row -> row.getLong(1),
            rows.key(position),
            record.messageId(),
            record.formerMessageId())
        .stream()
        .findFirst()
        .map(offset -> new RecordPosition(position.topic(), position.partition(), offset));
  }

  @Override
  public boolean hasEarlier(Received record, RecordPosition row) throws SQLException {
    return sql.exists(EARLIER, keys(List.of(record)), row.partition(), row.offset());
  }

  @Override
  public void delete(RecordPosition row) throws SQLException {
    sql.update(DELETE, rows.key(row));
  }

  @Override
  public void fail(RecordPosition row, String error) throws SQLException {
    sql.update(FAIL, error, rows.key(row));
  }

  @Override
  public long count() throws SQLException {
    return sql.query(COUNT, row -> row.getLong(1), rows.consumer()).get(0);
  }

  /**
   * Returns the three parameters of {@link #WITH_FIRSTS}: the consumer's name, an array of topics
   * and an array of keys.
   */
  private List<?> keys(List<Received> records) {
    List<ParkedRecords.Key> keys =
        records.stream().map(ParkedRecords.Key::of).flatMap(Optional::stream).distinct().toList();
    return List.of(
        rows.consumer(),
        PostgresSql.Column.of("text", keys, ParkedRecords.Key::topic),
        PostgresSql.Column.of("text", keys, ParkedRecords.Key::text));
  }
}
