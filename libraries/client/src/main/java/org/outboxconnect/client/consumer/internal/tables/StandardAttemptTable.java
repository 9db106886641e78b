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

/** {@link AttemptTable} in standard SQL. */
record StandardAttemptTable(Sql sql, ConsumerRows rows) implements AttemptTable {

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
      List<?> key = rows.key(record.position());
      // Check first, because deleting a missing row would make InnoDB lock the gap in the index,
      // which blocks other inserts.
      if (sql.number("SELECT attempts" + from, key).isPresent()) {
        sql.update("DELETE" + from, key);
      }
    }
  }

  /**
   * Reads the record's state. It matches the message ID too, because a recreated topic has other
   * messages at the same offsets.
   */
  private Optional<RetryState> read(Received record) throws SQLException {
    return sql
        .query(
            "SELECT attempts, error FROM "
                + rows.table("attempt")
                + RECORD
                + " AND COALESCE(message_id, 'null') = ?",
            row -> new RetryState(row.getInt(1), row.getString(2)),
            rows.key(record.position()),
            String.valueOf(record.messageId()))
        .stream()
        .findFirst();
  }

  /**
   * Inserts or updates the record's row. The insert comes first, because updating a missing row
   * would make InnoDB lock the gap in the index, which blocks other inserts.
   */
  private void write(Received record, RetryState state) throws SQLException {
    List<?> values =
        Arrays.<@Nullable Object>asList(
            record.messageId(), state.attempts(), state.lastError(), rows.key(record.position()));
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
