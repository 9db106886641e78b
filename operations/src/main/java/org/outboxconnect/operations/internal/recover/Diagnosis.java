package org.outboxconnect.operations.internal.recover;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.StandbySlots;

/**
 * Determines what is wrong with the slots, publications, offsets and rows of one outbox. The
 * command {@code outboxctl recover}, called the <i>recovery</i> below, plans its repairs from this
 * diagnosis.
 */
final class Diagnosis {

  private static final String SHARDS =
      """
      SELECT slot_name, outbox_shard_obstacle(outbox_table, slot_name, publication_name, row_filter), outbox_slot_skip(slot_name),
        CASE WHEN relay = 'cdc' AND outbox_is_published(outbox_table, publication_name)
          AND NOT outbox_is_published('outbox_heartbeat'::regclass, publication_name)
          THEN format('publication "%s" lacks the heartbeat table', publication_name) END
      FROM outbox_shards WHERE outbox_table = ?::regclass ORDER BY shard
      """;

  private static final String OFFSET =
      """
      SELECT stored, stored > pg_current_wal_insert_lsn(),
        stored < (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = ?)
      FROM (SELECT '0/0'::pg_lsn + ?::numeric) AS position (stored)
      """;

  /**
   * Tells whether the publication was changed or recreated since its state was recorded in the
   * registry. The connector {@code OutboxCdcSource} makes the same comparison when it starts, and
   * records a possible gap if the publication has changed.
   */
  private static final String PUBLICATION_CHANGED =
      """
      SELECT publication_entry <> coalesce(outbox_publication_entry(outbox_table, publication_name::name, shards), '')
      FROM outbox_registry WHERE outbox_table = ?::regclass AND retired_after IS NULL
      """;

  private static final String SERVER_CHANGED =
      """
      SELECT slot_name FROM outbox_slots WHERE relay_cluster <> outbox_cluster() AND slot_name IN (
        SELECT shard.slot_name FROM outbox_shards AS shard JOIN outbox_registry USING (outbox_table)
        WHERE outbox_table = ?::regclass AND possible_gap IS NULL)
      """;

  private record Offset(String lsn, boolean isBeyondWal, boolean isBehindSlot) {}

  final Outbox outbox;
  final Readers readers;

  /** Faults of slots and publications. */
  final List<String> faults = new ArrayList<>();

  /**
   * Maps the name of each connector whose stored offsets are wrong to the reason why they are
   * wrong.
   */
  final Map<String, String> wrongOffsets = new LinkedHashMap<>();

  /**
   * Maps a slot's name to the reason why the slot may have lost events. The database does not
   * record these possible gaps by itself, so the recovery records them (see {@link Procedure}).
   */
  final Map<String, String> gaps = new LinkedHashMap<>();

  /**
   * Whether the publication has been changed or recreated since {@code OutboxCdcSource} last
   * checked it.
   */
  final boolean hasChangedPublication;

  /**
   * The number of unpublished rows that will not reach Kafka unless the recovery resends them. The
   * number includes the missed rows, whose inserts the slot may never have seen. If the relay may
   * be Debezium's {@code PostgresConnector}, the number also includes the fallback rows, because
   * that connector does not publish them. A <i>fallback row</i> is an event that stays in the
   * outbox table because the slot cannot deliver it.
   */
  final long strandedRows;

  /**
   * Describes, in one sentence each, the standby servers that hold back the outbox's slots or
   * commits. The recovery only reports those standbys, because only an operator can repair them.
   */
  final List<String> standbys;

  private final Context context;
  private final PostgresDatabase database;

  Diagnosis(Context context, Outbox outbox) throws SQLException {
    this.context = context;
    this.database = context.database();
    this.outbox = outbox;
    this.readers = Readers.of(context, outbox).filter(one -> one.model().readsSlot());
    checkSlots();
    checkPublicationName();
    for (Connector connector : readers.confirmed()) {
      checkOffsets(connector);
    }
    this.hasChangedPublication = database.holds(PUBLICATION_CHANGED, outbox.table());
    checkHistory();
    this.strandedRows = strandedRows();
    this.standbys = standbys();
  }

  List<String> standbys() throws SQLException {
    return new StandbySlots(database, outbox)
        .explain(List.of()).stream()
            .map(found -> found.subject() + ": " + found.message())
            .toList();
  }

  /**
   * Whether Debezium's {@code PostgresConnector} may be reading the slot. Unlike {@code
   * OutboxCdcSource}, that connector does not record itself in the registry, and does not check its
   * stored offsets.
   */
  boolean mayBeDebezium() {
    return readers.confirmed().isEmpty()
        ? outbox.relay().equals("unknown")
        : readers.confirmed().stream().anyMatch(one -> one.model().isDebezium());
  }

  long strandedRows() throws SQLException {
    return database.number("SELECT outbox_missed_rows(?::regclass)", outbox.table())
        + (mayBeDebezium() ? fallbackRows() : 0);
  }

