package org.outboxconnect.schema;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.SqlMigrator;

/**
 * Applies the migrations that a database lacks, without Flyway or Liquibase and beside either.
 *
 * <p>It keeps no history table. Each migration creates an object of its own, so the catalog shows
 * the installed version, whichever tool applied it.
 */
public final class SchemaMigrator {

  /** For each migration, a table, function or constraint that it is the first to create. */
  private static final Map<SchemaScripts, List<String>> MARKERS =
      Map.of(
          SchemaScripts.OUTBOX,
          List.of(
              "outbox_uuidv7",
              "outbox_marks",
              "outbox_partition_ends",
              "outbox_parked_table",
              "outbox_registry",
              "outbox_clear_gap",
              "outbox_heartbeat",
              "outbox_recovery_slots",
              "outbox_adoption_queue",
              "outbox_replay_queue",
              "outbox_allow_binary",
              "outbox_find_problem",
              "outbox_adoption_held",
              "outbox_allow_untyped",
              "outbox_align_owners",
              "outbox_adoption_warn_order",
              "outbox_discarded",
              "outbox_relay_topics",
              "outbox_held",
              "outbox_template_refusal",
              "outbox_copies",
              "outbox_pending_events",
              "outbox_merge_constraints"),
          SchemaScripts.INBOX,
          List.of(
              "inbox_consumer_not_blank",
              "inbox_prune",
              "inbox_progress",
              "inbox_first_id",
              "inbox_record",
              "inbox_record_local",
              "inbox_first_time"));

  private static final String INSTALLED =
      """
      SELECT nspname, max(version) FROM pg_catalog.unnest(?::name[]) WITH ORDINALITY AS marker (name, version),
      LATERAL (SELECT relnamespace FROM pg_catalog.pg_class WHERE relname = name
               UNION ALL SELECT pronamespace FROM pg_catalog.pg_proc WHERE proname = name
               UNION ALL SELECT connamespace FROM pg_catalog.pg_constraint WHERE conname = name) AS found (oid)
      JOIN pg_catalog.pg_namespace USING (oid)
      LEFT JOIN pg_catalog.unnest(pg_catalog.current_schemas(false)) WITH ORDINALITY AS path (nspname, position) USING (nspname)
      WHERE ? OR position IS NOT NULL GROUP BY found.oid, nspname, position
      HAVING max(version) < ? OR EXISTS (SELECT FROM pg_catalog.pg_class WHERE relnamespace = found.oid AND relname = ANY (?::name[]))
      ORDER BY position, nspname
      """;

  private SchemaMigrator() {}

  /**
   * The schema versions before and after a call.
   *
   * @param from 0 if nothing was installed
   * @param to equal to {@code from} if nothing was applied
   */
  public record Result(int from, int to) {}

  /**
   * Applies the missing migrations. If none is missing, it needs no privileges. It does not run the
   * files in {@code admin/}. Concurrent calls take turns, and each migration runs once.
   *
   * <p>A first installation is one transaction. An upgrade commits each migration separately, and
   * writers can keep running. While another transaction, such as {@code pg_dump}, holds a lock that
   * a migration needs, the migration is retried for a minute. Each attempt waits 200 ms for a lock
   * that blocks writers.
   *
   * <p>On a database other than PostgreSQL, it calls {@link SqlMigrator} instead.
   *
   * @param scripts {@link SchemaScripts#OUTBOX} or {@link SchemaScripts#INBOX}
   * @param schema the schema, which is created if necessary; null for the one on the search path
   *     that has an earlier version, or else the first
   * @throws SQLException if a migration fails, with SQLSTATE 55P03 if it did not get a lock. A
   *     first installation has then changed nothing. An upgrade keeps the earlier migrations, and
   *     the next call continues after them
   */
  public static Result migrate(
      DataSource dataSource, SchemaScripts scripts, @Nullable String schema) throws SQLException {
    markers(scripts);
    try (Connection connection = dataSource.getConnection()) {
      if (!SqlMigrator.supports(connection)) {
        return migrate(connection, scripts, schema, version -> "");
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
   * Like {@link #migrate(DataSource, SchemaScripts, String)}, with SQL of the caller that commits
   * together with each migration, such as an entry in a history table.
   *
   * @param followUp returns the statements to run after the migration with this version, or an
   *     empty string
   */
  public static Result migrate(
      DataSource dataSource,
      SchemaScripts scripts,
      @Nullable String schema,
      IntFunction<String> followUp)
      throws SQLException {
    markers(scripts);
    try (Connection connection = dataSource.getConnection()) {
      return migrate(connection, scripts, schema, followUp);
    }
  }

  private static Result migrate(
      Connection connection,
      SchemaScripts scripts,
      @Nullable String schema,
      IntFunction<String> followUp)
      throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(false);
    try {
      return new MigrationRun(connection, scripts, schema, followUp).run();
    } finally {
      if (!connection.isClosed()) {
        connection.rollback();
        connection.setAutoCommit(autoCommit);
      }
    }
  }

  /**
   * The transactions of {@link #migrate(DataSource, SchemaScripts, String, IntFunction)}, as a
   * script for psql. It works on the first schema of the search path, and does not retry.
   *
   * @param installed the version that the schema has; 0 for none
   */
  public static String script(SchemaScripts scripts, int installed, IntFunction<String> followUp) {
    markers(scripts);
    List<String> statements = new ArrayList<>();
    for (MigrationTransaction transaction : MigrationTransaction.after(installed, scripts)) {
      statements.add("BEGIN;");
      for (int version = transaction.from() + 1; version <= transaction.to(); version++) {
        statements.addAll(transaction.statements(version, followUp));
      }
      statements.add("COMMIT;");
    }
    return String.join("\n", statements);
  }

  /**
   * The installed version in each schema that has one, those on the search path first.
   *
   * @param scripts {@link SchemaScripts#OUTBOX} or {@link SchemaScripts#INBOX}
   */
  public static Map<String, Integer> versions(Connection connection, SchemaScripts scripts)
      throws SQLException {
    return versions(connection, scripts, true);
  }

  static Map<String, Integer> versions(
      Connection connection, SchemaScripts scripts, boolean offPathToo) throws SQLException {
    List<String> markers = markers(scripts);
    try (PreparedStatement query = connection.prepareStatement(INSTALLED)) {
      query.setString(1, "{" + String.join(",", markers) + "}");
      query.setBoolean(2, offPathToo);
      query.setInt(3, Leftovers.FIRST_VERSION);
      query.setString(4, Leftovers.tables(scripts));
      Map<String, Integer> versions = new LinkedHashMap<>();
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          versions.put(rows.getString(1), rows.getInt(2));
        }
      }
      return versions;
    }
  }

  private static List<String> markers(SchemaScripts scripts) {
    List<String> markers = MARKERS.get(scripts);
    if (markers == null) {
      throw new IllegalArgumentException(
          "%s are not migrations. [Hint: call apply(connection) on them]".formatted(scripts));
    }
    return markers;
  }
}
