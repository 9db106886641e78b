package org.outboxconnect.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.outboxconnect.schema.internal.SchemaFiles;
import org.outboxconnect.schema.internal.SchemaHistory;
import org.outboxconnect.schema.internal.SchemaPart;

/**
 * The SQL files of this jar, in the order in which they have to run.
 *
 * <p>Services hand {@code classpath:org/outboxconnect/schema/migrations/outbox} to Flyway, or the
 * files to psql; this class is for programs that set up a database without either. Immutable and
 * safe for use by many threads.
 */
public enum SchemaScripts {
  /** Table {@code outbox} and its functions; needs the privileges of their owner. */
  OUTBOX("migrations/outbox", SchemaHistory.OUTBOX.fileNames()),

  /**
   * Table {@code inbox}, its housekeeping and the consumer's tables, for the consumer's database.
   */
  INBOX("migrations/inbox", SchemaHistory.INBOX.fileNames()),

  /**
   * Roles, publication and replication slot; needs the privileges of a database administrator and
   * runs after {@link #OUTBOX}. Each script may be run again.
   */
  ADMIN("admin", List.of("1_roles.sql", "2_publication.sql", "3_slot.sql")),

  /** The roles alone, which is all of {@link #ADMIN} that a polling relay needs. */
  ROLES("admin", List.of("1_roles.sql"));

  private final String folder;

  @SuppressWarnings("ImmutableEnumChecker") // List.copyOf makes the list immutable
  private final List<String> fileNames;

  SchemaScripts(String folder, List<String> fileNames) {
    this.folder = folder;
    this.fileNames = List.copyOf(fileNames);
  }

  /**
   * One SQL file.
   *
   * @param name file name, such as {@code V1__outbox.sql}
   * @param text its whole content: plain SQL that one {@link Statement#execute(String)} can run
   */
  public record Script(String name, String text) {}

  /** Returns the scripts in the order in which they have to run. */
  public List<Script> scripts() {
    return fileNames.stream()
        .map(name -> new Script(name, SchemaFiles.read(folder + "/" + name)))
        .toList();
  }

  /**
   * Runs the scripts on the first schema of the connection's {@code search_path}, each in a
   * transaction of its own. For {@link #OUTBOX} and {@link #INBOX}, it runs the file in {@code
   * install/} instead, which has the same result as all their migrations.
   *
   * @param connection open connection with auto-commit on: a replication slot can't be made in a
   *     transaction that has written. Used on the calling thread only, and left open
   * @throws IllegalArgumentException if auto-commit is off; nothing has been run
   * @throws SQLException if a script fails; its own changes are undone, those of the scripts before
   *     it stay
   */
  public void apply(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      throw new IllegalArgumentException(
          ("Cannot run the scripts of [%s]: expected a connection with auto-commit on, found it off."
                  + " [Hint: connection.setAutoCommit(true)]")
              .formatted(folder));
    }
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false); // braces in the scripts are JSON, not JDBC escapes
      for (String sql : statements()) {
        statement.execute(sql);
      }
    }
  }

  private List<String> statements() {
    return switch (this) {
      case OUTBOX, INBOX -> List.of(SchemaPart.of(this).installation());
      case ADMIN, ROLES -> scripts().stream().map(Script::text).toList();
    };
  }
}
