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
 * <p>A service usually passes the location {@code
 * classpath:org/outboxconnect/schema/migrations/outbox} to Flyway, or runs the files with psql.
 * This class is for programs that set up a database without Flyway or psql. Immutable and safe for
 * use by many threads.
 */
public enum SchemaScripts {
  /**
   * The scripts that create the table {@code outbox} and its functions. Running them needs the
   * privileges of the role that owns those objects.
   */
  OUTBOX("migrations/outbox", SchemaHistory.OUTBOX.fileNames()),

  /**
   * The scripts that create the table {@code inbox}, its housekeeping functions and the other
   * tables that a consumer needs. Run them in the consumer's database.
   */
  INBOX("migrations/inbox", SchemaHistory.INBOX.fileNames()),

  /**
   * The scripts that create the roles, the publication and the replication slot. Run them after
   * {@link #OUTBOX}, with the privileges of a database administrator. Each script may be run again.
   */
  ADMIN("admin", List.of("1_roles.sql", "2_publication.sql", "3_slot.sql")),

  /**
   * The script that creates the roles. It is the only script of {@link #ADMIN} that a polling relay
   * needs.
   */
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
   * @param text the file's whole content, which is plain SQL that one {@link
   *     Statement#execute(String)} can run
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
   * transaction of its own.
   *
   * <p>The scripts of {@link #OUTBOX} and {@link #INBOX} are migrations, and this method does not
   * run those one by one. It runs a single script from the jar's folder {@code install/}, and that
   * script has the same result as all the migrations.
   *
   * @param connection an open connection with auto-commit on. Auto-commit is required because
   *     PostgreSQL cannot create a replication slot in a transaction that has already written. This
   *     method uses the connection only on the calling thread, and leaves it open.
   * @throws IllegalArgumentException if auto-commit is off; nothing has been run
   * @throws SQLException if a script fails. That script's changes are rolled back, but the changes
   *     of the earlier scripts remain.
   */
  public void apply(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      throw new IllegalArgumentException(
          ("Cannot run the scripts of [%s]: expected a connection with auto-commit on, found it off."
                  + " [Hint: connection.setAutoCommit(true)]")
              .formatted(folder));
    }
    try (Statement statement = connection.createStatement()) {
      // The braces in the scripts belong to JSON, so keep the driver from reading them as JDBC
      // escapes.
      statement.setEscapeProcessing(false);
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
