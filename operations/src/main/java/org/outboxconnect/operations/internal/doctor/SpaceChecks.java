package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * Checks how the tables of Outbox Connect use disk space. It reports tables that are mostly empty,
 * and indexes that are invalid because their rebuild has failed.
 *
 * <p>Our busy tables have {@code vacuum_truncate} turned off, because truncating a table can cancel
 * queries on a standby. If such a table grows during a backlog of events, vacuum does not return
 * the empty space to the operating system afterwards.
 */
record SpaceChecks(PostgresDatabase database, Report report) {

  /**
   * Finds those of our tables that are mostly empty. The query looks at each table and TOAST table
   * that has {@code vacuum_truncate} turned off and is larger than 32 MB. It reports the table if
   * vacuum has counted at most one row for every ten pages. With so few rows, at least nine tenths
   * of the pages are empty.
   */
  private static final String MOSTLY_EMPTY =
      """
      SELECT format('%s.%I', class.relnamespace::regnamespace, class.relname), pg_size_pretty(pg_total_relation_size(class.oid))
      FROM pg_class AS class
      WHERE (class.oid = ANY (?::text[]::regclass[]) OR class.oid IN (SELECT relation FROM outbox_installed_objects())) AND EXISTS (
        SELECT FROM pg_class AS part, pg_options_to_table(part.reloptions)
        WHERE part.oid IN (class.oid, class.reltoastrelid) AND CASE WHEN option_name = 'vacuum_truncate' THEN NOT option_value::boolean END
          AND part.relpages::bigint * current_setting('block_size')::integer > 32 * 1024 * 1024 AND part.reltuples BETWEEN 0 AND part.relpages / 10)
      ORDER BY 1
      """;

  private static final String INVALID_INDEXES =
      """
      SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_index JOIN pg_class ON pg_class.oid = indexrelid
      WHERE NOT indisvalid AND relkind = 'i'
        AND (coalesce(pg_partition_root(indrelid), indrelid) = ANY (?::text[]::regclass[]) OR indrelid IN (SELECT relation FROM outbox_installed_objects()))
      ORDER BY 1
      """;

  private record Table(String name, String size) {}

  void run(List<String> outboxes) throws SQLException {
    for (String index : database.texts(INVALID_INDEXES, outboxes)) {
      boolean isLeftover = index.matches(".*_cc(new|old)\\d*\"?");
      report.advise(
          "index-invalid",
          "Index %1$s is invalid, so it slows writes but no query uses it. [Hint: unless it is being built right now, run `%2$s INDEX CONCURRENTLY %1$s`]"
              .formatted(index, isLeftover ? "DROP" : "REINDEX"));
    }
    for (Table table :
        database.query(
            MOSTLY_EMPTY, row -> new Table(row.getString(1), row.getString(2)), outboxes)) {
      report.advise(
          "space-unused",
          "%1$s takes %2$s, and is nearly empty. New rows reuse that space. [Hint: to return it, run `VACUUM (TRUNCATE) %1$s` and `REINDEX TABLE CONCURRENTLY %1$s` while no standby runs pg_dump or a long query]"
              .formatted(table.name(), table.size()));
    }
  }
}
