package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Merges flagged rows into the stream. A row is due before every change that was written after it.
 * A later event of its aggregate is written only after the row's commit, so a query that starts
 * after that change was written sees the flag. One query therefore covers a whole backlog.
 */
final class FallbackRows {

  private static final int FLAGS_PER_QUERY = 512;

  /** Payloads can have 900 kB each. */
  private static final int ROWS_PER_POLL = 32;

  private static final int MAX_IN_FLIGHT = 1_024;
  private static final int MAX_REMEMBERED = 10_000;

  private final CdcConnection database;
  private final Slot slot;
  private final CdcConfig config;
  private final RowReader reader;
  private final Deque<Flag> waiting = new ArrayDeque<>();
  private final Set<Flag> inFlight = new HashSet<>();
  private final Map<String, Flag> sent = new HashMap<>();
  private long sentCommittedBefore;
  private Slot.Moment queriedAt = new Slot.Moment(0, 0, 0);
  private long queriedForTransaction;
  private List<String> queriedHomes = List.of();

  /** Every flag that matters to a change before this LSN is known. */
  private long knownUntil;

  FallbackRows(CdcConnection database, Slot slot, CdcConfig config) {
    this.database = database;
    this.slot = slot;
    this.config = config;
    this.reader = new RowReader(database, config);
  }

  /** Whether rows must be sent before this change. */
  boolean areDueBefore(Position change) throws SQLException {
    long lsn = change.lsn();
    // Its own transaction may have flags too. Overlooking one of those only causes a duplicate.
    boolean committedSinceQuery =
        change.commitMicros() >= queriedAt.micros()
            && change.transactionId() != queriedForTransaction;
    if (!isFirstDue(lsn)
        && (lsn >= knownUntil || committedSinceQuery || !queriedHomes.equals(database.homes()))) {
      query();
      queriedForTransaction = change.transactionId();
    }
    return isFirstDue(lsn);
  }

  private boolean isFirstDue(long lsn) {
    return !waiting.isEmpty() && waiting.getFirst().lsn() <= lsn;
  }

  /** After {@link #areDueBefore} has returned false, this is later than that change. */
  Slot.Moment queriedAt() {
    return queriedAt;
  }

  private void query() throws SQLException {
    queriedHomes = database.homes();
    Slot.Observation observed = slot.observe();
    queriedAt = observed.moment();
    knownUntil = queriedAt.lsn();
    waiting.clear();
    if (observed.hasFallbackRows()) {
      queryFlags();
    }
  }

  private void queryFlags() throws SQLException {
    int limit = FLAGS_PER_QUERY + inFlight.size();
    List<Flag> flags = new ArrayList<>();
    for (String home : database.homes()) {
      List<Flag> ofHome =
          database.query(
              "SELECT schema_name, table_name, flag_lsn - '0/0', row_position, row_id FROM %s.outbox_cdc_fallback(?::text, ?::text, ?)"
                  .formatted(home),
              row ->
                  new Flag(
                      new Flag.Table(home, row.getString(1), row.getString(2)),
                      row.getLong(3),
                      row.getLong(4),
                      row.getString(5)),
              config.slot(),
              config.publication(),
              limit);
      if (ofHome.size() == limit) {
        knownUntil = Math.min(knownUntil, ofHome.get(limit - 1).lsn());
      }
      flags.addAll(ofHome);
    }
    flags.stream()
        .filter(flag -> flag.lsn() <= knownUntil && !inFlight.contains(flag))
        .sorted(Comparator.comparingLong(Flag::lsn).thenComparingLong(Flag::position))
        .forEach(waiting::add);
  }

  /** Returns some of the due rows, or none while too many are in flight. */
  List<SourceRecord> take(long beforeLsn, Position position)
      throws SQLException, InterruptedException {
    if (inFlight.size() >= MAX_IN_FLIGHT) {
      TimeUnit.MILLISECONDS.sleep(5);
      return List.of();
    }
    Flag.Table table = waiting.getFirst().table();
    List<Flag> due = new ArrayList<>();
    while (due.size() < ROWS_PER_POLL
        && isFirstDue(beforeLsn)
        && waiting.getFirst().table().equals(table)) {
      due.add(waiting.removeFirst());
    }
    Map<Flag, SourceRecord> rows = reader.read(table, due, position);
    inFlight.addAll(rows.keySet());
    if (sent.size() > MAX_REMEMBERED) {
      sent.clear(); // costs at most a duplicate
    }
    rows.keySet().forEach(flag -> sent.put(flag.id(), flag));
    sentCommittedBefore = queriedAt.lsn();
    // The others were resent, polled or deleted in the meantime.
    delete(due.stream().filter(flag -> !rows.containsKey(flag)).toList());
    return due.stream().filter(rows::containsKey).map(rows::get).toList();
  }

  /**
   * The slot contains a fallback row too if its transaction committed after the slot was created.
   *
   * @return null if the row was already sent from the table; otherwise the event, with its flag
   */
  @Nullable SourceRecord deduplicate(SourceRecord event, Position position) {
    if (position.commitLsn() > sentCommittedBefore) {
      sent.clear();
    }
    if ((waiting.isEmpty() && sent.isEmpty())
        || !(event.value() instanceof Struct change)
        || !(change.get("after") instanceof Struct row)
        || row.schema().field("id") == null) {
      return event;
    }
    String table = ChangeFilter.tableOf(change);
    Flag copy = sent.remove(String.valueOf(row.get("id")));
    if (copy != null && copy.table().plainName().equals(table) && position.lsn() < copy.lsn()) {
      return null;
    }
    for (Iterator<Flag> flags = waiting.iterator(); flags.hasNext(); ) {
      Flag flag = flags.next();
      if (flag.id().equals(row.get("id")) && flag.table().plainName().equals(table)) {
        flags.remove();
        inFlight.add(flag);
        return new Flag.FlaggedRecord(event, flag);
      }
    }
    return event;
  }

  /** Deletes the rows that Kafka has acknowledged, and returns their number. */
  int deleteAcknowledged(Queue<Flag> acknowledged) throws SQLException {
    List<Flag> flags = new ArrayList<>();
    for (Flag flag = acknowledged.poll(); flag != null; flag = acknowledged.poll()) {
      flags.add(flag);
    }
    delete(flags);
    flags.forEach(inFlight::remove);
    return flags.size();
  }

  private void delete(List<Flag> flags) throws SQLException {
    for (Map.Entry<Flag.Table, List<Flag>> ofTable :
        flags.stream().collect(Collectors.groupingBy(Flag::table)).entrySet()) {
      List<Flag> rows = ofTable.getValue();
      database.run(
          "SELECT %s.outbox_cdc_delivered(outbox, ?::pg_lsn[], ?::bigint[], ?::uuid[]) FROM to_regclass(?) AS outbox WHERE outbox IS NOT NULL"
              .formatted(ofTable.getKey().home()),
          rows.stream().map(flag -> CdcConnection.lsnText(flag.lsn())).toArray(String[]::new),
          rows.stream().mapToLong(Flag::position).toArray(),
          rows.stream().map(Flag::id).toArray(String[]::new),
          ofTable.getKey().quotedName());
    }
  }
}
