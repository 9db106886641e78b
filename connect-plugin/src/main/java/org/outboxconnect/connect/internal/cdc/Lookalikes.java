package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes the tables that have the event columns but are not outboxes. A change names only its
 * table, and the slot can hold the events of an outbox that was renamed, replaced or dropped. A
 * table therefore counts as an outbox unless the catalog proves otherwise.
 */
final class Lookalikes {

  private static final Logger LOG = LoggerFactory.getLogger(Lookalikes.class);

  private static final Duration MAX_COMMIT_WAIT = Duration.ofSeconds(2);

  /**
   * The events of an adopted table arrive through its outbox. A publication of all tables has no
   * column lists, so there an outbox shows its position, unlike an archive of an adopted table.
   */
  private static final String ADOPTED =
      """
      SELECT EXISTS (
          SELECT FROM pg_trigger JOIN pg_class AS class ON class.oid = tgrelid JOIN pg_namespace AS home ON home.oid = relnamespace
          WHERE tgname = 'outbox_forward' AND nspname = ?::name AND relname = ?::name)
        OR NOT ? AND EXISTS (SELECT FROM pg_publication WHERE pubname = ?::name AND puballtables)
      """;

  /**
   * Nobody has listed the table in the publication, no registry has it or its parent, and no write
   * function was generated for its name. A detached partition still has its outbox's name.
   */
  private static final String COPY =
      """
      SELECT EXISTS (SELECT FROM pg_stat_activity WHERE backend_xid::text::bigint = mod(?, 4294967296));
      SELECT EXISTS (
        SELECT FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = relnamespace, pg_publication AS publication,
          LATERAL (SELECT class.oid, coalesce(pg_partition_root(class.oid)::oid, class.oid)) AS tables (own, root)
        WHERE nspname = ?::name AND relname = ?::name AND pubname = ?::name AND (puballtables %s)
          AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = publication.oid AND prrelid IN (own, root))
          AND NOT EXISTS (
            SELECT FROM pg_proc WHERE pronamespace = home.oid
              AND proname IN (relname || '_append', regexp_replace(relname, '_p[0-9]{8}(_[0-9]+)?$', '') || '_append'))
          %s)
      """;

  private static final String OR_ITS_SCHEMA =
      "OR EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = publication.oid AND pnnspid = home.oid)";
  private static final String UNREGISTERED =
      " AND NOT EXISTS (SELECT FROM %s.outbox_registry WHERE outbox_table IN (own, root))";

  private final CdcConnection database;
  private final CdcConfig config;
  private final Set<String> logged = new HashSet<>();

  Lookalikes(CdcConnection database, CdcConfig config) {
    this.database = database;
    this.config = config;
  }

  /** Whether the table is an adopted one, or the archive of one. */
  boolean isAdopted(String schema, String table, boolean hasPosition) throws SQLException {
    return database.one(
        ADOPTED, row -> row.getBoolean(1), schema, table, hasPosition, config.publication());
  }

  /**
   * Whether the table is a backup or an archive, which is published only because all tables are.
   *
   * @param transactionId has inserted into it. Its catalog changes become visible after it has been
   *     streamed, when a synchronous standby has confirmed it
   */
  boolean isCopy(String schema, String table, long transactionId)
      throws SQLException, InterruptedException {
    database.findHomes();
    String sql =
        COPY.formatted(
            database.major() >= 15 ? OR_ITS_SCHEMA : "",
            String.join("", database.homes().stream().map(UNREGISTERED::formatted).toList()));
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
