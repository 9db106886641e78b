package org.outboxconnect.sql.internal;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;
import static org.outboxconnect.contract.internal.TerminalText.shellWord;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.storeadmin.Finding;

/**
 * Installs, checks and removes the tables of one outbox, or the tables of the inbox. Such a set of
 * tables is called an <i>installation</i>.
 *
 * <p>DDL commits at once on most databases. A migration can therefore be interrupted when only some
 * of the tables exist. For that reason, each statement is safe to repeat, and a schema version is
 * recorded only after its statements have run. A later call can then resume the migration, and
 * concurrent calls need no lock. The versions are recorded in the version table, which all outboxes
 * and the inbox of a schema share.
 */
public record Installation(Table table, boolean isInbox) {

  public static final int OUTBOX_VERSION = 3;
  public static final int INBOX_VERSION = 2;

  private enum Found {
    NOTHING,
    COMPLETE,
    INCOMPLETE
  }

  /** Returns the names of the outboxes in the connection's default schema. */
  public static List<String> outboxes(Sql sql) throws SQLException {
    Definition versions = Definition.versions(Table.inbox(null), sql.dialect());
    return find(sql, versions) != Found.COMPLETE
        ? List.of()
        : sql.query(
            "SELECT table_name FROM %s WHERE kind = 'outbox' ORDER BY 1"
                .formatted(versions.table()),
            row -> row.getString(1));
  }

  private String kind() {
    return isInbox ? "inbox" : "outbox";
  }

  private int latest() {
    return isInbox ? INBOX_VERSION : OUTBOX_VERSION;
  }

  /**
   * The tables that each version adds. Writers, relays and consumers need only the tables of
   * version 1.
   */
  private List<List<Definition>> steps(Sql sql) {
    return isInbox
        ? List.of(Definition.inbox(table, sql.dialect()), List.of())
        : Definition.outbox(table, sql.dialect());
  }

  private List<Definition> definitions(Sql sql) {
    return steps(sql).stream().flatMap(List::stream).toList();
  }

  private Definition versions(Sql sql) {
    return Definition.versions(table, sql.dialect());
  }

  /**
   * Returns the schema version that is recorded as completely installed, or 0 if no version is
   * recorded.
   */
  public int version(Sql sql) throws SQLException {
    return find(sql, versions(sql)) != Found.COMPLETE
        ? 0
        : sql.number(
                "SELECT version FROM %s WHERE table_name = ? AND kind = ?"
                    .formatted(versions(sql).table()),
                table.name(),
                kind())
            .orElse(0L)
            .intValue();
  }

  /** Whether the current version is recorded, and nothing is missing. */
  public boolean isCurrent(Sql sql) throws SQLException {
    return version(sql) >= latest() && isUsable(sql) && statements(sql).isEmpty();
  }

  /**
   * Whether the tables of version 1 exist, with all their columns. They are enough to deliver
   * events.
   */
  public boolean isUsable(Sql sql) throws SQLException {
    for (Definition definition : steps(sql).get(0)) {
      if (find(sql, definition) != Found.COMPLETE) {
        return false;
      }
    }
    return true;
  }

  /**
   * Creates the missing tables, columns and indexes, and returns the version that was installed
   * before the call. The connection must be in autocommit mode.
   */
  public int migrate(Sql sql) throws SQLException {
    if (isCurrent(sql)) {
      return latest();
    }
    int from = isUsable(sql) ? version(sql) : 0;
    Ddl.apply(sql, statements(sql), from > 0);
    return from;
  }

  /**
   * Returns the statements that install, upgrade or repair the tables. It throws if a table of the
   * application has the same name as one of these tables.
   */
  public List<String> statements(Sql sql) throws SQLException {
    List<String> statements = missing(sql);
    if (statements.isEmpty()) {
      return statements;
    }
    if (find(sql, versions(sql)) != Found.NOTHING && !isIntact(sql, versions(sql))) {
      throw foreign(versions(sql), "rename that table, or install in another schema or database");
    }
    for (Definition definition : definitions(sql)) {
      if (find(sql, definition) != Found.NOTHING && !isOurs(sql, definition)) {
        throw foreign(definition);
      }
    }
    return statements;
  }

