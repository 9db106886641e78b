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
 * Refuses an inbox table that cannot detect duplicates correctly. {@link InboxDefect} lists the
 * possible defects. Thread-safe.
 *
 * <p>A missing primary key needs no check, because it makes the insert into the inbox fail. Other
 * defects, such as an unlogged table, are found with a catalog query. That query costs more than
 * the insert, so it does not run for every message. It runs on the first use of each table, again
 * every second, and before a message is reported as a duplicate.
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
        'inbox'::regclass::oid, pg_catalog.pg_relation_filenode('inbox'))\
      """;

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
   * A statement that records messages in the inbox, in two forms. The {@code checking} form also
   * runs the catalog query, which saves the round trip of a separate check. The {@code plain} form
   * only records the messages.
   *
   * <p>Both forms return the same two columns. The first is {@link #TABLE_IDENTITY}. The second is
   * true if the statement has checked the table and found no defect, so it is always false in the
   * plain form.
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
   * Checks the table with a separate query. {@code row} is the result of a {@link Sql} statement.
   * The separate query is skipped if that statement has already checked the table and found no
   * defect, or if the table has passed another recent check.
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
