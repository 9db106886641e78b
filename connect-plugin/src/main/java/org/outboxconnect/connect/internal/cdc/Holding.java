package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.SendGate;
import org.outboxconnect.smt.internal.wal.LogicalMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The policy {@code park}. It stores the events of a session that cannot be sent, with the later
 * events of their aggregates, and returns all others. For the task's thread.
 *
 * <p>No record leaves before the events that precede it are stored, also on the standbys, so no
 * offset can pass an event that is only in the WAL.
 *
 * <p>After a restart, the slot can repeat an event that was in flight when a later one of its
 * aggregate was stored. It is then stored behind that one, which moves to the end when the slot
 * repeats it too. Nothing is released before the session has read all that earlier ones had.
 */
final class Holding {

  private static final Logger LOG = LoggerFactory.getLogger(Holding.class);
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SLOW_STANDBY_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long WAIT_MILLIS = 100;

  /**
   * What outlives a session.
   *
   * @param notes adds to a record what the task tells the SMTs and the rules
   */
  record Parts(Triage triage, SendGate gate, Progress progress, Consumer<SourceRecord> notes) {}

  private final CdcConnection database;
  private final String slot;
  private final String session;
  private final Parts parts;
  private final Triage triage;
  private final HeldColumns columns;
  private final Map<String, Release> byHome = new LinkedHashMap<>();
  private final long walEndAtStart;
  private Map<String, String> homeOfOutbox = Map.of();

  /** Read from the stream, and neither stored nor returned. */
  private List<SourceRecord> unread = List.of();

  /** These follow stored events, which have to reach the standbys up to {@link #storedLsn}. */
  private List<SourceRecord> following = List.of();

  private final List<Flag> storedFlags = new ArrayList<>();
  private @Nullable String storedLsn;
  private long standbyWarningNanos;
  private boolean hasCaughtUp;
  private boolean isPageDue;
  private boolean hasFallbackInFlight;
  private long topicReturns;
  private long nextCheckNanos = System.nanoTime();
  private long nextStreamNanos = System.nanoTime();

  /** Call it when the slot is idle, so that no other session can read newer changes. */
  Holding(CdcConnection database, CdcConfig config, String session, Parts parts)
      throws SQLException {
    this.database = database;
    this.slot = config.slot();
    this.session = session;
    this.parts = parts;
    this.triage = parts.triage;
    this.columns = new HeldColumns(database, config);
    this.walEndAtStart =
        database.one("SELECT pg_current_wal_insert_lsn() - '0/0'", row -> row.getLong(1));
  }

  /** Either released events or the stream's. It returns none after a short wait. */
  List<SourceRecord> next(Merge merge, Findings findings)
      throws SQLException, InterruptedException {
    for (Release release : byHome.values()) {
      if (release.isInFlight()) {
        if (!parts.gate.awaitIdle(WAIT_MILLIS)) {
          return List.of();
        }
        release.deleteAll();
      }
    }
    noticeChanges(findings);
    if (storedLsn == null && unread.isEmpty()) {
      Release due = byHome.values().stream().filter(Release::isInPass).findFirst().orElse(null);
      if (due != null && hasCaughtUp && (isPageDue || System.nanoTime() - nextStreamNanos < 0)) {
        isPageDue = false;
        return due.nextPage(merge.previous());
      }
      long start = System.nanoTime();
      unread = merge.next(findings.outboxes);
      unread.forEach(parts.notes);
      sortOut();
      // A pass gets a page after each poll, and more after one that has waited for an idle stream.
      isPageDue = true;
      nextStreamNanos = System.nanoTime() + Math.min(CHECK_NANOS, 2 * (System.nanoTime() - start));
    } else if (storedLsn == null && parts.gate.awaitIdle(WAIT_MILLIS)) {
      sortOut();
    }
    return hasReachedStandbys() ? takeFollowing() : List.of();
  }

  private void noticeChanges(Findings findings) throws SQLException {
    homeOfOutbox = findings.homeOfOutbox;
    boolean hasChanged = false;
    for (String home : findings.activeHomes) {
      if (!byHome.containsKey(home)) {
        byHome.put(home, new Release(new HeldTable(database, home, slot, session), columns, parts));
        nextCheckNanos = System.nanoTime();
      }
    }
    if (System.nanoTime() - nextCheckNanos >= 0) {
      nextCheckNanos = System.nanoTime() + CHECK_NANOS;
      Set<String> parkedTopics = new HashSet<>();
      for (Release release : byHome.values()) {
        if (!release.table.isEmpty() && release.table.hasChanged()) {
          hasChanged = true;
          triage.topics().notCreated(release.table.missingTopics());
          triage.topics().expire();
        }
        parkedTopics.addAll(release.table.parkedTopics());
      }
      triage.parkTopics(parkedTopics);
    }
    long returns = triage.topics().returns();
    if (hasChanged || returns != topicReturns) {
      topicReturns = returns;
      byHome.values().forEach(Release::startPass);
    }
  }