  private List<String> missing(Sql sql) throws SQLException {
    List<String> statements = new ArrayList<>();
    Definition versions = versions(sql);
    if (find(sql, versions) != Found.COMPLETE) {
      statements.addAll(versions.statements(sql.dialect()));
    } else {
      requireSameSpelling(sql);
    }
    int installed = version(sql);
    for (int version = 1; version <= latest(); version++) {
      for (Definition definition : steps(sql).get(version - 1)) {
        statements.addAll(statements(sql, definition, version <= installed));
      }
      if (!isInbox && version == 3) {
        statements.addAll(new Lanes(table).missing(sql));
      } else if (isInbox && version == 2) {
        statements.addAll(missingHashColumns(sql));
      }
      if (installed > 0 && version > installed) {
        statements.add(
            "UPDATE %s SET version = %s WHERE table_name = '%s' AND version < %2$s"
                .formatted(versions.table(), version, table.name()));
      }
    }
    if (installed == 0) {
      statements.add(
          "INSERT INTO %s (table_name, kind, version) VALUES ('%s', '%s', %s)"
              .formatted(versions.table(), table.name(), kind(), latest()));
    }
    return statements;
  }

  /** Adds the columns with which an inbox tells records apart that share an event ID. */
  private List<String> missingHashColumns(Sql sql) throws SQLException {
    List<String> statements = new ArrayList<>();
    statements.addAll(Definition.addIfMissing(sql, table, "key_hash BIGINT"));
    statements.addAll(Definition.addIfMissing(sql, table, "type_hash BIGINT"));
    statements.addAll(
        Definition.addIfMissing(sql, table.with("parked"), "own_id " + sql.dialect().textType(36)));
    return statements;
  }

  /**
   * Returns the statements that create or repair one table. An existing table that lacks some of
   * our columns could be a table of the application with the same name. This method therefore adds
   * the missing columns only if {@code isRecorded} is true, and throws otherwise. {@code
   * isRecorded} means that the schema version that adds the table is recorded as installed, which
   * proves that the table belongs to this library.
   */
  private List<String> statements(Sql sql, Definition definition, boolean isRecorded)
      throws SQLException {
    Found found = find(sql, definition);
    if (found != Found.INCOMPLETE) {
      return isRecorded && found == Found.COMPLETE
          ? definition.missingIndexes(sql)
          : definition.statements(sql.dialect());
    } else if (!isRecorded) {
      throw foreign(definition);
    }
    List<String> statements = new ArrayList<>();
    for (String column : definition.columns()) {
      if (find(sql, definition, List.of(column)) == Found.COMPLETE) {
        continue;
      } else if (!Definition.canAdd(column)) {
        throw refusal(
            "Table %s has lost its column %s, whose values cannot be derived"
                .formatted(definition.table(), Definition.name(column)),
            "undo the change, or restore the table from a backup");
      }
      statements.add("ALTER TABLE %s ADD %s".formatted(definition.table(), column));
    }
    return statements;
  }

  /**
   * Whether an existing table belongs to this installation, and not to the application. The table's
   * columns must resemble its definition (see {@link Shape}). There must also be evidence that the
   * installation exists, which is normally a recorded version.
   *
   * <p>An interrupted migration can leave tables without a recorded version. However, one of the
   * installation's tables is always created first and dropped last, so none of the others exists
   * without it. If no version is recorded, this method therefore requires that this first table
   * exists with all its columns.
   */
  private boolean isOurs(Sql sql, Definition definition) throws SQLException {
    return Shape.matches(sql, definition)
        && (version(sql) > 0 || isIntact(sql, definitions(sql).get(0)));
  }

  private static boolean isIntact(Sql sql, Definition definition) throws SQLException {
    return find(sql, definition) == Found.COMPLETE && Shape.matches(sql, definition);
  }

  private SQLException foreign(Definition definition) {
    return foreign(
        definition,
        isInbox
            ? "install the inbox in another schema or database"
            : "give the outbox another name");
  }

  private static SQLException foreign(Definition definition, String hint) {
    return refusal(
        "Table %s exists, and is not the one that the migrations create"
            .formatted(definition.table()),
        hint);
  }

  private static SQLException refusal(String problem, String hint) {
    return new HintedSqlException(
        problem + ". Nothing was changed", hint, SqlFailure.ALREADY_EXISTS.sqlState(), 0);
  }

