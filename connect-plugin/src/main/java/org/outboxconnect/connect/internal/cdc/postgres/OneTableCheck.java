package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.LogicalDecoding;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.contract.internal.postgresql.ServerVersion;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * The state of a one-table setup's slot, publication and tables. Reading it changes nothing, and
 * needs no privilege on any table.
 *
 * @param blocker what prevents streaming
 * @param omissions what can keep new events out of the slot. The task keeps running despite those,
 *     because the slot may still have earlier events, and the writers keep their rows
 * @param outboxes the published tables that have the columns of an event, as schema.table
 * @param publishedTables a hash of the names of all published tables
 */
public record OneTableCheck(
    Optional<Problem> blocker,
    List<Problem> omissions,
    List<String> outboxes,
    long publishedTables,
    GapNotes notes,
    boolean hasSynchronousStandby) {

  private static final List<String> COLUMNS =
      List.of("id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  /** Its cases have the order in which they are to be reported. */
  private static final String SLOT =
      """
      SELECT CASE
        WHEN NOT %s THEN 'WAL_LEVEL'
        WHEN slot_name IS NULL THEN 'MISSING'
        WHEN database IS DISTINCT FROM current_database() OR plugin <> 'pgoutput' OR temporary THEN 'FOREIGN'
        WHEN wal_status = 'lost' THEN 'LOST'
        WHEN two_phase THEN 'TWO_PHASE'
        ELSE 'USABLE' END
      FROM (SELECT) AS one LEFT JOIN pg_replication_slots ON slot_name = ?::name
      """
          .formatted(LogicalDecoding.IS_POSSIBLE);

  private static final String PUBLICATION =
      "SELECT pubinsert, obj_description(oid, 'pg_publication') FROM pg_publication WHERE pubname = ?::name";

  /**
   * Reads the tables that a publication lists by name. PostgreSQL 14 has neither column lists nor
   * row filters, so those are read through {@code to_jsonb}.
   */
  private static final String TABLES =
      """
      SELECT nspname || '.' || relname,
        ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = class.oid AND attnum > 0 AND NOT attisdropped
              AND (entry ->> 'prattrs' IS NULL OR entry -> 'prattrs' @> to_jsonb(attnum))),
        entry ->> 'prqual' IS NOT NULL,
        EXISTS (SELECT FROM pg_proc WHERE pronamespace = relnamespace AND proname = relname || '_append')
          AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'position' AND attidentity <> '')
      FROM pg_publication AS publication JOIN %s AS listed ON prpubid = publication.oid
      JOIN pg_class AS class ON class.oid = prrelid JOIN pg_namespace AS namespace ON namespace.oid = relnamespace,
        to_jsonb(listed) AS entry
      WHERE pubname = ?::name ORDER BY 1
      """
          .formatted(LogicalDecoding.LISTED_TABLES);

  private enum SlotState {
    WAL_LEVEL,
    MISSING,
    FOREIGN,
    LOST,
    TWO_PHASE,
    USABLE
  }

  private record Publication(boolean hasInserts, @Nullable String comment) {}

  private record Table(
      String name, List<String> columns, boolean isFiltered, boolean isOfFullInstallation) {}

  /**
   * Reads the state.
   *
   * @throws SQLException if a query fails, or if the server is a standby
   */
  public static OneTableCheck of(CdcConnection database, CdcConfig config) throws SQLException {
    DatabaseCheck.requirePrimary(database);
    DatabaseCheck.requireReplication(database, config);
    SlotState slot = database.one(SLOT, row -> SlotState.valueOf(row.getString(1)), config.slot());
    Optional<Publication> publication =
        database
            .query(
                PUBLICATION,
                row -> new Publication(row.getBoolean(1), row.getString(2)),
                config.publication())
            .stream()
            .findFirst();
    List<Table> tables =
        database.query(
            TABLES,
            row ->
                new Table(
                    row.getString(1),
                    List.of((String[]) row.getArray(2).getArray()),
                    row.getBoolean(3),
                    row.getBoolean(4)),
            config.publication());
    List<Table> outboxes = tables.stream().filter(table -> isOutbox(table.columns)).toList();
    List<Problem> omissions = new ArrayList<>();
    // DatabaseCheck examines the publication of a second slot.
    publication
        .filter(any -> config.isOneTable())
        .ifPresent(found -> omissions.addAll(omissions(found, outboxes, config)));
    ServerVersion version =
        new ServerVersion(database.one("SHOW server_version_num", row -> row.getInt(1)));
    if (version.canSkipRows()) {
      omissions.add(
          new Problem(
              CdcConfig.HOST,
              "a slot of PostgreSQL %s can skip rows, which the one-table setup would lose"
                  .formatted(version),
              version.remedy()));
    }
    SynchronousStandbys standbys = DatabaseCheck.synchronousStandbys(database);
    return new OneTableCheck(
        problemOf(slot, config)
            .or(() -> unlessPresent(publication, config))
            .or(() -> DatabaseCheck.standbyProblem(standbys)),
        omissions,
        outboxes.stream().map(Table::name).toList(),
        tables.stream().map(Table::name).toList().hashCode(),
        GapNotes.of(publication.map(Publication::comment).orElse(null)),
        !standbys.setting().isBlank());
  }

  /**
   * Whether a table with these columns is meant as an outbox. One telling column is enough, so that
   * an outbox that lacks another column is reported instead of ignored.
   */
  public static boolean isOutbox(List<String> columns) {
    return columns.contains("aggregate_type") || columns.contains("aggregate_id");
  }

  /** Returns the remedy for whatever the repair can restore. */
  public static String repair(CdcConfig config) {
    boolean hasDefaults = config.slot().equals("outbox") && config.publication().equals("outbox");
    return "run "
        + OneTable.REPAIR
        + (hasDefaults ? "" : " with the names of this slot, its publication and its table")
        + "; see docs/guides/one-table.md#repair-the-setup";
  }

  private static Optional<Problem> problemOf(SlotState state, CdcConfig config) {
    String slot = "slot [%s] ".formatted(config.slot());
    return Optional.ofNullable(
        switch (state) {
          case WAL_LEVEL ->
              new Problem(
                  CdcConfig.SLOT,
                  "the server's wal_level is not logical",
                  "set wal_level=logical, restart the server, and " + repair(config));
          case MISSING -> new Problem(CdcConfig.SLOT, slot + "does not exist", repair(config));
          case FOREIGN ->
              new Problem(
                  CdcConfig.SLOT,
                  slot + "is not a pgoutput slot of database [%s]".formatted(config.database()),
                  "check database.dbname; if the slot is another reader's, choose another slot.name, and give it to the writer too");
          case LOST -> new Problem(CdcConfig.SLOT, slot + "has been invalidated", repair(config));
          case TWO_PHASE -> DatabaseCheck.twoPhase(config, repair(config));
          case USABLE -> null;
        });
  }

  private static Optional<Problem> unlessPresent(Optional<Publication> found, CdcConfig config) {
    return found.isPresent()
        ? Optional.empty()
        : Optional.of(ofPublication("does not exist", repair(config), config));
  }

  private static List<Problem> omissions(
      Publication publication, List<Table> outboxes, CdcConfig config) {
    List<Problem> problems = new ArrayList<>();
    if (!publication.hasInserts) {
      problems.add(ofPublication("does not publish inserts", repair(config), config));
    } else if (outboxes.isEmpty()) {
      problems.add(ofPublication("lists no outbox table by name", repair(config), config));
    }
    for (Table table : outboxes) {
      List<String> missing =
          COLUMNS.stream().filter(column -> !table.columns.contains(column)).toList();
      if (table.isOfFullInstallation) {
        problems.add(
            ofPublication(
                "lists [%s], which belongs to a full installation".formatted(table.name),
                "relay it with OutboxCdcSource, as in outbox-cdc.json",
                config));
      } else if (!missing.isEmpty()) {
        problems.add(
            ofPublication(
                "lacks the columns %s of [%s]".formatted(missing, table.name),
                "define the table as in schema/one-table/outbox.sql, and publish it without a column list",
                config));
      } else if (table.isFiltered) {
        problems.add(
            ofPublication(
                "has a row filter for [%s], which would omit events".formatted(table.name),
                repair(config),
                config));
      }
    }
    return problems;
  }

  private static Problem ofPublication(String fault, String remedy, CdcConfig config) {
    return new Problem(
        CdcConfig.PUBLICATION,
        "publication [%s] %s".formatted(config.publication(), fault),
        remedy);
  }
}