  /** Stores what has to wait of {@link #unread}, and moves the rest to {@link #following}. */
  private void sortOut() throws SQLException {
    List<Triage.@Nullable Event> events = new ArrayList<>(unread.size());
    unread.forEach(record -> events.add(triage.eventOf(record)));
    Map<Long, HeldTable> held = heldAmong(events);
    Map<HeldTable, List<HeldTable.NewRow>> rows = new LinkedHashMap<>();
    boolean isIdle = parts.gate.settled() == parts.gate.added();
    hasFallbackInFlight &= !isIdle;
    List<SourceRecord> sendable = new ArrayList<>(unread.size());
    int next = 0;
    for (; next < unread.size(); next++) {
      Triage.Event event = events.get(next);
      HeldTable behind = event == null || held.isEmpty() ? null : held.get(event.aggregateHash());
      Triage.Stay stay =
          event == null ? null : behind == null ? triage.check(event) : Triage.Stay.QUEUED;
      if (event == null || stay == null) {
        sendable.add(unread.get(next));
        hasFallbackInFlight |= unread.get(next) instanceof Flag.FlaggedRecord;
        continue;
      }
      // The slot does not repeat a fallback row, so its place in the table cannot be corrected.
      boolean isFallback = event.record() instanceof Flag.FlaggedRecord;
      if (hasFallbackInFlight || (isFallback && !(isIdle && sendable.isEmpty()))) {
        break;
      } else if (event.record() instanceof Flag.FlaggedRecord flagged) {
        storedFlags.add(flagged.flag);
      }
      HeldTable.NewRow row = rowOf(event, stay);
      HeldTable table = behind == null ? tableFor(row) : behind;
      held.put(row.hash(), table);
      rows.computeIfAbsent(table, any -> new ArrayList<>()).add(row);
      parts.progress.reportStay(row.id(), row.topic(), stay);
    }
    store(rows);
    unread = next == unread.size() ? List.of() : List.copyOf(unread.subList(next, unread.size()));
    following = sendable;
  }

  private Map<Long, HeldTable> heldAmong(List<Triage.@Nullable Event> events) throws SQLException {
    Map<Long, HeldTable> held = new HashMap<>();
    for (Release release : byHome.values()) {
      if (!release.table.isEmpty()) {
        long[] hashes =
            events.stream().mapToLong(event -> event == null ? 0 : event.aggregateHash()).toArray();
        release.table.heldAmong(hashes).forEach(hash -> held.put(hash, release.table));
      }
    }
    return held;
  }

  private HeldTable.NewRow rowOf(Triage.Event event, Triage.Stay stay) {
    boolean isFallback = event.record() instanceof Flag.FlaggedRecord;
    Struct change = (Struct) event.change().value();
    return new HeldTable.NewRow(
        event.id(),
        event.row() == null ? null : ChangeFilter.tableOf(change),
        isFallback ? 0 : event.position().lsn(),
        isFallback || event.position().transactionId() == 0 ? 0 : event.position().commitMicros(),
        event.aggregateHash(),
        event.row() == null ? "" : triage.topicOf(event),
        stay,
        event.row() == null
            ? HeldColumns.of(LogicalMessage.forOutbox(event.change()).orElseThrow())
            : columns.of(change.getStruct("after")));
  }

  private HeldTable tableFor(HeldTable.NewRow row) {
    return byHome.getOrDefault(
            homeOfOutbox.get(String.valueOf(row.table())), byHome.values().iterator().next())
        .table;
  }

  private void store(Map<HeldTable, List<HeldTable.NewRow>> rows) throws SQLException {
    for (Map.Entry<HeldTable, List<HeldTable.NewRow>> ofTable : rows.entrySet()) {
      var unused = ofTable.getKey().append(ofTable.getValue());
      parts.progress.held.add(ofTable.getValue().size());
      storedLsn = database.flushedLsn();
      standbyWarningNanos = System.nanoTime() + SLOW_STANDBY_NANOS;
    }
  }

  private boolean hasReachedStandbys() throws SQLException, InterruptedException {
    Optional<String> behind =
        storedLsn == null
            ? Optional.empty()
            : database.standbyBehind(byHome.keySet().iterator().next(), slot, storedLsn);
    if (behind.isEmpty()) {
      storedLsn = null;
      return true;
    } else if (System.nanoTime() - standbyWarningNanos >= 0) {
      standbyWarningNanos = System.nanoTime() + 6 * SLOW_STANDBY_NANOS;
      LOG.warn(
          "All events of slot [{}] wait until the standby of slot [{}] has received the held ones, which a failover would otherwise lose. [Hint: check that standby]",
          slot,
          behind.get());
    }
    TimeUnit.MILLISECONDS.sleep(5);
    return false;
  }

  private List<SourceRecord> takeFollowing() {
    List<SourceRecord> records = following;
    following = List.of();
    parts.progress.acknowledged.addAll(storedFlags); // not earlier: they outlive a failover
    storedFlags.clear();
    hasCaughtUp =
        hasCaughtUp
            || records.stream()
                .anyMatch(
                    record ->
                        ChangeFilter.isHeartbeat(record)
                            && ((Position) record.sourceOffset()).lsn() >= walEndAtStart);
    return records;
  }

  /**
   * Parks a record that Kafka has refused. The session ends, and the slot repeats a streamed one.
   */
  void parkRefused(SourceRecord record, String cause) throws SQLException {
    Triage.Event event = triage.eventOf(record);
    if (event == null) {
      return;
    }
    Triage.Stay stay =
        new Triage.Stay(
            "parked",
            cause,
            "Kafka refused it with %s. [Hint: see outboxctl parked list]".formatted(cause));
    parts.progress.reportStay(event.id(), triage.topicOf(event), stay);
    for (Release release : byHome.values()) {
      if (release.parkRefused(record, cause)) {
        return;
      }
    }
    HeldTable.NewRow row = rowOf(event, Triage.Stay.QUEUED);
    HeldTable table = tableFor(row);
    table.record(
        List.of(new HeldTable.Outcome(table.append(List.of(row)), "refused", row.topic(), cause)));
  }

  /** Call it when the session ends, so that the next one repeats little. */
  void deleteAcknowledged() throws SQLException {
    for (Release release : byHome.values()) {
      if (release.isInFlight()) {
        release.deleteAcknowledged();
      }
    }
  }
}
