package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * The table of a one-table setup, and a publication that has it. Commands use it to explain what
 * they have found, so that their hints do not lead to a second outbox.
 *
 * @param table the table's name with its schema, quoted for SQL
 */
record PublishedTable(String table, String publication) {

  static final List<String> COLUMNS =
      List.of("id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  /** A condition on {@code pg_class AS class}: the table is a full outbox, or has been adopted. */
  static final String IS_OF_FULL_INSTALLATION =
      """
      (EXISTS (SELECT FROM pg_trigger WHERE tgrelid = class.oid AND tgname = 'outbox_forward')
        OR EXISTS (SELECT FROM pg_proc WHERE pronamespace = class.relnamespace AND proname = class.relname || '_append')
          AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'position' AND attidentity <> ''))
      """;

  private static final String ALL =
      """
      SELECT format('%I.%I', schemaname, tablename), pubname
      FROM pg_publication_tables JOIN pg_publication USING (pubname) JOIN pg_namespace ON nspname = schemaname
      JOIN pg_class AS class ON relnamespace = pg_namespace.oid AND relname = tablename
      WHERE NOT puballtables AND ?::name[] <@ ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = class.oid) AND NOT
      """
          + IS_OF_FULL_INSTALLATION
          + " ORDER BY 1, 2";

  static List<PublishedTable> all(PostgresDatabase database) throws SQLException {
    return database.query(
        ALL, row -> new PublishedTable(row.getString(1), row.getString(2)), COLUMNS);
  }

  static Optional<PublishedTable> in(PostgresDatabase database, String publication)
      throws SQLException {
    return all(database).stream().filter(each -> each.publication.equals(publication)).findFirst();
  }

  /** The table's name as one word of a shell command. */
  String shellWord() {
    return TerminalText.shellWord(table);
  }
}
