package org.outboxconnect.sql.internal;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.storeadmin.Finding;

/**
 * The tables of one outbox, or of the inbox.
 *
 * <p>DDL commits at once on most databases. Each statement can therefore be repeated, and the
 * version is recorded last. That lets a later call resume, and concurrent calls need no lock.
 */
public record Installation(Table table, boolean isInbox) {

  /** The current version of both. */
  public static final int VERSION = 1;

  private static final int ATTEMPTS = 5;

  private enum Found {
    NOTHING,
    OURS,
    FOREIGN
  }

  /** The outboxes in the connection's own schema. */
  public static List<String> outboxes(Sql sql) throws SQLException {
    Definition versions = Definition.versions(Table.inbox(null), sql.dialect());
    return find(sql, versions) == Found.NOTHING
        ? List.of()
        : sql.query(
            "SELECT table_name FROM %s WHERE kind = 'outbox' ORDER BY 1"
                .formatted(versions.table()),
            row -> row.getString(1));
  }

  private String kind() {
    return isInbox ? "inbox" : "outbox";
  }

  private List<Definition> definitions(Sql sql) {
    return isInbox
        ? Definition.inbox(table, sql.dialect())
        : Definition.outbox(table, sql.dialect());
  }

  private Definition versions(Sql sql) {
    return Definition.versions(table, sql.dialect());
  }

  /** The version that is installed completely; 0 for none. */
  public int version(Sql sql) throws SQLException {
    return find(sql, versions(sql)) == Found.NOTHING
        ? 0
        : sql.number(
                "SELECT version FROM %s WHERE table_name = ? AND kind = ?"
                    .formatted(versions(sql).table()),
                table.name(),
                kind())
            .orElse(0L)
            .intValue();
  }

  /** Whether the current version is recorded, and none of its tables has been dropped since. */
  public boolean isCurrent(Sql sql) throws SQLException {
    return version(sql) >= VERSION && hasAllTables(sql);
  }

  /** Whether each of its tables exists, with all columns. */
  public boolean hasAllTables(Sql sql) throws SQLException {
    return existing(sql).size() == definitions(sql).size();
  }

  /** Applies what is missing, in autocommit, and returns the earlier version. */
  public int migrate(Sql sql) throws SQLException {
    if (isCurrent(sql)) {
      return VERSION;
    }
    for (String statement : statements(sql)) {
      apply(sql, statement);
    }
    return 0;
  }

  /**
   * The statements of a first installation. It refuses if a table of the application has one of the
   * names.
   */
  public List<String> statements(Sql sql) throws SQLException {
    List<String> statements = new ArrayList<>();
    if (find(sql, versions(sql)) != Found.OURS) {
      statements.addAll(versions(sql).statements(sql.dialect()));
    } else {
      requireSameSpelling(sql);
    }
    for (Definition definition : definitions(sql)) {
      if (find(sql, definition) == Found.FOREIGN) {
        throw new SQLException(
            "Table %s exists, and is not the one that the migrations create. Nothing was changed. [Hint: %s]"
                .formatted(
                    definition.table(),
                    isInbox
                        ? "install the inbox in another schema or database"
                        : "give the outbox another name"),
            SqlFailure.ALREADY_EXISTS.sqlState());
      }
      statements.addAll(definition.statements(sql.dialect()));
    }
    statements.add(
        "INSERT INTO %s (table_name, kind, version) VALUES ('%s', '%s', %s)"
            .formatted(versions(sql).table(), table.name(), kind(), VERSION));
    return statements;
  }

  /** Depending on the database, two such names share their tables or their constraints. */
  private void requireSameSpelling(Sql sql) throws SQLException {
    for (String name :
        sql.query("SELECT table_name FROM " + versions(sql).table(), row -> row.getString(1))) {
      if (name.equalsIgnoreCase(table.name()) && !name.equals(table.name())) {
        throw new SQLException(
            "%s differs only in case from %s, which is installed. Nothing was changed. [Hint: use that spelling, or another name]"
                .formatted(table.name(), name),
            SqlFailure.ALREADY_EXISTS.sqlState());
      }
    }
  }

  /** Concurrent DDL can also fail in ways that say nothing about the result. */
  private static void apply(Sql sql, String statement) throws SQLException {
    for (int attempt = 1; ; attempt++) {
      // The driver's message is kept, because these statements contain no data.
      try (Statement ddl = sql.connection().createStatement()) {
        ddl.execute(statement);
        return;
      } catch (SQLException e) {
        SqlFailure failure = sql.dialect().classify(e);
        if (failure == SqlFailure.ALREADY_EXISTS || failure == SqlFailure.DUPLICATE_KEY) {
          return;
        } else if (attempt == ATTEMPTS
            || failure == SqlFailure.DENIED
            || failure == SqlFailure.UNAVAILABLE) {
          throw new SQLException(
              "%s failed: %s. [Hint: fix the cause and migrate again, which continues from here%s]"
                  .formatted(
                      statement.substring(0, statement.indexOf(" (")),
                      String.valueOf(e.getMessage()).lines().findFirst().orElse(""),
                      failure == SqlFailure.DENIED
                          ? "; the user needs CREATE, INDEX, INSERT and SELECT"
                          : ""),
              sql.translate(e).getSQLState(),
              e.getErrorCode());
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100L * attempt));
      }
    }
  }

  /**
   * The statements that remove what exists of it. The last installation takes the version table
   * along.
   */
  public List<String> removal(Sql sql) throws SQLException {
    List<String> statements = new ArrayList<>();
    existing(sql).forEach(each -> statements.add(0, "DROP TABLE " + each));
    if (version(sql) > 0) {
      Table versions = versions(sql).table();
      statements.add(
          sql.number("SELECT count(*) FROM " + versions).orElseThrow() == 1
              ? "DROP TABLE " + versions
              : "DELETE FROM %s WHERE table_name = '%s'".formatted(versions, table.name()));
    }
    return statements;
  }

  /** Those of its tables that exist. */
  public List<Table> existing(Sql sql) throws SQLException {
    List<Table> existing = new ArrayList<>();
    for (Definition definition : definitions(sql)) {
      if (find(sql, definition) == Found.OURS) {
        existing.add(definition.table());
      }
    }
    return existing;
  }

  private static Found find(Sql sql, Definition definition) throws SQLException {
    try {
      sql.query(definition.probe(), row -> true);
      return Found.OURS;
    } catch (SQLException e) {
      return switch (SqlFailure.of(e)) {
        case MISSING_TABLE -> Found.NOTHING;
        case MISSING_COLUMN -> Found.FOREIGN;
        case OTHER ->
            throw new SQLException(
                "Cannot read table %s: %s. [Hint: check that its name is no reserved word]"
                    .formatted(definition.table(), e.getMessage()),
                e.getSQLState(),
                e.getErrorCode());
        default -> throw e;
      };
    }
  }

  /** What the dialect finds wrong with the server and these tables. */
  public List<Finding> check(Sql sql) throws SQLException {
    return sql.dialect()
        .check(
            sql.connection(),
            definitions(sql).stream().map(each -> each.table().toString()).toList());
  }

  /** What is wrong with the application's own tables, which takes longer. */
  public static List<Finding> checkOtherTables(Sql sql) throws SQLException {
    return sql.dialect() instanceof MySqlDialect mysql ? mysql.checkOtherTables(sql) : List.of();
  }
}
