package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxDefect;
import org.outboxconnect.client.internal.InboxSchema;

/**
 * Refuses an inbox table that cannot detect duplicates. If the primary key is missing, the insert
 * into the inbox fails by itself. Finding the other defects takes a catalog query that costs more
 * than the insert, so that query runs only on the first use of each table, again every second, and
 * before a message is reported as a duplicate. Thread-safe.
 */
final class InboxChecks {

  /**
   * An SQL expression that identifies the inbox table. Its value differs between servers, databases
   * and schemas, and changes when the table is rewritten. It is the key by which this class
   * remembers the tables that it has checked.
   */
  private static final String TABLE_IDENTITY =
      """
      pg_catalog.concat_ws(' ', pg_catalog.pg_postmaster_start_time(), pg_catalog.current_database(),
        'inbox'::regclass::oid, pg_catalog.pg_relation_filenode('inbox'))""";

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final String ABORT =
      "DO $$ BEGIN RAISE 'Table inbox cannot detect duplicates' USING ERRCODE = '55000'; END $$";

  private final InboxSchema schema;
  private final Set<String> checkedTables = ConcurrentHashMap.newKeySet();
  private volatile long expiresAt = System.nanoTime();

  InboxChecks(InboxSchema schema) {
    this.schema = schema;
  }

  /**
   * A statement that records messages in the inbox, in two forms. Both return two columns: {@link
   * #TABLE_IDENTITY}, and whether the statement found the table free of defects. The {@code
   * checking} form inspects the table, which saves the round trip of a separate check. The {@code
   * plain} form inspects nothing, and always returns false in the second column.
   */
  record Sql(String plain, String checking) {
    /** Creates both forms from a template that has one {@code %s} for those two columns. */
    static Sql of(String template) {
      return new Sql(
          template.formatted(TABLE_IDENTITY + ", false"),
          template.formatted(TABLE_IDENTITY + ", " + InboxDefect.IS_ABSENT));
    }
  }

  /**
   * Returns the checking form if no table has been checked in the current {@link #INTERVAL}.
   * Otherwise, returns the plain form.
   */
  String choose(Sql sql) {
    long now = System.nanoTime();
    if (now - expiresAt >= 0) {
      checkedTables.clear();
      expiresAt = now + INTERVAL.toNanos();
    }
    return checkedTables.isEmpty() ? sql.checking : sql.plain;
  }

  /**
   * Checks the table with a separate query. The query is skipped if the table has passed a recent
   * check, or if {@code row}, the result of a {@link Sql} statement, reports no defect.
   */
  void verify(Connection connection, ResultSet row, String what) throws SQLException {
    String table = row.getString(1);
    if (!checkedTables.contains(table)) {
      if (!row.getBoolean(2)) {
        check(connection, what);
      }
      checkedTables.add(table);
    }
  }

  /**
   * Checks the table for defects. If there is a defect, this method aborts the transaction and
   * throws. Without the abort, the caller could commit the inbox row of a message that it has not
   * applied.
   */
  void check(Connection connection, String what) throws SQLException {
    Optional<InboxDefect> defect = Backend.of(connection).findDefect(schema);
    if (defect.isPresent()) {
      checkedTables.clear();
      try (Statement statement = connection.createStatement()) {
        statement.execute(ABORT);
      } catch (SQLException aborted) {
        throw refused(defect.get(), what, aborted);
      }
    }
  }

  /** Throws if the SQLSTATE of a failed insert into the inbox shows a defect of the table. */
  static void refuseIfDefect(SQLException e, String what) {
    switch (String.valueOf(e.getSQLState())) {
      // No unique index matches the insert's ON CONFLICT clause, or the matching constraint is
      // deferrable.
      case "42P10", "55000" -> throw refused(InboxDefect.NO_KEY, what, e);
      case "42703" -> throw refused(InboxDefect.OTHER_TABLE, what, e);
      case "23505", "23P01" -> throw refused(InboxDefect.CONFLICTING_INDEX, what, e);
      default -> {}
    }
  }

  private static OutboxException refused(InboxDefect defect, String what, SQLException cause) {
    return new OutboxException(
        "Cannot %s, and the transaction must be rolled back: %s"
            .formatted(what, defect.explanation()),
        cause);
  }
}
