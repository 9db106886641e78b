package org.outboxconnect.connect.internal.cdc.postgres;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.DirectSettings;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/**
 * Reads and deletes the changes that {@code outboxctl spill} has moved out of a slot. Each spilled
 * change is a row of {@code outbox_held}. The row's column {@code place} holds the change's
 * sequence number, which is negative for a spilled change.
 */
record PostgresSpillStore(CdcConnection database, String slot, String session, State state)
    implements SpillStore {

  private static final int PAGE_ROWS = 2_048;
  private static final long PAGE_BYTES = 8 << 20;

  private static final String TYPES =
      """
      SELECT attname, atttypid FROM pg_publication_tables
      JOIN pg_namespace AS namespace ON nspname = schemaname
      JOIN pg_class AS class ON (relnamespace, relname) = (namespace.oid, tablename)
      JOIN pg_attribute ON attrelid = class.oid
      WHERE pubname = ?::name AND attname = ANY (?::name[])
        AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'aggregate_type')
      """;

  /**
   * Records in the database whether {@code outboxctl spill} may be used on the slot, and returns
   * access to the slot's spilled changes.
   *
   * <p>An <i>installation</i> is a schema in which the outbox migrations ran. A slot that serves
   * several installations must not be spilled, and this method records that in each of them.
   *
   * @param session the ID of a {@code Session}, which is one connection to the slot. Only one
   *     session at a time may read the spilled changes, and this call makes the given session that
   *     reader. Null keeps the current reader
   */
  static SpillStore declare(
      CdcConnection database,
      CdcConfig config,
      Findings findings,
      @Nullable String session,
      Position stored)
      throws SQLException {
    String obstacle =
        findings.activeInstallations().size() > 1
            ? "the outboxes of several schemas with their own migrations share it"
            : obstacleOf(config, database);
    State chosen = null;
    for (String installation : findings.activeInstallations()) {
      State state =
          database.one(
              "SELECT * FROM %s.outbox_cdc_spill_reader(?::text, nullif(?, '')::uuid, nullif(?::text, ''), ?)"
                  .formatted(installation),
              row ->
                  new State(
                      installation,
                      row.getBoolean(1),
                      row.getLong(2),
                      Position.endOf(row.getLong(4), row.getLong(5), row.getLong(3))),
              config.slot(),
              session == null ? "" : session,
              obstacle,
              stored.commitMicros());
      chosen = chosen == null || state.isOffsetStale() ? state : chosen;
    }
    return new PostgresSpillStore(
        database, config.slot(), String.valueOf(session), requireNonNull(chosen));
  }

  /**
   * Returns why the slot cannot be spilled, or an empty string. Spilled changes are always decoded
   * by the connector's own decoder, even if Debezium reads the slot. Some connector settings would
   * make that decoder produce other records than Debezium does. The slot of a connector with such a
   * setting cannot be spilled.
   */
  private static String obstacleOf(CdcConfig config, CdcConnection database) throws SQLException {
    for (String key : List.of("converters", "post.processors")) {
      if (!config.given().getOrDefault(key, "").isBlank()) {
        return "its connector has Debezium's %s, which spilled events would bypass".formatted(key);
      }
    }
    Set<String> own = DirectSettings.routedColumns(config).keySet();
    own.removeAll(Column.OF_AN_OUTBOX.keySet());
    List<Map.Entry<String, Integer>> types =
        own.isEmpty()
            ? List.of()
            : database.query(
                TYPES,
                row -> Map.entry(row.getString(1), (int) row.getLong(2)),
                config.publication(),
                own.toArray(String[]::new));
    return types.stream()
        .filter(column -> ColumnType.withOid(column.getValue()) == ColumnType.OTHER)
        .findFirst()
        .map(
            column ->
                "its connector sends column \"%s\", whose type only Debezium converts"
                    .formatted(column.getKey()))
        .orElse("");
  }

  @Override
  public OptionalLong sequenceOf(Position position) throws SQLException {
    return database.one(
        "SELECT " + state.installation() + ".outbox_cdc_spilled_place(?::text, ?, ?)",
        row -> row.getObject(1) == null ? OptionalLong.empty() : OptionalLong.of(row.getLong(1)),
        slot,
        position.transactionId() & 0xFFFF_FFFFL,
        position.commitMicros());
  }

  @Override
  public List<Row> page(long afterSequence) throws SQLException {
    return database.query(
        "SELECT * FROM "
            + state.installation()
            + ".outbox_cdc_spilled_page(?::text, ?::uuid, ?, ?, ?)",
        row ->
            new Row(
                row.getLong(1),
                row.getLong(2),
                new Position.Transaction(row.getLong(3), row.getLong(4), 0),
                row.getBytes(5),
                row.getBytes(6)),
        slot,
        session,
        afterSequence,
        PAGE_ROWS,
        PAGE_BYTES);
  }

  /**
   * Deletes a range of spilled changes. The first deletion after connecting to the slot gets a long
   * timeout, because its range has no lower bound and so can cover any number of rows.
   */
  @Override
  public Deleted delete(long afterSequence, long untilSequence) throws SQLException {
    CdcConnection.Work<Deleted> deletion =
        () ->
            database.one(
                "SELECT * FROM "
                    + state.installation()
                    + ".outbox_cdc_spilled_delete(?::text, ?, ?)",
                row -> new Deleted(row.getLong(1), row.getLong(2)),
                slot,
                afterSequence,
                untilSequence);
    boolean isFirst = afterSequence == Long.MIN_VALUE;
    return isFirst ? database.whileDecoding(deletion) : deletion.run();
  }
}
