package org.outboxconnect.client.consumer.internal.tables;

import static org.outboxconnect.client.consumer.internal.tables.ConsumerRows.RECORD;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Implements {@link AttemptTable}, which counts the attempts to process a record, for the SQL
 * databases other than PostgreSQL.
 *
 * @param isOfCalls whether this is the view that {@link #calls} returns
 */
record StandardAttemptTable(Sql sql, ConsumerRows rows, boolean isOfCalls) implements AttemptTable {

  @Override
  public RetryState start(Received record, int crashes) throws SQLException {
    RetryState before = read(record).orElse(new RetryState(crashes, null));
    write(record, new RetryState(before.attempts() + 1, null));
    return before;
  }

  @Override
  public RetryState fail(Received record, String error) throws SQLException {
    RetryState failed = new RetryState(read(record).map(RetryState::attempts).orElse(1), error);
    write(record, failed);
    return failed;
  }

  @Override
  public void cancel(Received record, RetryState before) throws SQLException {
    int attempts = read(record).map(RetryState::attempts).orElse(0);
    if (attempts == 1) {
      delete(List.of(record));
    } else if (attempts > 1) {
      write(record, new RetryState(attempts - 1, before.lastError()));
    }
  }

  @Override
  public void delete(List<Received> records) throws SQLException {
    for (Received record : records) {
      String from = " FROM " + rows.table("attempt") + RECORD;
      List<?> key = key(record);
      // Delete the row only if it exists. A DELETE that finds no row makes MySQL's InnoDB take a
      // gap lock in the index, which blocks the inserts of other transactions.
      if (sql.number("SELECT attempts" + from, key).isPresent()) {
        sql.update("DELETE" + from, key);
      }
    }
  }

  @Override
  public AttemptTable calls() {
    return new StandardAttemptTable(sql, rows, true);
  }

  @Override
  public Snapshot snapshot() throws SQLException {
    return Snapshot.of(
        sql.query(
            "SELECT topic, partition_number, record_offset, COALESCE(message_id, 'null'), attempts, error FROM %s WHERE consumer = ?"
                .formatted(rows.table("attempt")),
            Snapshot::row,
            rows.consumer()));
  }

  private List<?> key(Received record) {
    long offset = record.raw().offset();
    return List.of(
        rows.key(record.partition()), isOfCalls ? AttemptTable.callOffset(offset) : offset);
  }

  /**
   * Reads the record's attempt count and last error. The query compares the message ID as well as
   * the offset, because a recreated topic has other messages at the same offsets.
   */
  private Optional<RetryState> read(Received record) throws SQLException {
    return sql
        .query(
            "SELECT attempts, error FROM "
                + rows.table("attempt")
                + RECORD
                + " AND COALESCE(message_id, 'null') = ?",
            row -> new RetryState(row.getInt(1), row.getString(2)),
            key(record),
            String.valueOf(record.messageId()))
        .stream()
        .findFirst();
  }

  /**
   * Inserts or updates the record's row. The insert is tried first. An UPDATE that finds no row
   * makes InnoDB take a gap lock in the index, which blocks the inserts of other transactions.
   */
  private void write(Received record, RetryState state) throws SQLException {
    List<?> values =
        Arrays.<@Nullable Object>asList(
            record.messageId(), state.attempts(), state.lastError(), key(record));
    Table table = rows.table("attempt");
    if (!sql.insertIfAbsent(
        "INSERT INTO %s (message_id, attempts, error, consumer, topic, partition_number, record_offset) VALUES (?, ?, ?, ?, ?, ?, ?)"
            .formatted(table),
        values)) {
      sql.update(
          "UPDATE " + table + " SET message_id = ?, attempts = ?, error = ?" + RECORD, values);
    }
  }
}
