package org.outboxconnect.sql.internal.admin;

import static java.util.Objects.requireNonNullElse;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.MovedOffsets;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.internal.DeadLetters;
import org.outboxconnect.storeadmin.internal.DeadLetters.Count;

/** A selection of dead letters, which an SQL database stores as rows of {@code inbox_parked}. */
final class SqlDeadLetters implements DeadLetters {

  private static final Pattern POSITION = Pattern.compile("([^:]+):(\\d{1,9}):(\\d{1,15})");

  private static final String WAITING =
      " WHERE consumer = ? AND key_hash = ? AND topic = ? AND reason = 'waits'";

  private final SqlAdmin admin;
  private final Table table;
  private final String selected;
  private final List<Object> parameters = new ArrayList<>();
  private List<List<String>> retriedKeys = List.of();

  SqlDeadLetters(
      SqlAdmin admin, Table table, @Nullable String consumer, @Nullable List<String> ids) {
    this.admin = admin;
    this.table = table;
    parameters.add(admin.call(sql -> sql.now(table)));
    Stream.ofNullable(consumer).forEach(parameters::add);
    selected =
        " WHERE parked_at <= ?"
            + (consumer == null ? "" : " AND consumer = ?")
            + (ids == null
                ? ""
                : ids.stream()
                    .map(this::condition)
                    .collect(Collectors.joining(" OR ", " AND (", ")")));
  }

  /**
   * Returns the SQL condition for one ID, and adds its parameters. A record can also be named by
   * its position in Kafka, written as {@code topic:partition:offset}.
   */
  private String condition(String id) {
    Matcher position = POSITION.matcher(id);
    if (!position.matches()) {
      parameters.add(id);
      return "message_id = ?";
    }
    parameters.addAll(
        List.of(
            position.group(1),
            Long.parseLong(position.group(2)),
            Long.parseLong(position.group(3))));
    return "(topic = ? AND partition_number = ? AND MOD(record_offset - ?, %s) = 0)"
        .formatted(MovedOffsets.GENERATION);
  }

  @Override
  public List<DeadLetter> list(long limit) {
    return admin.call(sql ->
        sql.query(
            "SELECT message_id, consumer, topic, partition_number, record_offset, message_key, reason, attempts, parked_at, error FROM %s%s ORDER BY parked_at, record_offset %s"
                .formatted(table, selected, sql.dialect().limit(limit)),
            SqlDeadLetters::read,
            parameters));
  }

  private static DeadLetter read(ResultSet row) throws SQLException {
    String position =
        "%s:%s:%s"
            .formatted(row.getString(3), row.getInt(4), MovedOffsets.original(row.getLong(5)));
    return new DeadLetter(
        requireNonNullElse(row.getString(1), position),
        row.getString(2),
        position,
        row.getString(6),
        row.getString(7),
        row.getInt(8),
        Sql.instant(row.getLong(9)),
        row.getString(10));
  }

  @Override
  public List<Count> counts() {
    return count(selected, parameters);
  }

  @Override
  public List<Count> remaining() {
    List<Count> parts = new ArrayList<>(count(selected + " AND reason <> 'waits'", parameters));
    retriedKeys.forEach(key -> parts.addAll(count(WAITING, key)));
    Map<String, Long> sums = new TreeMap<>();
    parts.forEach(part -> sums.merge(part.consumer(), part.records(), Long::sum));
    return sums.entrySet().stream().map(sum -> new Count(sum.getKey(), sum.getValue())).toList();
  }

  private List<Count> count(String where, List<?> values) {
    return admin.call(sql ->
        sql.query(
            "SELECT consumer, count(*) FROM %s%s GROUP BY consumer ORDER BY 1"
                .formatted(table, where),
            row -> new Count(row.getString(1), row.getLong(2)),
            values));
  }

  @Override
  public void requestRetry() {
    retriedKeys = change("UPDATE %s SET retry = 'requested'");
  }

  @Override
  public void discard() {
    change("DELETE FROM %s");
  }

  /**
   * Applies an UPDATE or a DELETE to the selected dead letters, and requests a retry of the records
   * that wait behind them. A waiting record is a later record with the same key as a dead letter.
   * It is stored in the same table, with the reason {@code waits}. Both steps run in one
   * transaction, so that a consumer does not retry a waiting record before the dead letter ahead of
   * it has been changed.
   *
   * <p>Returns each distinct combination of consumer, key hash and topic among the selected dead
   * letters, as the parameters for {@link #WAITING}.
   */
  private List<List<String>> change(String statement) {
    return admin.call(sql -> {
      // Begin a transaction. If a statement fails, no explicit rollback is needed, because
      // the connection is closed after a failure.
      sql.connection().setAutoCommit(false);
      List<List<String>> keys =
          sql.query(
              "SELECT DISTINCT consumer, key_hash, topic FROM %s%s AND key_hash IS NOT NULL"
                  .formatted(table, selected),
              row -> List.of(row.getString(1), row.getString(2), row.getString(3)),
              parameters);
      sql.update(statement.formatted(table) + selected, parameters);
      for (List<String> key : keys) {
        sql.update("UPDATE %s SET retry = 'requested'".formatted(table) + WAITING, key);
      }
      sql.connection().commit();
      sql.connection().setAutoCommit(true);
      return keys;
    });
  }

  @Override
  public long pending(List<String> consumers) {
    return admin
        .call(sql ->
            sql.number(
                "SELECT count(*) FROM %s WHERE retry IS NOT NULL AND consumer IN (%s)"
                    .formatted(table, Sql.marks(consumers)),
                consumers))
        .orElseThrow();
  }
}