  /**
   * Counts the unpublished rows that may have to be resent after a repair. Normally, the table
   * {@code outbox_marks} shows which rows the slot has seen, and so which rows it has missed. After
   * a repair of the slot or the publication, that table can be wrong. Unlike {@link
   * #strandedRows()}, this method therefore assumes that the slot may have missed any unpublished
   * row.
   *
   * <p>The count omits the rows that the relay reads from a table instead of the slot. These are
   * the events in {@code outbox_held} and the fallback rows. However, fallback rows are counted if
   * the relay may be Debezium's {@code PostgresConnector}, which does not publish them.
   */
  long unpublishedRows() throws SQLException {
    return database.number(
        "SELECT count(*) FROM %s AS event WHERE published_at IS NULL AND (? OR NOT EXISTS (SELECT FROM outbox_fallback AS flag WHERE (flag.outbox_table, flag.position, flag.id) = (?::regclass, event.position, event.id))) AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE held.event_id = event.id)"
            .formatted(outbox.table()),
        mayBeDebezium(),
        outbox.table());
  }

  long fallbackRows() throws SQLException {
    return database.number(
        "SELECT fallback_rows FROM outbox_status WHERE outbox_table = ?", outbox.table());
  }

  private void checkSlots() throws SQLException {
    if (outbox.retired()) {
      faults.add("its slot has been retired");
      return;
    }
    database
        .query(
            SHARDS,
            row -> Stream.of(row.getString(2), row.getString(3), row.getString(4)),
            outbox.table())
        .forEach(shard -> shard.filter(Objects::nonNull).forEach(faults::add));
    List<String> present = outbox.slots(database, "wal_status <> 'lost'");
    for (String slot : outbox.slots()) {
      if (outbox.hadSlot() && !present.contains(slot)) {
        gaps.put(
            slot,
            "slot \"%s\" was missing or invalidated, with any events that it had not delivered"
                .formatted(slot));
      }
    }
  }

  /**
   * Adds a reason to {@link #gaps} if the server was promoted, restored or upgraded, or if the
   * publication was dropped.
   *
   * <p>The recovery assumes that each gap in {@link #gaps} begins at the last heartbeat that Kafka
   * has acknowledged. That assumption is wrong for a publication that was changed but still exists.
   * Such a publication can keep delivering heartbeats while it omits events, so its gap can begin
   * before the last heartbeat. This method therefore adds no reason for a publication that was only
   * changed. {@link #hasChangedPublication} reports the change instead.
   */
  private void checkHistory() throws SQLException {
    for (String slot : database.query(SERVER_CHANGED, row -> row.getString(1), outbox.table())) {
      gaps.putIfAbsent(
          slot, "the server was promoted, restored or upgraded, which can undo commits");
    }
    for (String slot : hasChangedPublication ? outbox.slots() : List.<String>of()) {
      String name = outbox.publicationOf(slot);
      if (!database.holds("SELECT true FROM pg_publication WHERE pubname = ?", name)) {
        gaps.putIfAbsent(
            slot,
            "publication \"%s\" was dropped, so the slot can lack the events that were being written at that moment"
                .formatted(name));
      }
    }
  }

  /**
   * Adds a fault and a possible gap to the diagnosis if no connector can use the publication's
   * name, for example because it has capitals. Debezium sends the name without quotes, so
   * PostgreSQL reads it as the name of a different publication. The slot may therefore have
   * advanced past events without delivering them.
   */
  private void checkPublicationName() {
    String name = outbox.publication();
    if (Outbox.isUsablePublication(name)) {
      return;
    }
    String fault = "no connector can read publication \"%s\" under that name".formatted(name);
    if (faults.isEmpty()) {
      faults.add(fault);
    }
    outbox.slots().forEach(slot -> gaps.putIfAbsent(slot, fault));
  }

  private void checkOffsets(Connector connector) throws SQLException {
    String traces = connector.traces();
    if (!connector.model().isDebezium()) {
      if (traces.contains("Cannot resume exactly once")) {
        wrongOffsets.put(connector.name(), "its offset belongs to another WAL history");
      }
      return;
    }
    long lsn = context.connect().storedLsn(connector);
    if (lsn == 0) {
      return;
    }
    Offset offset =
        database
            .query(
                OFFSET,
                row -> new Offset(row.getString(1), row.getBoolean(2), row.getBoolean(3)),
                connector.model().slot(),
                lsn)
            .get(0);
    if (offset.isBeyondWal) {
      noteOffset(connector, "its offset %s is beyond the end of the WAL".formatted(offset.lsn));
    } else if (offset.isBehindSlot && faults.isEmpty() && traces.contains("no longer available")) {
      // A healthy connector's stored offset can be behind the slot too. While the connector drops
      // records instead of sending them, the slot advances but the stored offset does not. An
      // offset that is behind the slot therefore counts as wrong only if the connector has also
      // failed with the error "no longer available".
      noteOffset(connector, "its slot has moved past its offset " + offset.lsn);
    }
  }

  private void noteOffset(Connector connector, String problem) {
    wrongOffsets.put(connector.name(), problem);
    gaps.putIfAbsent(
        connector.model().slot(),
        "connector \"%s\" may have skipped events: %s".formatted(connector.name(), problem));
  }

  /**
   * Returns a sentence for each fault and each wrong offset, and one for the rows that have to be
   * resent.
   */
  List<String> findings() {
    List<String> findings = new ArrayList<>();
    faults.forEach(fault -> findings.add("%s: %s.".formatted(outbox.table(), fault)));
    wrongOffsets.forEach(
        (name, problem) -> findings.add("Connector %s: %s.".formatted(name, problem)));
    if (strandedRows > 0) {
      findings.add(
          "%s: %d unpublished row(s) may not be in its slot."
              .formatted(outbox.table(), strandedRows));
    }
    return findings;
  }
}
