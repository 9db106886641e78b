package org.outboxconnect.monitor.probe;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.outboxconnect.monitor.sample.Discovery;
import org.outboxconnect.monitor.sample.StandaloneTable;

/**
 * Finds the tables that can belong to a <i>one-table setup</i>. Such a setup has only a plain
 * outbox table, which Debezium's own connector reads. This class reads only catalogs and
 * statistics, and so needs no privilege on those tables. After a failed read, it returns the tables
 * that it found before, so that the failure does not make a firing alert look resolved. Not
 * thread-safe.
 */
final class StandaloneTableProbe {
  /**
   * Finds the tables with the columns of a one-table outbox. The query considers only tables that
   * are listed in a publication or are named {@code outbox}, so that it does not read the columns
   * of every table in the database.
   */
  private static final String TABLES =
      """
      SELECT pg_catalog.current_database() AS database, n.nspname, c.relname,
             ARRAY(SELECT p.pubname::text FROM pg_catalog.pg_publication AS p
                   JOIN pg_catalog.pg_publication_rel AS r ON r.prpubid = p.oid AND r.prrelid = c.oid
                   WHERE NOT EXISTS (SELECT FROM pg_catalog.pg_publication_rel AS other
                                     WHERE other.prpubid = p.oid AND other.prrelid <> c.oid)) AS own_publications
      FROM pg_catalog.pg_class AS c
      JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
      WHERE c.oid = ANY (ARRAY(SELECT prrelid FROM pg_catalog.pg_publication_rel
                               UNION SELECT oid FROM pg_catalog.pg_class WHERE relname = 'outbox'))
        AND c.relkind IN ('r', 'p') AND c.relpersistence = 'p'
        AND ARRAY(SELECT attname FROM pg_catalog.pg_attribute WHERE attrelid = c.oid)
            @> '{id, aggregate_type, aggregate_id, event_type, payload, headers}'
        AND NOT EXISTS (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = c.oid AND attname = 'position')
      ORDER BY n.nspname, c.relname
      """;

  private List<StandaloneTable> tables = List.of();

  private record Found(String database, OutboxTable table, List<String> ownPublications) {}

  /**
   * Returns the tables of a one-table setup. The result is empty for a database with the full
   * installation, because the table {@code outbox_registry} lists the outboxes of such a database.
   * The result is also empty on a standby.
   */
  List<StandaloneTable> read(Session session, Discovery registry, boolean standby) {
    if (registry.installed() || standby) {
      tables = List.of();
    } else if (!registry.outboxes().hasFailed()) {
      tables = session.ask(StandaloneTableProbe::find).value().orElse(tables);
    }
    return tables;
  }

  private static List<StandaloneTable> find(Session session) throws SQLException {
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
              Set.copyOf(found.ownPublications())));
    }
    return all;
  }

  private static Found found(Row row) throws SQLException {
    return new Found(
        row.text("database"),
        new OutboxTable(row.text("nspname"), row.text("relname")),
        row.texts("own_publications"));
  }
}
