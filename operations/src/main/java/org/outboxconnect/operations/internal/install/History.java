package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaScripts;

/**
 * The table in which Flyway or Liquibase has recorded our migrations. {@code outboxctl install}
 * adds an entry to this history table for each migration that it applies. Without that entry,
 * Flyway or Liquibase would run the migration again and fail.
 *
 * <p>To add an entry, this class has to know the migration's Flyway version or Liquibase ID. The
 * class knows these only if the user has set up the tool as docs/guides/install.md describes, which
 * is called the <i>documented setup</i>. With Flyway, that setup has a history table that contains
 * only our migrations, under our version numbers. With Liquibase, it gives our change sets IDs such
 * as {@code outbox-1}.
 */
record History(String table, boolean isFlyway) {

  private static final String TABLES =
      """
      SELECT format('%I.%I', nspname, relname), attname = 'installed_rank'
      FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid JOIN pg_namespace ON pg_namespace.oid = relnamespace
      WHERE attname IN ('installed_rank', 'orderexecuted') AND relkind = 'r'
        AND has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(attrelid, 'SELECT') AND (nspname = ? OR ?)
      """;
  private static final String FLYWAY_ENTRY =
      """
      INSERT INTO %1$s (installed_rank, version, description, type, script, checksum, installed_by, execution_time, success)
      SELECT max(installed_rank) + 1, '%2$d', %3$s, 'SQL', %4$s, %5$d, current_user, 0, true FROM %1$s;
      """;

  /** Inserts a Liquibase entry without a checksum, which Liquibase fills in itself. */
  private static final String LIQUIBASE_ENTRY =
      """
      INSERT INTO %1$s (id, author, filename, dateexecuted, orderexecuted, exectype, description)
      SELECT '%2$s-%3$d', author, filename, now(), (SELECT max(orderexecuted) + 1 FROM %1$s), 'MARK_RAN', %4$s
      FROM %1$s WHERE id = '%2$s-1' AND author = 'outbox-connect';
      """;

  /**
   * Finds the history tables that record an installation's migrations. If the database has several
   * installations, only a history table in this installation's schema counts.
   */
  static List<History> of(PostgresDatabase database, Migrations migrations) throws SQLException {
    boolean isOnly =
        Migrations.homes(database, migrations.part()).equals(List.of(migrations.schema()));
    List<History> found = new ArrayList<>();
    for (History history :
        database.query(
            TABLES,
            row -> new History(row.getString(1), row.getBoolean(2)),
            migrations.schema(),
            isOnly)) {
      if (migrations.installed() > 0 && history.has(database, migrations, 1)) {
        found.add(history);
      }
    }
    return found;
  }

  /**
   * Returns an INSERT statement for each migration that the history table lacks, keyed by the
   * migration's version. Without the documented setup, no entries can be added. This method then
   * throws if any migration still has to be applied, and otherwise returns an empty map.
   */
  NavigableMap<Integer, String> missingEntries(PostgresDatabase database, Migrations migrations)
      throws SQLException {
    NavigableMap<Integer, String> entries = new TreeMap<>();
    if (isDocumented(database, migrations)) {
      for (int version = 2; version <= migrations.part().scripts().size(); version++) {
        if (!has(database, migrations, version)) {
          entries.put(version, entry(migrations, version));
        }
      }
    } else if (!migrations.isCurrent()) {
      throw CommandException.refused(
          "%s records the %s migrations under IDs of your own, so the new ones cannot be added"
              .formatted(table, migrations.name()),
          "apply them with that tool (docs/guides/install.md), then run install again");
    }
    return entries;
  }

  /**
   * Deletes the entries of our migrations from the history table. It deletes nothing if the user
   * has recorded our migrations under versions or IDs of their own. It also deletes nothing from a
   * Flyway history table that contains the application's migrations too.
   */
  void forget(PostgresDatabase database, Migrations migrations) throws SQLException {
    if (isDocumented(database, migrations)) {
      database.executeScript("DELETE FROM " + table + " WHERE " + anyVersion(migrations));
    }
  }

  private String anyVersion(Migrations migrations) {
    return IntStream.rangeClosed(1, migrations.part().scripts().size())
        .mapToObj(version -> condition(migrations, version))
        .collect(Collectors.joining(" OR "));
  }

  /**
   * Whether this history table follows the documented setup. With Flyway, it must contain only our
   * migrations, and must begin with version 1 or with our baseline migration. With Liquibase, our
   * first change set must have its documented ID, such as {@code outbox-1}.
   */
  private boolean isDocumented(PostgresDatabase database, Migrations migrations)
      throws SQLException {
    return database.holds(
        isFlyway
            ? "SELECT bool_and((%s) IS TRUE) AND bool_or(version = '1' OR type = 'SQL_BASELINE') FROM %s WHERE version IS NOT NULL AND type <> 'BASELINE'"
                .formatted(anyVersion(migrations), table)
            : "SELECT true FROM %s WHERE %s".formatted(table, changeSet(migrations, 1)));
  }

  private boolean has(PostgresDatabase database, Migrations migrations, int version)
      throws SQLException {
    return database.holds(
        "SELECT EXISTS (SELECT FROM " + table + " WHERE " + condition(migrations, version) + ")");
  }

  /**
   * Returns the SQL condition that selects the entry of one migration. For Flyway, the condition
   * compares the checksum instead of the file name. One of the user's own migrations can have the
   * same file name as ours, but not the same checksum. The entry of a baseline migration stands for
   * all versions up to its own.
   */
  private String condition(Migrations migrations, int version) {
    SchemaScripts.Script script = migrations.part().scripts().get(version - 1);
    return isFlyway
        ? "(checksum = %d OR substring(script FROM 'B([0-9]+)__%s_baseline[.]sql$')::numeric >= %d)"
            .formatted(checksum(script), migrations.name(), version)
        : "(%s OR strpos(description, %s) > 0)"
            .formatted(
                changeSet(migrations, version),
                Sql.literal(migrations.name() + "/" + script.name()));
  }

  private static String changeSet(Migrations migrations, int version) {
    return "id = '%s-%d' AND author = 'outbox-connect'".formatted(migrations.name(), version);
  }

  private String entry(Migrations migrations, int version) {
    SchemaScripts.Script script = migrations.part().scripts().get(version - 1);
    String description =
        Sql.literal(script.name().replaceAll("^V\\d+__|\\.sql$", "").replace('_', ' '));
    if (!isFlyway) {
      return LIQUIBASE_ENTRY.formatted(table, migrations.name(), version, description);
    }

    return FLYWAY_ENTRY.formatted(
        table, version, description, Sql.literal(script.name()), checksum(script));
  }

  private static int checksum(SchemaScripts.Script script) {
    CRC32 checksum = new CRC32();
    script.text().lines().forEach(line -> checksum.update(line.getBytes(UTF_8)));
    return (int) checksum.getValue();
  }
}
