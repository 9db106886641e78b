package org.outboxconnect.connect.internal.cdc.read;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.FallbackStore;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Merges fallback rows into the stream of changes. A <i>fallback row</i> is an event that was left
 * in the outbox table because no slot could deliver it. Each fallback row has a <i>flag</i>, which
 * is its entry in {@code outbox_fallback}.
 *
 * <p>A fallback row is <i>due</i> before a change if the row was written before that change. The
 * row has to be sent first, so that the events of its aggregate stay in order.
 *
 * <p>This class finds the due rows by querying the flags, but it does not need a query for each
 * change. Suppose that event A is committed as a fallback row. Afterwards, event B of the same
 * aggregate is written, and comes through the slot. A query that starts after B was written also
 * starts after A's commit, and therefore sees A's flag. So one query is enough for all changes that
 * are in the slot when the query starts.
 */
public final class FallbackRows {

  private static final int MAX_ROWS_PER_POLL = 512;

  private static final int MAX_IN_FLIGHT = 1_024;
  private static final int MAX_REMEMBERED = 10_000;

  private final FallbackStore store;
  private final Catalog catalog;
  private final Ticker ticker;
  private final Deque<Flag> waiting = new ArrayDeque<>();
  private final Set<Flag> inFlight = new HashSet<>();
  private final Map<String, Flag> sent = new HashMap<>();
  private long sentCommittedBefore;
  private Moment queriedAt = Moment.NEVER;
  private long queriedForTransaction;
  private List<String> queriedInstallations = List.of();

  /**
   * The LSN up to which the result of the last query is complete. For a change below this LSN, that
   * query has found the flags of all rows that are due before the change.
   */
  private long knownUntil;

  public FallbackRows(CdcStore store, Ticker ticker) {
    this.store = store.fallbackRows();
    this.catalog = store.catalog();
    this.ticker = ticker;
  }

  /** Whether any fallback row must be sent before this change. */
  boolean areDueBefore(Position change) throws SQLException {
    long lsn = change.lsn();
    // The change's own transaction may have written flags too. If that transaction has committed
    // since the last query, the query could not see those flags, so query again. If such a flag is
    // overlooked, the only harm is a duplicate: the flagged event is sent from the slot, and later
    // again from the table.
    boolean committedSinceQuery =
        change.commitMicros() >= queriedAt.micros()
            && change.transactionId() != queriedForTransaction;
    boolean mayMissFlags =
        lsn >= knownUntil
            || committedSinceQuery
            || !queriedInstallations.equals(catalog.installations());
    if (mayMissFlags && !isFirstDue(lsn)) {
      query();
      queriedForTransaction = change.transactionId();
    }
    return isFirstDue(lsn);
  }

  private boolean isFirstDue(long lsn) {
    return !waiting.isEmpty() && waiting.getFirst().lsn() <= lsn;
  }

  /**
   * The moment of the last query for flags. If {@link #areDueBefore} has returned false for a
   * change, that change was written before this moment.
   */
  Moment queriedAt() {
    return queriedAt;
  }

  private void query() throws SQLException {
    queriedInstallations = catalog.installations();
    FallbackStore.Observation observed = store.observe();
    queriedAt = observed.moment();
    knownUntil = queriedAt.lsn();
    waiting.clear();
    if (observed.hasFallbackRows()) {
      FallbackStore.Flags found = store.flags(inFlight.size());
      knownUntil = Math.min(knownUntil, found.completeUntil());
      found.flags().stream()
          .filter(flag -> flag.lsn() <= knownUntil && !inFlight.contains(flag))
          .forEach(waiting::add);
    }
  }

  /**
   * Returns some of the due rows, or none while too many rows are in flight. A row is in flight
   * from the time this method returns it until {@link #deleteDelivered} deletes it.
   */
  List<SourceRecord> take(long beforeLsn, Position position)
      throws SQLException, InterruptedException {
    if (inFlight.size() >= MAX_IN_FLIGHT) {
      ticker.sleep(5);
      return List.of();
    }
    OutboxName table = waiting.getFirst().table();
    List<Flag> due =
        store.page(
            table,
            waiting.stream()
                .takeWhile(flag -> flag.lsn() <= beforeLsn && flag.table().equals(table))
                .limit(MAX_ROWS_PER_POLL)
                .toList());
    due.forEach(taken -> waiting.removeFirst());
    Map<Flag, SourceRecord> rows = store.read(table, due, position);
    inFlight.addAll(rows.keySet());
    if (sent.size() > MAX_REMEMBERED) {
      // The map "sent" only lets deduplicate recognize the rows that were sent from the table, so
      // clearing it is safe. At worst, a row is sent again when its insert arrives through the
      // slot.
      sent.clear();
    }
    rows.keySet().forEach(flag -> sent.put(flag.id(), flag));
    sentCommittedBefore = queriedAt.lsn();
    // Delete the flags for which no unpublished row was found. Since such a row was flagged, it has
    // been sent through the slot by outbox_resend, published by a polling relay, or deleted.
    store.delete(due.stream().filter(flag -> !rows.containsKey(flag)).toList());
    return due.stream()
        .filter(rows::containsKey)
        .<SourceRecord>map(flag -> new Flag.FlaggedRecord(requireNonNull(rows.get(flag)), flag))
        .toList();
  }

  /**
   * Prevents sending a fallback row both from its table and from the slot. The insert of a fallback
   * row also arrives through the slot if the row's transaction committed after the slot was
   * created.
   *
   * @return null if the event was already sent from the table, and otherwise the event. If the
   *     event is a fallback row that has not been sent yet, the returned record carries the row's
   *     flag, so that the flag is deleted after the delivery.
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
    String table = ChangeInspector.tableOf(change);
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

  /**
   * Deletes the fallback rows that Kafka has acknowledged or that have been stored in the table
   * {@code outbox_held} for later delivery, and returns their number.
   */
  public int deleteDelivered(SentFlags sentFlags) throws SQLException {
    List<Flag> flags = sentFlags.takeDeletable();
    if (!flags.isEmpty()) {
      store.delete(flags);
      flags.forEach(inFlight::remove);
    }
    return flags.size();
  }
}
