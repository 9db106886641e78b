package org.outboxconnect.connect.internal.cdc.reader;

import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;

/**
 * Finds the tables that have nothing to do with an outbox, so that Debezium does not load them.
 * Debezium reads the definition of every table that passes its filter. Reading the definitions is
 * slow, and fails for some tables.
 *
 * <p>The unrelated tables go into Debezium's exclude list. An include list of the outboxes would
 * not work, because it names only the outboxes that exist when the list is made. It would miss an
 * outbox that is added, renamed or dropped while that outbox's events are in the slot.
 */
final class UnrelatedTables {

  private static final String WITHOUT_EVENTS =
      """
      SELECT nspname || '.' || relname FROM pg_class AS class JOIN pg_namespace AS namespace ON namespace.oid = relnamespace
      WHERE relkind IN ('r', 'p', 'v', 'm') AND nspname !~ '^(pg_|information_schema$)'
      GROUP BY 1 HAVING NOT bool_or(relname = 'outbox_heartbeat' OR EXISTS (
        SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'aggregate_type'))
      """;
  private static final String PUBLISHED =
      "SELECT schemaname || '.' || tablename FROM pg_publication_tables WHERE pubname = ?::name";
  private static final String ALL_TABLES =
      "SELECT EXISTS (SELECT FROM pg_publication WHERE pubname = ?::name AND puballtables)";
  private static final String REGISTERED =
      """
      SELECT nspname || '.' || relname FROM %s.outbox_registry
      JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS namespace ON namespace.oid = relnamespace
      """;

  private final CdcConnection database;
  private final CdcConfig config;
  private final Set<String> excluded = new HashSet<>();
  private boolean publishesAllTables;
  private long verifiedTables;

  UnrelatedTables(CdcConnection database, CdcConfig config) {
    this.database = database;
    this.config = config;
  }

  /**
   * Finds the unrelated tables, and returns the value for Debezium's {@code table.exclude.list}.
   */
  String find() throws SQLException {
    excluded.addAll(database.query(WITHOUT_EVENTS, row -> row.getString(1)));
    publishesAllTables = database.one(ALL_TABLES, row -> row.getBoolean(1), config.publication());
    excluded.removeAll(wanted());
    return excluded.stream()
        .map(UnrelatedTables::escaped)
        .collect(Collectors.joining("|", "(?-i:", ")"));
  }

  /**
   * Escapes a table's name for a regular expression. Special characters are written as code points.
   * So are commas, because Debezium splits its exclude list at each comma.
   */
  private static String escaped(String name) {
    return name.codePoints()
        .mapToObj(c ->
            c < 128 && (Character.isLetterOrDigit(c) || c == '_')
                ? Character.toString(c)
                : c == '.' ? "\\." : "\\x{" + Integer.toHexString(c) + "}")
        .collect(Collectors.joining());
  }

  /** Calls {@link #verify()} if the hash of the published tables has changed. */
  void verify(long publishedTables) throws SQLException {
    if (publishedTables != verifiedTables) {
      verify();
      verifiedTables = publishedTables;
    }
  }

  /**
   * Throws if a table that the relay needs has a name that is on Debezium's exclude list. That can
   * happen if the table was added to the publication after the list was made. Debezium then skips
   * the table's changes, until the exception makes the task open a stream with a new list.
   */
  void verify() throws SQLException {
    if (wanted().stream().anyMatch(excluded::contains)) {
      throw new SQLException(
          "The publication contains a table that Debezium's current filter excludes", "55000");
    }
  }

  /**
   * Returns the tables that must not be excluded, which are normally the published ones. A
   * publication {@code FOR ALL TABLES} does not show which tables matter, so in that case the
   * method returns the tables in {@code outbox_registry}.
   */
  private Set<String> wanted() throws SQLException {
    Set<String> tables = new HashSet<>();
    if (publishesAllTables) {
      for (String installation : database.installations()) {
        tables.addAll(database.query(REGISTERED.formatted(installation), row -> row.getString(1)));
      }
    } else {
      tables.addAll(database.query(PUBLISHED, row -> row.getString(1), config.publication()));
    }
    return tables;
  }
}
