package org.outboxconnect.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.schema.SchemaMigrator.Result;
import org.outboxconnect.schema.internal.CreatedSchema;
import org.outboxconnect.schema.internal.Namesakes;
import org.outboxconnect.schema.internal.SchemaPart;

/**
 * Runs the transactions of one call of {@link SchemaMigrator#migrate}, and retries those that do
 * not get a lock.
 */
final class MigrationRun {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final String LOCK_NOT_AVAILABLE = "55P03";
  private static final String RAISED_WARNING = "01000";
  private static final String REGENERATE =
      " [Hint: correct that, and run SELECT %s.outbox_regenerate() as the outbox's owner; until then, writes lack the corrections of this upgrade]";
  private static final String MERGE =
      " [Hint: run SELECT %s.outbox_merge_constraints() when no long transaction, such as pg_dump, uses the outboxes]";
  private static final String LOCKED =
      "for a minute, other transactions have held a lock that it needs. [Hint: look for pg_dump, VACUUM or an open transaction in pg_stat_activity, and migrate again when it has ended]";

  private final Connection connection;
  private final SchemaScripts part;
  private final @Nullable String schema;
  private final IntFunction<String> followUp;
  private final Consumer<String> warnings;

  /** The warnings reported so far. Several migrations can raise the same warning. */
  private final Set<String> reported = new HashSet<>();

  /** Prepares a run on a connection, which must have auto-commit off. */
  MigrationRun(
      Connection connection,
      SchemaScripts part,
      @Nullable String schema,
      IntFunction<String> followUp,
      Consumer<String> warnings) {
    this.connection = connection;
    this.part = part;
    this.schema = schema;
    this.followUp = followUp;
    this.warnings = warnings;
  }

  Result run() throws SQLException {
    int latest = SchemaPart.of(part).latest();
    Result step = commitNext(0);
    int from = step.from();
    while (step.to() < latest) {
      step = commitNext(step.to());
    }
    return new Result(from, latest);
  }

  private Result commitNext(int reached) throws SQLException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    for (boolean isRetry = false; ; isRetry = true) {
      try {
        return attempt(reached, isRetry);
      } catch (SQLException failure) {
        if (!isLockFailure(failure) || System.nanoTime() - deadline > 0) {
          throw failure;
        }
        connection.rollback();
      }
    }
  }

  /**
   * Applies and commits the next {@link MigrationTransaction} that the schema lacks, if there is
   * such a transaction. It reads the installed version each time, because another instance of the
   * application may have applied the next migration meanwhile.
   */
  private Result attempt(int reached, boolean isRetry) throws SQLException {
    execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
    execute(
        "SELECT pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('org.outboxconnect.migrate', 0))");
    int installed = Math.max(reached, enterSchema());
    List<MigrationTransaction> missing = MigrationTransaction.after(installed, part);
    if (isRetry && !missing.isEmpty()) {
      // Pause before a retry, so that the writers that the last attempt blocked can continue. This
      // transaction holds the advisory lock during the pause, so no other instance can start its
      // own attempt meanwhile.
      execute("SELECT pg_catalog.pg_sleep(0.5)");
    }
    Set<String> raised = Set.of();
    if (!missing.isEmpty()) {
      if (reached == 0) {
        requireFreeNames(installed);
      }
      raised = apply(missing.get(0));
    }
    connection.commit();
    for (String warning : raised) {
      if (reported.add(warning)) {
        warnings.accept(warning);
      }
    }
    return new Result(installed, missing.isEmpty() ? installed : missing.get(0).to());
  }

  /**
   * Puts the schema to migrate on this transaction's search path. Returns the version that is
   * installed in that schema, or 0 if nothing is installed.
   */
  private int enterSchema() throws SQLException {
    if (schema != null) {
      execute("SET LOCAL search_path = " + Queries.identifier(schema));
    }
    Map<String, Integer> versions = SchemaMigrator.versions(connection, part);
    List<String> path = searchPath();
    for (String home : path) {
      if (versions.containsKey(home)) {
        execute("SET LOCAL search_path = " + Queries.identifier(home));
        return versions.get(home);
      }
    }
    // Create the schema only if it is missing. An empty "path" shows that it is missing, because
    // searchPath() omits schemas that do not exist. CREATE SCHEMA IF NOT EXISTS is not used,
    // because it needs a privilege on the database even if the schema exists.
    if (schema != null && path.isEmpty()) {
      String name = Queries.identifier(schema);
      execute("CREATE SCHEMA " + name + ";" + CreatedSchema.mark(name));
    }
    return 0;
  }

  private void requireFreeNames(int installed) throws SQLException {
    List<String> path = searchPath();
    if (!path.isEmpty()) {
      Namesakes.read(connection, SchemaPart.of(part), path.get(0), installed).requireNoObstacle();
    }
  }

  /**
   * Runs a transaction's statements, and returns the warnings with which a migration reports that
   * it has left something undone.
   */
  private Set<String> apply(MigrationTransaction transaction) throws SQLException {
    Set<String> raised = new LinkedHashSet<>();
    try {
      for (String sql : transaction.statements(followUp)) {
        for (SQLWarning next = execute(sql); next != null; next = next.getNextWarning()) {
          if (RAISED_WARNING.equals(next.getSQLState())) {
            raised.add(withHint(String.valueOf(next.getMessage())));
          }
        }
      }
    } catch (SQLException e) {
      throw explain(e, transaction.failure() + ": ");
    }
    return raised;
  }

  /**
   * Adds a hint to a known warning, to tell the operator which function to call. The migration
   * scripts raise these warnings with similar hints, but those hints omit the function's schema.
   * The added hint includes the schema.
   */
  private String withHint(String warning) throws SQLException {
    String home = Queries.identifier(searchPath().get(0));
    if (warning.contains("were not regenerated")) {
      return warning + REGENERATE.formatted(home);
    }
    if (warning.contains("keep their separate constraints")) {
      return warning + MERGE.formatted(home);
    }
    return warning;
  }

  private static SQLException explain(SQLException cause, String failed) {
    // Remove the "Where:" part of the server's message, because it repeats the whole source that
    // was running. The full message remains available in the cause.
    String message = String.valueOf(cause.getMessage()).replaceFirst("(?s)\\s+Where: .*", "");
    return isLockFailure(cause)
        ? new SQLException(failed + LOCKED, LOCK_NOT_AVAILABLE, cause)
        : new SQLException(failed + message, cause.getSQLState(), cause);
  }

  private static boolean isLockFailure(SQLException failure) {
    return LOCK_NOT_AVAILABLE.equals(failure.getSQLState()) || Queries.isCollision(failure);
  }

  private List<String> searchPath() throws SQLException {
    return Queries.query(
        connection,
        "SELECT pg_catalog.unnest(pg_catalog.current_schemas(false))",
        row -> row.getString(1));
  }

  private @Nullable SQLWarning execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      // Keep the driver from reading the braces in the scripts as JDBC escapes. They are JSON.
      statement.setEscapeProcessing(false);
      statement.execute(sql);
      return statement.getWarnings();
    }
  }
}
