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
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.storeadmin.internal.AppliedMessages;
import org.outboxconnect.storeadmin.internal.DeadLetters;
import org.outboxconnect.storeadmin.internal.InboxAdmin;

/**
 * Administers the inbox in PostgreSQL, including the tables that hold its consumers' progress and
 * dead letters. As a side effect, {@link #isInstalled} puts the schema of these tables on the
 * search path, where the other methods look for them.
 */
public final class PostgresInboxAdmin extends PostgresInstallable implements InboxAdmin {

  /**
   * The maximum number of dead letters that are counted. It applies to each consumer, so that the
   * dead letters of one consumer cannot hide those of another.
   */
  private static final int MAX_COUNTED = 100_000;

  /**
   * Counts the dead letters of each consumer. It finds the consumers by skipping from one name to
   * the next in the primary key's index, so that it need not read every row.
   */
  private static final String BACKLOGS =
      """
      WITH RECURSIVE named (consumer, number) AS (
        SELECT min(consumer), 1 FROM %1$s
        UNION ALL
        SELECT (SELECT consumer FROM %1$s WHERE consumer > named.consumer ORDER BY consumer LIMIT 1), number + 1
        FROM named WHERE consumer IS NOT NULL AND number < 1000)
      SELECT consumer, counted, oldest, extract(epoch FROM clock_timestamp() - oldest)
      FROM named, LATERAL (
        SELECT count(*), min(parked_at) FROM (
          SELECT parked_at FROM %1$s WHERE consumer >= named.consumer AND consumer <= named.consumer
          ORDER BY consumer LIMIT (SELECT ?::bigint)) AS first_rows) AS parked (counted, oldest)
      WHERE counted > 0 ORDER BY number
      """;

  PostgresInboxAdmin(PostgresClient database) {
    super(database, SchemaScripts.INBOX);
  }

  /**
   * Whether the inbox of Outbox Connect exists. This method looks for the table {@code
   * inbox_progress} instead of {@code inbox}, because an application may have its own table named
   * {@code inbox}.
   */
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
    requireSupported();
    if (!database.call(
        () ->
            database.holds("SELECT has_column_privilege('inbox_parked', 'parked_at', 'SELECT')"))) {
      throw PostgresClient.refused(
          "Dead letters cannot be counted", "grant pg_monitor to this role");
    }
    return database.call(() -> backlogs(database.connection(), "inbox_parked"));
  }

  /**
   * Reads each consumer's backlog, which is the number and the age of its dead letters, from one
   * {@code inbox_parked} table. The query reads a limited number of rows per consumer, so its cost
   * stays bounded however large the table is.
   */
  public static List<Backlog> backlogs(Connection connection, String table) throws SQLException {
    return Queries.query(
        connection,
        BACKLOGS.formatted(table),
        row ->
            new Backlog(
                row.getString(1),
                row.getLong(2),
                row.getTimestamp(3).toInstant(),
                PostgresStatus.age(row.getDouble(4)),
                row.getLong(2) > MAX_COUNTED),
        MAX_COUNTED + 1);
  }

  @Override
  public DeadLetters deadLetters(@Nullable String consumer, @Nullable List<String> ids) {
    requireSupported();
    return database.call(() -> new PostgresDeadLetters(database, consumer, ids));
  }

  private void requireSupported() {
    database
        .call(() -> database.locateQuoted("inbox_progress"))
        .ifPresent(home -> database.requireSupported(SchemaPart.INBOX, home));
  }

  @Override
  public Map<String, List<String>> topics() {
    String sql =
        "SELECT consumer, array_agg(DISTINCT topic) FROM inbox_progress WHERE run <> '00000000-0000-0000-0000-000000000000' GROUP BY 1";
    return database
        .call(() ->
            database.query(
                sql,
                row -> Map.entry(row.getString(1), List.of((String[]) row.getArray(2).getArray()))))
        .stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  @Override
  public Optional<AppliedMessages> applied() {
    requireSupported();
    return Optional.of(new PostgresAppliedMessages(database));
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
