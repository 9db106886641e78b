package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;
import org.outboxconnect.contract.internal.Queries;

/**
 * {@link AttemptTable} on PostgreSQL. Column {@code topic} holds {@code <topic>/<message id>},
 * instead of only the topic's name. The message ID is needed because a topic that was deleted and
 * recreated has different messages at the same offsets.
 *
 * @param isOfCalls whether this is the view that {@link #calls} returns
 */
record PostgresAttemptTable(PostgresSql sql, ConsumerRows rows, boolean isOfCalls)
    implements AttemptTable {

  // Counts an attempt. The count must survive a crash of the consumer's process, but need not
  // survive a crash of the database server. The statement therefore turns synchronous_commit off
  // for its transaction.
  private static final String START =
      """
      WITH before AS (
        SELECT error FROM inbox_attempt
        WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ?),
      started AS (
        INSERT INTO inbox_attempt AS known (consumer, topic, partition, record_offset, attempts)
        SELECT ?, ?, ?::int4, ?::int8, ?::int4
        FROM set_config('synchronous_commit', 'off', true) AS no_wait WHERE no_wait = 'off'
        ON CONFLICT (consumer, topic, partition, record_offset) DO UPDATE
          SET attempts = known.attempts + 1, error = NULL, last_at = excluded.last_at
        RETURNING attempts)
      SELECT started.attempts, before.error FROM started LEFT JOIN before ON true\
      """;

  private static final String FAIL =
      """
      INSERT INTO inbox_attempt AS known
        (consumer, topic, partition, record_offset, attempts, error)
      VALUES (?, ?, ?, ?, 1, ?)
      ON CONFLICT (consumer, topic, partition, record_offset) DO UPDATE
        SET error = excluded.error, last_at = excluded.last_at
      RETURNING attempts\
      """;

  // Subtracts one attempt from the count, and deletes the row if that was the only attempt.
  private static final String CANCEL =
      """
      WITH single AS (
        DELETE FROM inbox_attempt
        WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ? AND attempts = 1)
      UPDATE inbox_attempt SET attempts = attempts - 1, error = ?
      WHERE consumer = ? AND topic = ? AND partition = ? AND record_offset = ? AND attempts > 1\
      """;

  // Deletes the record's row, and the rows of other messages that had this offset before the topic
  // was recreated.
  private static final String DELETE =
      """
      DELETE FROM inbox_attempt
      WHERE consumer = ? AND split_part(topic, '/', 1) = split_part(?, '/', 1)
        AND partition = ? AND record_offset = ?\
      """;

  private static final String ALL =
      """
      SELECT split_part(topic, '/', 1), partition, record_offset, split_part(topic, '/', 2),
        attempts, error
      FROM inbox_attempt WHERE consumer = ?\
      """;

  @Override
  public RetryState start(Received record, int crashes) throws SQLException {
    Queries.RowMapper<RetryState> before =
        row -> new RetryState(row.getInt(1) - 1, row.getString(2));
    return sql.query(START, before, key(record), key(record), crashes + 1).get(0);
  }

  @Override
  public RetryState fail(Received record, String error) throws SQLException {
    return sql.query(FAIL, row -> new RetryState(row.getInt(1), error), key(record), error).get(0);
  }

  @Override
  public void cancel(Received record, RetryState before) throws SQLException {
    sql.update(CANCEL, key(record), before.lastError(), key(record));
  }

  @Override
  public void delete(List<Received> records) throws SQLException {
    sql.batch(DELETE, records, this::key);
  }

  @Override
  public AttemptTable calls() {
    return new PostgresAttemptTable(sql, rows, true);
  }

  @Override
  public Snapshot snapshot() throws SQLException {
    return Snapshot.of(sql.query(ALL, Snapshot::row, rows.consumer()));
  }

  private List<?> key(Received record) {
    RecordPosition position = record.position();
    return List.of(
        rows.consumer(),
        position.topic() + "/" + record.messageId(),
        position.partition(),
        isOfCalls ? AttemptTable.callOffset(position.offset()) : position.offset());
  }
}
