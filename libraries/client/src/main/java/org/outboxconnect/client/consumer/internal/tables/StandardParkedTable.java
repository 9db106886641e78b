package org.outboxconnect.client.consumer.internal.tables;

import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.PARTITION;
import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.RECORD;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.contract.internal.Hex;
import org.outboxconnect.contract.internal.MovedOffsets;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Implements {@link ParkedTable}, which has a row for each dead letter, for the SQL databases other
 * than PostgreSQL.
 */
final class StandardParkedTable extends ParkedTable {

  private final Sql sql;

  StandardParkedTable(Sql sql, ConsumerRows rows) {
    super(rows);
    this.sql = sql;
  }

  /**
   * Returns the hash of a record's key. The table indexes this hash instead of the key, because a
   * long key would not fit into the index.
   */
  private static String hash(String key) {
    return Hex.sha256(key.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  List<Row> rows(List<Received> ofKeys, Map<TopicPartition, Range> ranges) throws SQLException {
    List<Row> found = firsts(ofKeys);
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

  /**
   * Finds the earliest dead letter of each record's key. The result has one row for each topic and
   * partition in which the key has dead letters.
   */
  private List<Row> firsts(List<Received> records) throws SQLException {
    Map<String, String> keys = new HashMap<>();
    records.forEach(record ->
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
  void move(RecordPosition stale) throws SQLException {
    TopicPartition partition = new TopicPartition(stale.topic(), stale.partition());
    long base =
        lastMoved(partition)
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
        parkedAt(stale));
  }

  private Optional<Long> lastMoved(TopicPartition partition) throws SQLException {
    return sql.number(
        "SELECT MAX(record_offset) FROM " + table() + PARTITION + " AND record_offset < 0",
        rows.key(partition));
  }

  private long parkedAt(RecordPosition row) throws SQLException {
    return sql.number("SELECT parked_at FROM " + table() + RECORD, rows.key(row)).orElse(0L);
  }

  @Override
  public void insert(List<DeadLetter> letters) throws SQLException {
    for (DeadLetter letter : letters) {
      String key = letter.record().key();
      InboxEntry entry = letter.entry();
      sql.insertIfAbsent(
          "INSERT INTO %s (consumer, topic, partition_number, record_offset, message_key, key_hash, message_id, reason, error, attempts, own_id) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"
              .formatted(table()),
          rows.key(letter.record().position()),
          key,
          key == null ? null : hash(key),
          letter.record().messageId(),
          letter.reasonText(),
          letter.error(),
          letter.attempts(),
          entry == null ? null : entry.ownId());
    }
  }

  /**
   * Locks the record's row. The query compares the message ID as well as the offset, because a
   * recreated topic has other records at the same offsets.
   */
  @Override
  public Optional<RecordPosition> lock(Received record) throws SQLException {
    RecordPosition position = record.position();
    List<Long> offsets = new ArrayList<>(List.of(position.offset()));
    long last = lastMoved(record.partition()).orElse(MovedOffsets.FIRST_GENERATION - 1);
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

  /**
   * Whether the record's key has a dead letter that precedes the given row. This method also
   * searches the topic's other partitions, because a key can have rows in two partitions after
   * partitions were added to the topic.
   */
  @Override
  public boolean hasEarlier(Received record, RecordPosition row) throws SQLException {
    for (Row first : firsts(List.of(record))) {
      RecordPosition other = first.position();
      if (other.topic().equals(row.topic())
          && (other.partition() == row.partition()
              ? other.offset() < row.offset()
              : parkedAt(other) < parkedAt(row))) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void delete(RecordPosition row) throws SQLException {
    sql.update("DELETE FROM " + table() + RECORD, rows.key(row));
  }

  @Override
  public void fail(RecordPosition row, String error) throws SQLException {
    sql.update(
        "UPDATE " + table() + " SET error = ?, attempts = attempts + 1" + RECORD,
        error,
        rows.key(row));
  }

  @Override
  public long count() throws SQLException {
    return sql.number(
            "SELECT count(*) FROM %s WHERE consumer = ?".formatted(table()), rows.consumer())
        .orElseThrow();
  }

  private Table table() {
    return rows.table("parked");
  }
}
