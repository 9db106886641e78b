package org.outboxconnect.schema;

import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.sql.SqlMigrator;

/**
 * Applies the migrations that a database lacks. It needs neither Flyway nor Liquibase, but can be
 * used alongside either of them.
 *
 * <p>It keeps no history table. It reads the installed version from PostgreSQL's catalog instead,
 * so it does not matter which tool applied the earlier migrations.
 */
public final class SchemaMigrator {

  private SchemaMigrator() {}

  /**
   * The schema versions before and after a call.
   *
   * @param from the version before the call; 0 if nothing was installed
   * @param to the version after the call; equal to {@code from} if no migration was applied
   */
  public record Result(int from, int to) {}

  /**
   * Applies the missing migrations. If none is missing, the call needs no privileges. This method
   * does not run the scripts in the jar's folder {@code admin/}, which create the roles, the
   * publication and the slot. Concurrent calls take turns, and each migration runs once.
   *
   * <p>If a migration would clash with one of your own database objects, or would change such an
   * object, this method throws before it changes anything.
   *
   * <p>A first installation runs a single script from the jar's folder {@code install/}, in one
   * transaction. An upgrade commits each migration separately, and writers can keep running. While
   * another transaction, such as {@code pg_dump}, holds a lock that a migration needs, the
   * migration is retried for a minute. If the migration needs a lock that blocks writers, the
   * writers already queue up while the migration waits for that lock. Each attempt therefore waits
   * at most 200 ms for such a lock.
   *
   * <p>If a migration warns, for example that it could not regenerate the write functions, the
   * warning is logged through {@link System.Logger}.
   *
   * <p>On a database other than PostgreSQL, this method calls {@link SqlMigrator} instead.
   *
   * @param scripts {@link SchemaScripts#OUTBOX} or {@link SchemaScripts#INBOX}
   * @param schema the schema, which is created if necessary. If it is null, this method uses the
   *     schema on the search path that already has an installation. If no schema on the search path
   *     has one, this method uses the first schema on the search path
   * @throws SQLException if a migration fails. The SQLSTATE is 55P03 if the migration did not get a
   *     lock. It is 55000 if the migration refused to run, and the message then names the remedy. A
   *     failed first installation changes nothing. A failed upgrade keeps the migrations that it
   *     has already committed, and the next call continues after them
   */
  public static Result migrate(
      DataSource dataSource, SchemaScripts scripts, @Nullable String schema) throws SQLException {
    requireMigrations(scripts);
    try (Connection connection = dataSource.getConnection()) {
      if (!SqlMigrator.supports(connection)) {
        return migrate(connection, scripts, schema, version -> "", SchemaMigrator::log);
      }
    }
    int from =
        scripts == SchemaScripts.INBOX
            ? SqlMigrator.migrateInbox(dataSource, schema)
            : SqlMigrator.migrateOutbox(dataSource, schema == null ? "outbox" : schema + ".outbox");
    return new Result(
        from, scripts == SchemaScripts.INBOX ? SqlMigrator.INBOX_VERSION : SqlMigrator.VERSION);
  }

  /**
   * Like {@link #migrate(DataSource, SchemaScripts, String)}, but also runs the caller's own SQL in
   * the transaction of each migration. That SQL can, for example, add an entry to a history table.
   *
   * @param followUp a function that takes a migration's version, and returns the statements to run
   *     after that migration, or an empty string. After a first installation, the statements of all
   *     versions run in order
   */
  public static Result migrate(
      DataSource dataSource,
      SchemaScripts scripts,
      @Nullable String schema,
      IntFunction<String> followUp)
      throws SQLException {
    return migrate(dataSource, scripts, schema, followUp, SchemaMigrator::log);
  }

  /**
   * Like {@link #migrate(DataSource, SchemaScripts, String, IntFunction)}, but passes the
   * migrations' warnings to the caller instead of logging them.
   *
   * @param warnings receives each warning of a migration, after that migration has committed
   */
  public static Result migrate(
      DataSource dataSource,
      SchemaScripts scripts,
      @Nullable String schema,
      IntFunction<String> followUp,
      Consumer<String> warnings)
      throws SQLException {
    requireMigrations(scripts);
    try (Connection connection = dataSource.getConnection()) {
      return migrate(connection, scripts, schema, followUp, warnings);
    }
  }

  private static void log(String warning) {
    System.getLogger(SchemaMigrator.class.getName()).log(Level.WARNING, warning);
  }

  private static Result migrate(
      Connection connection,
      SchemaScripts scripts,
      @Nullable String schema,
      IntFunction<String> followUp,
      Consumer<String> warnings)
      throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(false);
    try {
      return new MigrationRun(connection, scripts, schema, followUp, warnings).run();
    } finally {
      if (!connection.isClosed()) {
        connection.rollback();
        connection.setAutoCommit(autoCommit);
      }
    }
  }

  /**
   * Returns a psql script with the transactions that {@link #migrate(DataSource, SchemaScripts,
   * String, IntFunction)} would run. The script works on the first schema of the search path.
   * Unlike {@code migrate}, it does not retry a migration, and does not check whether an upgrade
   * would change your own database objects.
   *
   * @param installed the version that the schema has; 0 for none
   */
  public static String script(SchemaScripts scripts, int installed, IntFunction<String> followUp) {
    requireMigrations(scripts);
    List<String> statements = new ArrayList<>();
    for (MigrationTransaction transaction : MigrationTransaction.after(installed, scripts)) {
      statements.add("BEGIN;");
      statements.addAll(transaction.statements(followUp));
      statements.add("COMMIT;");
    }
    return String.join("\n", statements);
  }

  /**
   * Returns the installed version for each schema in which these migrations ran. The schemas on the
   * search path come first.
   *
   * @param scripts {@link SchemaScripts#OUTBOX} or {@link SchemaScripts#INBOX}
   */
  public static Map<String, Integer> versions(Connection connection, SchemaScripts scripts)
      throws SQLException {
    return InstalledVersions.read(connection, SchemaPart.of(scripts));
  }

  private static void requireMigrations(SchemaScripts scripts) {
    SchemaPart _ = SchemaPart.of(scripts);
  }
}
