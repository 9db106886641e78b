package org.outboxconnect.client.consumer.internal.tables;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;

/**
 * Gives access to the table {@code inbox_attempt}, which counts the attempts to handle a record.
 * The table holds a {@link RetryState} for each record that the consumer processes individually, in
 * a transaction that contains no other record. The consumer does that after a failure or a crash,
 * for example.
 */
public interface AttemptTable {

  /**
   * Counts an attempt before it runs, so that the attempt is counted even if the process crashes.
   * Returns the record's state before this attempt.
   *
   * @param crashes the number of earlier attempts that ended in a crash without being counted. This
   *     number is used only if the record has no row yet
   */
  RetryState start(Received record, int crashes) throws SQLException;

  /**
   * Records how an attempt failed. If the record has no row yet, the attempt counts as its first.
   */
  RetryState fail(Received record, String error) throws SQLException;

  /** Undoes {@link #start}. */
  void cancel(Received record, RetryState before) throws SQLException;

  /** Deletes the records' rows, in the transaction that applies or dead-letters them. */
  void delete(List<Received> records) throws SQLException;

  /**
   * Returns a second count for each record, which has the same methods but uses up no attempts. It
   * counts the calls that have begun and not ended, and so shows which records were running during
   * a crash. Its rows are in the same table, at the negative offset {@link #callOffset}.
   */
  AttemptTable calls();

  /**
   * The value of {@code record_offset} in the row of {@link #calls} for the record at an offset.
   */
  static long callOffset(long offset) {
    return -1 - offset;
  }

  /** Reads all rows of the consumer. There are few, because a finished record has none. */
  Snapshot snapshot() throws SQLException;

  /** Identifies a row. The message ID is the text {@code null} if the record has none. */
  record Key(TopicPartition partition, long offset, String messageId) {}

  /** The rows of a consumer at one time. */
  record Snapshot(Map<Key, RetryState> rows) {

    static Snapshot of(List<Map.Entry<Key, RetryState>> rows) {
      return new Snapshot(
          rows.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
    }

    /** Reads the columns topic, partition, offset, message ID, attempts and error. */
    static Map.Entry<Key, RetryState> row(ResultSet row) throws SQLException {
      TopicPartition partition = new TopicPartition(row.getString(1), row.getInt(2));
      return Map.entry(
          new Key(partition, row.getLong(3), row.getString(4)),
          new RetryState(row.getInt(5), row.getString(6)));
    }

    /** The record's attempts. */
    public RetryState attemptsOf(Received record) {
      return stateAt(record.raw().offset(), record);
    }

    /** The record's count in {@link #calls}. */
    public int callsOf(Received record) {
      return stateAt(callOffset(record.raw().offset()), record).attempts();
    }

    private RetryState stateAt(long offset, Received record) {
      Key key = new Key(record.partition(), offset, String.valueOf(record.messageId()));
      return rows.getOrDefault(key, RetryState.UNTRIED);
    }
  }
}