  /**
   * Refuses a table name that differs only in case from the name of an existing installation.
   * Depending on the database, the two installations would share their tables or their constraints.
   */
  private void requireSameSpelling(Sql sql) throws SQLException {
    for (String name :
        sql.query("SELECT table_name FROM " + versions(sql).table(), row -> row.getString(1))) {
      if (name.equalsIgnoreCase(table.name()) && !name.equals(table.name())) {
        throw refusal(
            "%s differs only in case from %s, which is installed".formatted(table.name(), name),
            "use that spelling, or another name");
      }
    }
  }

  /**
   * Returns the statements that remove what exists of this installation. Removing the last
   * installation also drops the version table.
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

  /**
   * Describes the removal. It names each table that {@link #removal} can drop, including the shared
   * version table. The version table is dropped only with the last installation. It is named even
   * if other installations exist, because those may be removed before this one is.
   */
  public String describeRemoval(Sql sql) throws SQLException {
    List<String> names = new ArrayList<>(existing(sql).stream().map(Table::toString).toList());
    if (version(sql) > 0) {
      names.add(
          "%s (unless %s remains)"
              .formatted(
                  versions(sql).table(), isInbox ? "an outbox" : "another outbox or the inbox"));
    }
    return "Drop the tables of %s: %s".formatted(table, String.join(", ", names));
  }

  /** The tables of this installation that exist with all their columns. */
  public List<Table> existing(Sql sql) throws SQLException {
    List<Table> existing = new ArrayList<>();
    for (Definition definition : definitions(sql)) {
      if (find(sql, definition) == Found.COMPLETE && isOurs(sql, definition)) {
        existing.add(definition.table());
      }
    }
    return existing;
  }

  private static Found find(Sql sql, Definition definition) throws SQLException {
    return find(sql, definition, definition.columns());
  }

  private static Found find(Sql sql, Definition definition, List<String> columns)
      throws SQLException {
    try {
      sql.query(definition.probe(columns), row -> true);
      return Found.COMPLETE;
    } catch (SQLException e) {
      return switch (SqlFailure.of(e)) {
        case MISSING_TABLE -> Found.NOTHING;
        case MISSING_COLUMN -> Found.INCOMPLETE;
        case OTHER ->
            throw new HintedSqlException(
                "Cannot read table %s: %s".formatted(definition.table(), e.getMessage()),
                "check that its name is no reserved word",
                e.getSQLState(),
                e.getErrorCode());
        default -> throw e;
      };
    }
  }

  /**
   * Lets the dialect check the server and this installation's tables, and returns the problems that
   * it finds.
   */
  public List<Finding> check(Sql sql) throws SQLException {
    List<String> tables = steps(sql).get(0).stream().map(each -> each.table().toString()).toList();
    return sql.read(primary -> primary.dialect().check(primary.connection(), tables)).stream()
        .map(finding -> isInbox ? finding : forRelay(finding))
        .toList();
  }

  /**
   * Turns H2's write delay into an error, which makes a relay refuse the outbox. A relay could
   * otherwise publish an event whose commit a crash then undoes. A writer alone is safe, because
   * the crash undoes an event together with its change.
   */
  private static Finding forRelay(Finding found) {
    return found.subject().equals(H2Dialect.WRITE_DELAY)
        ? new Finding(
            true, found.rule(), found.subject(), found.problem(), found.impact(), found.fix())
        : found;
  }

  /**
   * Returns a warning if an outbox lacks the columns or the index that speed up polling (see {@link
   * Lanes}).
   */
  public Optional<Finding> checkLanes(Sql sql) throws SQLException {
    return new Lanes(table).missing(sql).isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                false,
                "index-missing",
                table.toString(),
                "Outbox %s lacks the index %s".formatted(table, table.with("lane").name()),
                "Each poll reads all events that wait, which is slow while many do",
                "run " + outboxctl("install --outbox " + shellWord(table.toString()))));
  }

  /**
   * Reports the application's own tables that are not transactional. Only MySQL and MariaDB are
   * checked. This takes longer than checking an installation.
   */
  public static List<Finding> checkOtherTables(Sql sql) throws SQLException {
    return sql.dialect() instanceof MySqlDialect mysql ? mysql.checkOtherTables(sql) : List.of();
  }
}
