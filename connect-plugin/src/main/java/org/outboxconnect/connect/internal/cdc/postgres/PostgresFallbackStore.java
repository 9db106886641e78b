package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.FallbackStore;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.postgresql.internal.replication.PgOutput;

/**
 * Reads fallback rows as change events. A <i>fallback row</i> is an event that stays in the outbox
 * table because the slot cannot deliver it. This class finds those rows through their flags. A
 * <i>flag</i> is a row of {@code outbox_fallback} that marks an outbox row as a fallback row.
 *
 * <p>An <i>installation</i> is a schema in which the outbox migrations ran. A database can have
 * several installations, and each has its own table {@code outbox_fallback}.
 */
final class PostgresFallbackStore implements FallbackStore {

  private static final int FLAGS_PER_QUERY = 512;

  /**
   * Reads the current {@link Moment}, and tests whether there may be flags. A moment consists of
   * the WAL's insert position (an LSN), the server's time and a hash of the publication's tables.
   * The result has no row if the slot is inactive. {@link #observe} replaces {@code %s} with the
   * test for flags.
   *
   * <p>The test must see every flag that was committed before the returned LSN. The subquery in
   * {@code FROM} therefore reads the LSN first, and the test runs afterwards.
   *
   * <p>The test must not use the statement's snapshot. PostgreSQL takes that snapshot before the
   * LSN is read, so the snapshot lacks a flag that is committed in between. For that reason, the
   * test either reads the size of {@code outbox_fallback} on disk, or calls a volatile function,
   * which takes a new snapshot.
   */
  private static final String OBSERVE =
      """
      SELECT lsn - '0/0', (extract(epoch FROM now()) * 1000000)::bigint,
        hashtextextended(ARRAY(
          SELECT (p.oid, p.xmin, entry.oid, prrelid::regclass)
          FROM pg_publication AS p LEFT JOIN pg_publication_rel AS entry ON prpubid = p.oid WHERE pubname = ?::name)::text, 0),
        %s
      FROM (SELECT pg_current_wal_insert_lsn() AS lsn FROM pg_get_replication_slots() WHERE slot_name = ?::name AND active) AS slot
      """;

  private final CdcConnection database;
  private final CdcConfig config;
  private final PostgresRows rows;

  /**
   * Whether {@link #observe} has ever found that the table {@code outbox_fallback} of any
   * installation has a size above zero on disk. While this is false, {@link #observe} reads only
   * the size of each such table. A table of size zero has no flag, and its size is cheaper to read
   * than its rows.
   */
  private volatile boolean hasSeenFlagPages;

  private volatile boolean hasSeenActiveSlot;

  PostgresFallbackStore(CdcConnection database, PostgresRows rows, CdcConfig config) {
    this.database = database;
    this.config = config;
    this.rows = rows;
  }

  /**
   * Checks whether there may be fallback rows. It uses a single statement, because every event from
   * the slot waits for this check before it is sent.
   */
  @Override
  public Observation observe() throws SQLException {
    StringJoiner hasFlags = new StringJoiner(" OR ").setEmptyValue("false");
    List<String> parameters = new ArrayList<>(List.of(config.publication()));
    for (String installation : database.installations()) {
      if (hasSeenFlagPages) {
        hasFlags.add(
            "(SELECT (%s.outbox_cdc_fallback(?::text, ?::text, 1)).row_id) IS NOT NULL"
                .formatted(installation));
        parameters.addAll(List.of(config.slot(), config.publication()));
      } else {
        hasFlags.add("pg_relation_size(?::regclass) IS DISTINCT FROM 0");
        parameters.add(installation + ".outbox_fallback");
      }
    }
    parameters.add(config.slot());
    Observation found =
        database
            .query(
                OBSERVE.formatted(hasFlags),
                PostgresFallbackStore::observation,
                parameters.toArray())
            .stream()
            .findFirst()
            .orElseThrow(() -> new InactiveSlotException(config.slot()));
    hasSeenActiveSlot = true;
    if (found.hasFallbackRows()) {
      hasSeenFlagPages = true;
    }
    return found;
  }

  /** Whether {@link #observe} has ever succeeded. */
  boolean hasSeenActiveSlot() {
    return hasSeenActiveSlot;
  }

  private static Observation observation(ResultSet row) throws SQLException {
    return new Observation(
        new Moment(row.getLong(1), row.getLong(2), row.getLong(3)), row.getBoolean(4));
  }

  @Override
  public Flags flags(int inFlight) throws SQLException {
    int limit = FLAGS_PER_QUERY + inFlight;
    long completeUntil = Long.MAX_VALUE;
    List<Flag> flags = new ArrayList<>();
    for (String installation : database.installations()) {
      List<Flag> ofInstallation =
          database.query(
              "SELECT schema_name, table_name, flag_lsn - '0/0', row_position, row_id FROM %s.outbox_cdc_fallback(?::text, ?::text, ?)"
                  .formatted(installation),
              row ->
                  new Flag(
                      new OutboxName(installation, row.getString(1), row.getString(2)),
                      row.getLong(3),
                      row.getLong(4),
                      row.getString(5)),
              config.slot(),
              config.publication(),
              limit);
      if (ofInstallation.size() == limit) {
        completeUntil = Math.min(completeUntil, ofInstallation.get(limit - 1).lsn());
      }
      flags.addAll(ofInstallation);
    }
    flags.sort(Comparator.comparingLong(Flag::lsn).thenComparingLong(Flag::position));
    return new Flags(flags, completeUntil);
  }

  @Override
  public List<Flag> page(OutboxName table, List<Flag> flags) throws SQLException {
    return flags.subList(0, rows.fitting(table, flags.stream().map(Flag::id).toList()));
  }

  @Override
  public Map<Flag, SourceRecord> read(OutboxName table, List<Flag> flags, Position previous)
      throws SQLException {
    Map<String, List<Flag>> flagsById = flags.stream().collect(Collectors.groupingBy(Flag::id));
    Map<Flag, SourceRecord> records = new HashMap<>();
    for (SourceRecord change : rows.read(table, flags.stream().map(Flag::id).toList(), previous)) {
      Struct row = ((Struct) change.value()).getStruct("after");
      for (Flag flag : flagsById.getOrDefault(String.valueOf(row.get("id")), List.of())) {
        if (flag.position() == row.getInt64("position")) {
          records.put(flag, change);
        }
      }
    }
    return records;
  }

  @Override
  public void delete(List<Flag> flags) throws SQLException {
    for (Map.Entry<OutboxName, List<Flag>> ofTable :
        flags.stream().collect(Collectors.groupingBy(Flag::table)).entrySet()) {
      List<Flag> own = ofTable.getValue();
      database.run(
          "SELECT %s.outbox_cdc_delivered(outbox, ?::pg_lsn[], ?::bigint[], ?::uuid[]) FROM to_regclass(?) AS outbox WHERE outbox IS NOT NULL"
              .formatted(ofTable.getKey().installation()),
          own.stream().map(flag -> PgOutput.lsnText(flag.lsn())).toArray(String[]::new),
          own.stream().mapToLong(Flag::position).toArray(),
          own.stream().map(Flag::id).toArray(String[]::new),
          ofTable.getKey().quotedName());
    }
  }
}
