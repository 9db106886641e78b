package org.outboxconnect.client.consumer.internal.tables;

import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.PARTITION;
import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.RECORD;
import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.sql;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.contract.internal.MovedOffsets;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/** {@link ParkedTable} in standard SQL. */
final class StandardParkedTable extends ParkedTable {

  private final ConsumerRows rows;

  StandardParkedTable(ConsumerRows rows, KeyPolicy policy) {
    super(policy);
    this.rows = rows;
  }

  /** Stands for the key in the index, which has no room for a long one. */
  private static String hash(String key) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  List<Row> rows(Connection connection, List<Received> ofKeys, Map<TopicPartition, Range> ranges)
      throws SQLException {
    Sql sql = sql(connection);
    List<Row> found = firsts(sql, ofKeys);
    for (Map.Entry<TopicPartition, Range> range : ranges.entrySet()) {
      TopicPartition partition = range.getKey();
      found.addAll(
          sql.query(
              "SELECT record_offset, message_key, message_id, reason, error, attempts FROM "
                  + table()
                  + PARTITION
                  + " AND record_offset >= ? AND record_offset < ?",
              row ->
                  new Row(
                      new RecordPosition(partition.topic(), partition.partition(), row.getLong(1)),
                      row.getString(2),
                      ConsumerRows.uuid(row.getString(3)),
                      row.getString(4),
                      row.getString(5),
                      row.getInt(6)),
              rows.key(partition),
              range.getValue().first(),
              range.getValue().end()));
    }
    return found;
  }

  /** The first row of each of these keys in each topic and partition. */
  private List<Row> firsts(Sql sql, List<Received> records) throws SQLException {
    Map<String, String> keys = new HashMap<>();
    records.forEach(
        record ->
            ParkedRecords.Key.of(record).ifPresent(key -> keys.put(hash(key.text()), key.text())));
    List<Row> firsts = new ArrayList<>();
    for (List<String> hashes : Sql.chunks(List.copyOf(keys.keySet()), Sql.MAX_LIST)) {
      firsts.addAll(
          sql.query(
              "SELECT key_hash, topic, partition_number, MIN(record_offset) FROM %s WHERE consumer = ? AND key_hash IN (%s) GROUP BY consumer, key_hash, topic, partition_number"
                  .formatted(table(), Sql.marks(hashes)),
              row ->
                  new Row(
                      new RecordPosition(row.getString(2), row.getInt(3), row.getLong(4)),
                      keys.get(row.getString(1)),
                      null,
                      null,
                      null,
                      0),
              rows.consumer(),
              hashes));
    }
    return firsts;
  }

  @Override
  void move(Connection connection, RecordPosition stale) throws SQLException {
    Sql sql = sql(connection);
    TopicPartition partition = new TopicPartition(stale.topic(), stale.partition());
    long base =
        lastMoved(sql, partition)
            .map(offset -> (offset | (MovedOffsets.GENERATION - 1)) + 1)
            .orElse(MovedOffsets.FIRST_GENERATION);
    sql.update(
        "UPDATE "
            + table()
            + " SET record_offset = record_offset + ?"
            + PARTITION
            + " AND record_offset >= 0 AND (record_offset >= ? OR parked_at <= ?)",
        base,
        rows.key(partition),
        stale.offset(),
        parkedAt(sql, stale));
  }

  private Optional<Long> lastMoved(Sql sql, TopicPartition partition) throws SQLException {
    return sql.number(
        "SELECT MAX(record_offset) FROM " + table() + PARTITION + " AND record_offset < 0",
        rows.key(partition));
  }

  private long parkedAt(Sql sql, RecordPosition row) throws SQLException {
    return sql.number("SELECT parked_at FROM " + table() + RECORD, rows.key(row)).orElse(0L);
  }

  @Override
  public void insert(Connection connection, List<DeadLetter> letters) throws SQLException {
    for (DeadLetter letter : letters) {
      String key = letter.record().key();
      sql(connection)
          .insertIfAbsent(
              "INSERT INTO %s (consumer, topic, partition_number, record_offset, message_key, key_hash, message_id, reason, error, attempts) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"
                  .formatted(table()),
              rows.key(letter.record().position()),
              key,
              key == null ? null : hash(key),
              letter.record().messageId(),
              letter.reasonText(),
              letter.error(),
              letter.attempts());
    }
  }

  /**
   * Matches the message ID too, because a recreated topic has other records at the same offsets.
   */
  @Override
  public Optional<RecordPosition> lock(Connection connection, Received record) throws SQLException {
    Sql sql = sql(connection);
    RecordPosition position = record.position();
    List<Long> offsets = new ArrayList<>(List.of(position.offset()));
    long last = lastMoved(sql, record.partition()).orElse(MovedOffsets.FIRST_GENERATION - 1);
    for (long base = MovedOffsets.FIRST_GENERATION; base <= last; base += MovedOffsets.GENERATION) {
      offsets.add(base + position.offset());
    }
    return sql
        .query(
            "SELECT record_offset FROM %s%s AND record_offset IN (%s) AND COALESCE(message_id, 'null') IN (?, ?) ORDER BY record_offset %s"
                .formatted(table(), PARTITION, Sql.numbers(offsets), sql.dialect().forUpdate()),
            row -> new RecordPosition(position.topic(), position.partition(), row.getLong(1)),
            rows.key(record.partition()),
            String.valueOf(record.messageId()),
            String.valueOf(record.formerMessageId()))
        .stream()
        .findFirst();
  }

  /** A key can be in two partitions after partitions were added to the topic. */
  @Override
  public boolean hasEarlier(Connection connection, Received record, RecordPosition row)
      throws SQLException {
    Sql sql = sql(connection);
    for (Row first : firsts(sql, List.of(record))) {
      RecordPosition other = first.position();
      if (other.topic().equals(row.topic())
          && (other.partition() == row.partition()
              ? other.offset() < row.offset()
              : parkedAt(sql, other) < parkedAt(sql, row))) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void delete(Connection connection, RecordPosition row) throws SQLException {
    sql(connection).update("DELETE FROM " + table() + RECORD, rows.key(row));
  }

  @Override
  public void fail(Connection connection, RecordPosition row, String error) throws SQLException {
    sql(connection)
        .update(
            "UPDATE " + table() + " SET error = ?, attempts = attempts + 1" + RECORD,
            error,
            rows.key(row));
  }

  @Override
  public long count(Connection connection) throws SQLException {
    return sql(connection)
        .number("SELECT count(*) FROM %s WHERE consumer = ?".formatted(table()), rows.consumer())
        .orElseThrow();
  }

  private Table table() {
    return rows.table("parked");
  }
}
