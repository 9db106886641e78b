package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.outboxconnect.contract.internal.postgresql.LogicalDecoding;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;

/**
 * Finds the tables that can belong to a <i>one-table setup</i>. Such a setup has only a plain
 * outbox table, a publication and a slot. Finding the tables needs no privilege on them. After a
 * failed read, this class returns what it found before, so that the failure does not make a firing
 * alert look resolved. Not thread-safe.
 */
final class StandaloneTableProbe {
  /**
   * Finds the tables with the columns of a one-table outbox. A table that a migration has recreated
   * is in no publication, so the query also considers tables that no publication lists. Unless such
   * a table is named {@code outbox}, it must have a primary key, which a mere copy of the rows
   * lacks. The tables of a full installation are omitted, and so are those that it has adopted.
   *
   * <p>If no publication lists a table, one that excludes it from {@code FOR ALL TABLES} counts as
   * its own if it has the default name or publishes only inserts. A replica's publication does
   * neither.
   */
  private static final String TABLES =
      """
      WITH outbox AS MATERIALIZED (
        SELECT c.oid, c.relname, c.relnamespace, listed.prrelid IS NOT NULL AS is_listed
        FROM pg_catalog.pg_attribute AS telling
        JOIN pg_catalog.pg_class AS c ON c.oid = telling.attrelid
        LEFT JOIN (SELECT DISTINCT prrelid FROM %1$s AS entry) AS listed ON listed.prrelid = c.oid
        WHERE telling.attname = 'aggregate_type'
          AND telling.attrelid = ANY (ARRAY(SELECT oid FROM pg_catalog.pg_class WHERE relkind IN ('r', 'p') AND relpersistence = 'p'
                                            AND (relname = 'outbox' OR EXISTS (SELECT FROM pg_catalog.pg_publication))))
          AND (listed.prrelid IS NOT NULL OR c.relname = 'outbox'
               OR NOT c.relispartition AND EXISTS (SELECT FROM pg_catalog.pg_index WHERE indrelid = c.oid AND indisprimary))
          AND ARRAY(SELECT attname FROM pg_catalog.pg_attribute WHERE attrelid = c.oid)
              @> '{id, aggregate_type, aggregate_id, event_type, payload, headers}'
          AND NOT EXISTS (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = c.oid AND attname = 'position')
          AND NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = c.oid AND tgname = 'outbox_forward')
          AND NOT (listed.prrelid IS NULL AND pg_catalog.starts_with(c.relname, 'outbox_') AND EXISTS (
            SELECT FROM pg_catalog.pg_class WHERE relname = 'outbox_registry' AND relnamespace = c.relnamespace)))
      SELECT pg_catalog.current_database() AS database, n.nspname, c.relname, c.is_listed,
             ARRAY(SELECT p.pubname::text FROM pg_catalog.pg_publication AS p
                   JOIN %1$s AS r ON r.prpubid = p.oid AND r.prrelid = c.oid
                   WHERE NOT EXISTS (SELECT FROM %1$s AS other
                                     WHERE other.prpubid = p.oid AND other.prrelid NOT IN (SELECT oid FROM outbox))
                   UNION ALL
                   SELECT p.pubname::text FROM pg_catalog.pg_publication AS p
                   JOIN pg_catalog.pg_publication_rel AS r ON r.prpubid = p.oid AND r.prrelid = c.oid
                   WHERE p.puballtables AND NOT c.is_listed
                     AND (p.pubname = 'outbox' OR NOT (p.pubupdate OR p.pubdelete))) AS own_publications
      FROM outbox AS c
      JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
      ORDER BY n.nspname, c.relname
      """
          .formatted(LogicalDecoding.LISTED_TABLES);

  private static final String EMPTY_PUBLICATIONS =
      """
      SELECT pubname FROM pg_catalog.pg_publication AS p
      WHERE NOT puballtables AND NOT EXISTS (SELECT FROM pg_catalog.pg_publication_rel WHERE prpubid = p.oid)
        AND pg_catalog.to_jsonb(p) ->> 'puballsequences' IS DISTINCT FROM 'true'
      """;

  /** PostgreSQL 15 and later can also publish a whole schema. */
  private static final String WITHOUT_SCHEMAS =
      "AND NOT EXISTS (SELECT FROM pg_catalog.pg_publication_namespace WHERE pnpubid = p.oid)";

  /** A backup tool that only receives WAL reports no replayed LSN, and so does not count. */
  private static final String HAS_STANDBY =
      """
      SELECT EXISTS (SELECT FROM pg_catalog.pg_stat_replication WHERE replay_lsn IS NOT NULL AND NOT EXISTS (
        SELECT FROM pg_catalog.pg_replication_slots WHERE active_pid = pid AND slot_type = 'logical')) AS found
      """;

  private final StayedRowsProbe stayed;
  private Discovery last = Discovery.NONE;

  private record Found(
      String database, OutboxTable table, List<String> ownPublications, boolean isListed) {}

  StandaloneTableProbe(StayedRowsProbe stayed) {
    this.stayed = stayed;
  }

  /**
   * Adds the tables of a one-table setup. They can exist beside a full installation, because
   * services move to it one at a time. There are none on a standby.
   */
  Discovery addTo(Discovery registry, Session session, boolean standby) {
    if (standby) {
      last = Discovery.NONE;
    } else if (!registry.outboxes().hasFailed()) {
      last = session.ask(asking -> find(asking, registry.installed())).value().orElse(last);
    }
    return registry.with(last.standaloneTables(), last.emptyPublications(), last.hasStandby());
  }

  private Discovery find(Session session, boolean isBesideInstallation) throws SQLException {
    List<StandaloneTable> all = new ArrayList<>();
    for (Found found : session.list(TABLES, StandaloneTableProbe::found)) {
      OutboxTable table = found.table();
      all.add(
          new StandaloneTable(
              found.database(),
              table.schema(),
              table.table(),
              table.statistics(session),
              table.publications(session),
              Set.copyOf(found.ownPublications()),
              found.isListed(),
              stayed.read(session, table)));
    }
    if (all.isEmpty() && isBesideInstallation) {
      return Discovery.NONE;
    }
    String empty = EMPTY_PUBLICATIONS + (session.version() >= 150000 ? WITHOUT_SCHEMAS : "");
    return Discovery.NONE.with(
        all,
        Set.copyOf(session.list(empty, row -> row.text("pubname"))),
        !all.isEmpty() && session.one(HAS_STANDBY, row -> row.flag("found")));
  }

  private static Found found(Row row) throws SQLException {
    return new Found(
        row.text("database"),
        new OutboxTable(row.text("nspname"), row.text("relname")),
        row.texts("own_publications"),
        row.flag("is_listed"));
  }
}
