package org.outboxconnect.schema.internal.admin;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.MovedOffsets;
import org.outboxconnect.storeadmin.internal.DeadLetters;

/**
 * The dead letters that an {@code outboxctl} command has selected. PostgreSQL stores each dead
 * letter as a row of {@code inbox_parked}.
 */
final class PostgresDeadLetters implements DeadLetters {

  /**
   * The SQL expression for a record's position in Kafka, as {@code topic:partition:offset}. This
   * position serves as the ID of a dead letter whose {@code message_id} is null. The bit mask
   * recovers the original offset of a row that was moved to a negative offset because its topic was
   * recreated (see {@link MovedOffsets}).
   */
  private static final String POSITION =
      "concat_ws(':', topic, partition, record_offset & %s)".formatted(MovedOffsets.GENERATION - 1);

  private static final String ID = "coalesce(message_id::text, %s)".formatted(POSITION);

  /**
   * Requests a retry of the records that wait behind the selected dead letters. A record that has
   * the same key as an earlier dead letter waits behind that dead letter, and has a row with the
   * reason {@code waits} in {@code inbox_parked}. When an operator retries or discards the dead
   * letter, the waiting record has to be retried too.
   *
   * <p>This SQL follows a WITH query named {@code changed}, which retries or discards the dead
   * letters and returns their rows.
   */
  private static final String WAITING =
      """
      UPDATE inbox_parked AS later SET retry = 'requested' FROM changed
      WHERE (later.key_hash, later.consumer, later.topic, later.message_key)
          = (changed.key_hash, changed.consumer, changed.topic, changed.message_key) AND later.reason = 'waits'
        AND (later.consumer, later.topic, later.partition, later.record_offset)
          NOT IN (SELECT consumer, topic, partition, record_offset FROM changed)
      """;

  private static final String SELECTED =
      " WHERE (?::text IS NULL OR consumer = ?) AND (?::text[] IS NULL OR ARRAY[message_id::text, %s] && ?::text[]) AND parked_at <= ?::timestamptz "
          .formatted(POSITION);

  private static final String KEY = "jsonb_build_array(consumer, topic, message_key)";

  private final PostgresClient database;
  private final @Nullable Object[] selection;

  /**
   * The keys of the retried rows, as a JSON array of {@link #KEY}. {@link #remaining} uses them to
   * count the records that still wait behind those rows. The keys cannot be read from the table
   * later, because a retried row disappears once the consumer has applied its record.
   */
  private @Nullable String retriedKeys;

  /**
   * Selects the dead letters of a consumer that have the given IDs. A null consumer matches all
   * consumers, and null IDs match all IDs. Dead letters that are stored after this call are never
   * selected.
   */
  PostgresDeadLetters(
      PostgresClient database, @Nullable String consumer, @Nullable List<String> ids)
      throws SQLException {
    this.database = database;
    String[] array = ids == null ? null : ids.toArray(String[]::new);
    this.selection =
        new @Nullable Object[] {consumer, consumer, array, array, database.text("SELECT now()")};
  }

  @Override
  public List<DeadLetter> list(long limit) {
    String sql =
        "SELECT %s, consumer, %s, message_key, reason, attempts, parked_at, error FROM inbox_parked %s ORDER BY parked_at, record_offset LIMIT %d";
    return database.call(() ->
        database.query(
            sql.formatted(ID, POSITION, SELECTED, limit), PostgresDeadLetters::read, selection));
  }

  private static DeadLetter read(ResultSet row) throws SQLException {
    return new DeadLetter(
        row.getString(1),
        row.getString(2),
        row.getString(3),
        row.getString(4),
        row.getString(5),
        row.getInt(6),
        row.getTimestamp(7).toInstant(),
        row.getString(8));
  }

  @Override
  public List<Count> counts() {
    return count(SELECTED, selection);
  }

  @Override
  public List<Count> remaining() {
    @Nullable Object[] arguments = Arrays.copyOf(selection, selection.length + 1);
    arguments[selection.length] = retriedKeys;
    return count(
        SELECTED
            + "OR reason = 'waits' AND %s IN (SELECT jsonb_array_elements(?::jsonb)) "
                .formatted(KEY),
        arguments);
  }

  private List<Count> count(String where, @Nullable Object[] arguments) {
    return database.call(() ->
        database.query(
            "SELECT consumer, count(*) FROM inbox_parked" + where + "GROUP BY 1 ORDER BY 1",
            row -> new Count(row.getString(1), row.getLong(2)),
            arguments));
  }

  @Override
  public void requestRetry() {
    retriedKeys =
        database
            .call(() ->
                Optional.ofNullable(
                    database.text(
                        "SELECT jsonb_agg(DISTINCT %s) FROM inbox_parked%s"
                            .formatted(KEY, SELECTED),
                        selection)))
            .orElse(null);
    change("UPDATE inbox_parked SET retry = 'requested'");
  }

  @Override
  public void discard() {
    change("DELETE FROM inbox_parked");
  }

  private void change(String statement) {
    database.call(() ->
        database.execute(
            "WITH changed AS (%s %s RETURNING *) %s".formatted(statement, SELECTED, WAITING),
            selection));
  }

  @Override
  public long pending(List<String> consumers) {
    return database.call(() ->
        database.number(
            "SELECT count(*) FROM inbox_parked WHERE retry IS NOT NULL AND consumer = ANY (?::text[])",
            (Object) consumers.toArray(String[]::new)));
  }
}
