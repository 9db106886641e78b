package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.internal.InboxSchema;

/** Table {@code inbox_parked}, as the consumer uses it: which records are set aside. */
final class ParkedTable {

  /**
   * A recreated topic reuses offsets, but the primary key allows one row per offset. Rows of the
   * deleted topic therefore move to negative offsets, where they keep their order and precede all
   * new records: the first time to {@code FIRST_GENERATION + offset}, and each further time one
   * {@link #GENERATION} higher.
   */
  static final long FIRST_GENERATION = -(1L << 62);

  static final long GENERATION = 1L << 48;

  /** Moves the row at an offset, those after it, and those that were dead-lettered before it. */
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
        AND (parked.record_offset >= stale.record_offset OR parked.parked_at <= stale.parked_at)"""
          .formatted(GENERATION, FIRST_GENERATION);

  /**
   * For each topic and key of two arrays, its first row in each partition: one step in the index
   * each. Ranges and their order stand where equality would do, so that no other plan fits;
   * statistics of a table that is full of one key would promise a match in the next row of any
   * scan.
   */
  static final String WITH_FIRSTS =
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

  /** OFFSET has each range looked up by the primary key: a join would read whole partitions. */
  private static final String LOOK =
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
            OFFSET 0) AS parked""";

  private static final String ANY = "SELECT 1 FROM inbox_parked LIMIT 1";

  private static final String INSERT =
      """
      INSERT INTO inbox_parked (consumer, topic, partition, record_offset, message_key, message_id,
        reason, error, attempts)
      VALUES (?, ?, ?, ?, ?, ?::uuid, ?, ?, ?) ON CONFLICT DO NOTHING""";

  private final String consumer;
  private final InboxSchema schema;
  private final KeyPolicy policy;

  ParkedTable(String consumer, InboxSchema schema, KeyPolicy policy) {
    this.consumer = consumer;
    this.schema = schema;
    this.policy = policy;
  }

  /**
   * Returns the dead letters among these records and their keys. Rows of other messages at the same
   * offsets are moved, so that they no longer conflict.
   */
  Aside look(Connection connection, List<Received> records, Map<TopicPartition, Range> ranges)
      throws SQLException {
    if (isEmpty(connection)) {
      return new Aside(policy);
    }
    List<Aside.Key> keys =
        policy == KeyPolicy.PASS
            ? List.of()
            : records.stream().map(Aside.Key::of).flatMap(Optional::stream).distinct().toList();
    Aside aside = new Aside(policy);
    List<RecordPosition> stale = new ArrayList<>();
    try (PreparedStatement statement = schema.prepare(connection, LOOK)) {
      bindKeys(statement, consumer, keys);
      statement.setArray(4, Positions.topics(connection, ranges.keySet()));
      statement.setArray(5, Positions.partitions(connection, ranges.keySet()));
      statement.setArray(
          6, Positions.longs(connection, ranges.values().stream().map(Range::first).toList()));
      statement.setArray(
          7, Positions.longs(connection, ranges.values().stream().map(Range::end).toList()));
      statement.setString(8, consumer);
      read(statement, records, aside, stale);
    }
    if (stale.isEmpty()) {
      return aside;
    }
    move(connection, Collections.min(stale, Comparator.comparingLong(RecordPosition::offset)));
    return look(connection, records, ranges);
  }

  private void move(Connection connection, RecordPosition stale) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, MOVE)) {
      statement.setString(1, consumer);
      statement.setString(2, stale.topic());
      statement.setInt(3, stale.partition());
      statement.setLong(4, stale.offset());
      statement.executeUpdate();
    }
  }

  /** Mostly it is, and asking that costs less than sending the keys of a batch. */
  private boolean isEmpty(Connection connection) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, ANY);
        ResultSet row = statement.executeQuery()) {
      return !row.next();
    }
  }

  /** Sets the three parameters of {@link #WITH_FIRSTS}. */
  static void bindKeys(PreparedStatement statement, String consumer, List<Aside.Key> keys)
      throws SQLException {
    Connection connection = statement.getConnection();
    statement.setString(1, consumer);
    statement.setArray(
        2, Positions.texts(connection, keys.stream().map(Aside.Key::topic).toList()));
    statement.setArray(3, Positions.texts(connection, keys.stream().map(Aside.Key::text).toList()));
  }

  private static void read(
      PreparedStatement statement, List<Received> records, Aside aside, List<RecordPosition> stale)
      throws SQLException {
    Map<RecordPosition, Received> byPosition = new HashMap<>();
    records.forEach(record -> byPosition.put(record.position(), record));
    try (ResultSet rows = statement.executeQuery()) {
      while (rows.next()) {
        RecordPosition position =
            new RecordPosition(rows.getString(1), rows.getInt(3), rows.getLong(4));
        String key = rows.getString(2);
        Received record = byPosition.get(position);
        if (rows.getString("reason") == null) { // the first row of a key
          aside.addKey(position, key);
        } else if (record != null) {
          if (Objects.equals(record.key(), key)
              && Objects.equals(record.messageId(), rows.getObject("message_id", UUID.class))) {
            aside.addRedelivered(letter(record, rows));
          } else {
            stale.add(position);
          }
        }
      }
    }
  }

  private static DeadLetter letter(Received record, ResultSet row) throws SQLException {
    if (record instanceof Received.Unreadable) { // without an ID, the row may be another record's
      return DeadLetter.untried(record);
    }
    return new DeadLetter(
        record,
        DeadLetterReason.valueOf(row.getString("reason").toUpperCase(Locale.ROOT)),
        row.getString("error"),
        row.getInt("attempts"));
  }

  /** Notes that these are set aside; those that are already stay as they are. */
  void insert(Connection connection, List<DeadLetter> letters) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, INSERT)) {
      for (DeadLetter letter : letters) {
        bind(statement, letter);
        statement.addBatch();
      }
      statement.executeBatch();
    }
  }

  private void bind(PreparedStatement statement, DeadLetter letter) throws SQLException {
    Received record = letter.record();
    statement.setString(1, consumer);
    statement.setString(2, record.position().topic());
    statement.setInt(3, record.position().partition());
    statement.setLong(4, record.position().offset());
    statement.setString(5, record.key());
    statement.setObject(6, record.messageId());
    statement.setString(7, letter.reason().text());
    statement.setString(8, letter.error());
    statement.setInt(9, letter.attempts());
  }
}
