package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.contract.internal.postgresql.OutboxChanges;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers from PostgreSQL's catalog which tables are outboxes, and what their columns are. A change
 * from the slot identifies its table only by name. An outbox may have been renamed, replaced or
 * dropped since the change was written, so the catalog may have no outbox of that name even though
 * the change is an event. If the changed row has the columns of an event, its table therefore
 * counts as an outbox unless the catalog proves otherwise.
 */
final class PostgresCatalog implements Catalog {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresCatalog.class);

  private static final Duration MAX_COMMIT_WAIT = Duration.ofSeconds(2);

  /**
   * Reads a table's columns. Like Debezium, it finds the table by its name, and ignores the default
   * of a column whose type is a domain.
   */
  private static final String COLUMNS =
      """
      SELECT attname, attnotnull, CASE WHEN typtype <> 'd' THEN pg_get_expr(adbin, adrelid) END, greatest(atttypmod, typtypmod)
      FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      WHERE attnum > 0 AND NOT attisdropped AND attrelid = (
        SELECT class.oid FROM pg_class AS class JOIN pg_namespace AS namespace ON namespace.oid = relnamespace
        WHERE nspname = ?::name AND relname = ?::name)
      """;

  /**
   * The two queries of {@link #isCopy}. The first query tests whether the transaction that inserted
   * a row is still committing. The second query tests whether the row's table is only a copy of an
   * outbox, such as a backup or an archive. A table is a copy if all of these conditions hold:
   *
   * <ul>
   *   <li>The publication includes the table only through {@code FOR ALL TABLES} or {@code FOR
   *       TABLES IN SCHEMA}.
   *   <li>No {@code outbox_registry} lists the table or its partition root.
   *   <li>The table has no generated write function {@code <table>_append}. The query also looks
   *       for that function under the table's name without a partition's date suffix, so that a
   *       detached partition of an outbox does not count as a copy.
   * </ul>
   */
  private static final String COPY =
      """
      SELECT EXISTS (SELECT FROM pg_stat_activity WHERE backend_xid::text::bigint = mod(?, 4294967296));
      SELECT EXISTS (
        SELECT FROM pg_class AS class JOIN pg_namespace AS namespace ON namespace.oid = relnamespace, pg_publication AS publication,
          LATERAL (SELECT class.oid, coalesce(pg_partition_root(class.oid)::oid, class.oid)) AS tables (own, root)
        WHERE nspname = ?::name AND relname = ?::name AND pubname = ?::name AND (puballtables %s)
          AND (puballtables OR NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = publication.oid AND prrelid IN (own, root)))
          AND NOT EXISTS (
            SELECT FROM pg_proc WHERE pronamespace = namespace.oid
              AND proname IN (relname || '_append', regexp_replace(relname, '_p[0-9]{8}(_[0-9]+)?$', '') || '_append'))
          %s)
      """;

  private static final String OR_ITS_SCHEMA =
      "OR EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = publication.oid AND pnnspid = namespace.oid)";
  private static final String UNREGISTERED =
      " AND NOT EXISTS (SELECT FROM %s.outbox_registry WHERE outbox_table IN (own, root))";

  private final CdcConnection database;
  private final CdcConfig config;
  private final Set<String> logged = new HashSet<>();

  PostgresCatalog(CdcConnection database, CdcConfig config) {
    this.database = database;
    this.config = config;
  }

  @Override
  public Map<String, Column> columns(String schema, String table) throws SQLException {
    Map<String, Column> columns =
        database
            .query(
                COLUMNS,
                row ->
                    Map.entry(
                        row.getString(1),
                        new Column(row.getBoolean(2), row.getString(3), row.getInt(4))),
                schema,
                table)
            .stream()
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    return columns.getOrDefault("id", Column.UNKNOWN).isRequired() ? columns : Column.OF_AN_OUTBOX;
  }

  @Override
  public boolean mayBeOutbox(String schema, String table, List<String> columns)
      throws SQLException {
    return database.inTurn(() ->
        OutboxChanges.mayBeOutbox(database.jdbc(), config.publication(), schema, table, columns));
  }

  /**
   * Tests whether the table is only a copy of an outbox, such as a backup or an archive.
   *
   * <p>{@code transactionId} identifies the transaction that has inserted into the table. The slot
   * can stream that transaction before other sessions see its catalog changes. For example, on a
   * server with a synchronous standby, those changes become visible only when the standby has
   * confirmed the commit. This method therefore waits briefly for the transaction to finish
   * committing before it trusts the catalog. If the wait times out, the table does not count as a
   * copy.
   */
  @Override
  public boolean isCopy(String schema, String table, long transactionId)
      throws SQLException, InterruptedException {
    database.findInstallations();
    String sql =
        COPY.formatted(
            database.major() >= 15 ? OR_ITS_SCHEMA : "",
            String.join(
                "", database.installations().stream().map(UNREGISTERED::formatted).toList()));
    long deadline = System.nanoTime() + MAX_COMMIT_WAIT.toNanos();
    do {
      CdcConnection.Both<Boolean, Boolean> found =
          database.queryBoth(
              sql,
              isCommitting -> isCommitting.getBoolean(1),
              isCopy -> isCopy.getBoolean(1),
              transactionId,
              schema,
              table,
              config.publication());
      if (!found.first().get(0)) {
        boolean isCopy = found.second().get(0);
        if (isCopy && logged.add(schema + "." + table)) {
          LOG.warn(
              "The rows of table [{}.{}] are not published, because it is not a registered outbox. [Hint: that is right for a backup or an archive; otherwise register it with outbox_create]",
              schema,
              table);
        }
        return isCopy;
      }
      TimeUnit.MILLISECONDS.sleep(10);
    } while (System.nanoTime() - deadline < 0);
    return false;
  }
}
