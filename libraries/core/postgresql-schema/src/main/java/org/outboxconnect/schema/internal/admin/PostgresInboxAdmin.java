package org.outboxconnect.schema.internal.admin;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.storeadmin.DeadLetters;
import org.outboxconnect.storeadmin.InboxAdmin;

/** The inbox and the tables of its consumers. {@link #isInstalled} puts them on the search path. */
public final class PostgresInboxAdmin extends PostgresInstallable implements InboxAdmin {
  private static final String BACKLOGS =
      """
      SELECT consumer, count(*), min(parked_at), extract(epoch FROM clock_timestamp() - min(parked_at))
      FROM (SELECT consumer, parked_at FROM %s LIMIT ?::bigint) AS parked GROUP BY 1 ORDER BY 1 LIMIT 1000
      """;

  PostgresInboxAdmin(PostgresClient database) {
    super(database, SchemaScripts.INBOX);
  }

  /** An application may have its own table named inbox. */
  @Override
  public boolean isInstalled() {
    return database.call(() -> database.locate("inbox_progress")).isPresent();
  }

  @Override
  public long undelivered() {
    return isInstalled()
        ? database.call(() -> database.number("SELECT count(*) FROM inbox_parked"))
        : 0;
  }

  @Override
  public List<Backlog> backlogs() {
    if (!database.call(
        () ->
            database.holds("SELECT has_column_privilege('inbox_parked', 'parked_at', 'SELECT')"))) {
      throw PostgresClient.refused(
          "Dead letters cannot be counted", "grant pg_monitor to this role");
    }
    return database.call(() -> backlogs(database.connection(), "inbox_parked", null));
  }

  /** Of one table {@code inbox_parked}, by at most this many of its rows. */
  public static List<Backlog> backlogs(
      Connection connection, String table, @Nullable Integer maxRows) throws SQLException {
    return Queries.query(
        connection,
        BACKLOGS.formatted(table),
        row ->
            new Backlog(
                row.getString(1),
                row.getLong(2),
                row.getTimestamp(3).toInstant(),
                PostgresStatus.age(row.getDouble(4))),
        maxRows);
  }

  @Override
  public DeadLetters deadLetters(@Nullable String consumer, @Nullable List<String> ids) {
    return database.call(() -> new PostgresDeadLetters(database, consumer, ids));
  }

  @Override
  public Map<String, List<String>> topics() {
    String sql = "SELECT consumer, array_agg(DISTINCT topic) FROM inbox_progress GROUP BY 1";
    return database
        .call(
            () ->
                database.query(
                    sql,
                    row ->
                        Map.entry(
                            row.getString(1), List.of((String[]) row.getArray(2).getArray()))))
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  @Override
  public Optional<DataSource> dataSource() {
    return Optional.of(database.dataSource());
  }

  @Override
  public boolean isEmpty() {
    return database.call(() -> database.holds("SELECT NOT EXISTS (SELECT FROM inbox)"));
  }
}
