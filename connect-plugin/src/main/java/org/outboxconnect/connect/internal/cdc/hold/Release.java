package org.outboxconnect.connect.internal.cdc.hold;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.pending.Reader;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Sends those events of a {@link HeldTable} that no longer have to wait. That table, {@code
 * outbox_held}, lists the rows that the CDC relay could not send when it read them.
 *
 * <p>This class works in passes. A <i>pass</i> reads the table once, in order, one page of rows at
 * a time. A pass starts only when something has changed, for example when an operator has retried
 * an event. Between passes, the waiting events are not read again.
 *
 * <p>Only one page at a time is <i>in flight</i>, that is, sent but not yet acknowledged by Kafka.
 * When Kafka has acknowledged a page, the rows of the sent events are deleted, and only then is the
 * next page read. So if a row of an earlier page is still in the table, its event could not be
 * sent, and the later events of the same aggregate have to wait too.
 */
final class Release {

  private static final RowKey START = new RowKey(0, Long.MIN_VALUE, "");
  private static final Comparator<RowKey> ORDER =
      Comparator.comparingLong(RowKey::outbox).thenComparingLong(RowKey::position);

  final HeldTable table;
  private final String installation;
  private final Reader reader;
  private final Parking parking;
  private final Retries retries;

  /** The last event that the current pass has examined, or null between passes. */
  private @Nullable RowKey cursor;

  /**
   * The topics for which this pass has already recorded that a partition is unavailable. The pass
   * records this once per topic, in the row of the first event that waits for such a partition.
   */
  private final Set<String> explainedTopics = new HashSet<>();

  /**
   * The aggregates of the events that were listed behind the cursor, as in an earlier outbox. Their
   * events ahead of it then wait for those, which only another pass can send.
   */
  private final Set<Long> passedAggregates = new HashSet<>();

  private boolean mayDefer = true;
  private boolean needsAnotherPass;
  private List<CdcEvent> inFlight = List.of();

  /** Whether the page in flight is the automatic retry of a parked event. */
  private boolean isRetry;

  Release(String installation, HeldTable table, Reader reader, Parking parking, Ticker ticker) {
    this.installation = installation;
    this.retries = new Retries(table.store, reader, parking, ticker);
    this.table = table;
    this.reader = reader;
    this.parking = parking;
  }

  void startPass() {
    cursor = table.isEmpty() ? null : START;
    explainedTopics.clear();
    passedAggregates.clear();
  }

  /** Lists events of one outbox. */
  void list(List<HeldStore.NewRow> rows) throws SQLException {
    table.add(rows);
    for (HeldStore.NewRow row : rows) {
      if (cursor != null && ORDER.compare(row.key(), cursor) <= 0) {
        passedAggregates.add(row.aggregate());
      }
    }
  }

  boolean isInPass() {
    return cursor != null;
  }

  /**
   * Returns the events of the next page that can be sent, and records in the table why the other
   * events cannot be sent.
   */
  List<SourceRecord> nextPage() throws SQLException {
    if (START.equals(cursor)) {
      retries.reload();
    }
    List<HeldStore.Entry> entries = table.store.page(requireNonNull(cursor));
    if (entries.isEmpty()) {
      endPass();
      return List.of();
    }
    needsAnotherPass |=
        entries.stream().anyMatch(entry -> passedAggregates.contains(entry.aggregate()));
    List<RowKey> free =
        entries.stream().filter(HeldStore.Entry::isFree).map(HeldStore.Entry::key).toList();
    if (free.isEmpty()) {
      cursor = entries.get(entries.size() - 1).key();
      return List.of();
    }
    Optional<PendingStore.Page> rows = reader.readHeld(free);
    if (rows.isEmpty()) {
      // Another pass begins when the reader has caught up with this outbox.
      cursor = new RowKey(free.get(0).outbox(), Long.MAX_VALUE, "");
      return List.of();
    }
    inFlight = choose(entries, rows.get());
    isRetry = false;
    return List.copyOf(inFlight);
  }

  private List<CdcEvent> choose(List<HeldStore.Entry> entries, PendingStore.Page rows)
      throws SQLException {
    Map<RowKey, @Nullable CdcEvent> events = new HashMap<>();
    rows.rows().forEach(row -> events.put(row.key(), row.event()));
    Set<Long> waitingAggregates = new HashSet<>();
    List<HeldStore.Update> updates = new ArrayList<>();
    List<RowKey> gone = new ArrayList<>();
    List<CdcEvent> sendable = new ArrayList<>();
    for (HeldStore.Entry entry : entries) {
      if (entry.key().position() > rows.until()) {
        break;
      }
      cursor = entry.key();
      CdcEvent event = events.get(entry.key());
      if (entry.isFree() && event == null) {
        gone.add(entry.key());
      } else if (event != null
          && entry.isFree()
          && !waitingAggregates.contains(entry.aggregate())
          && maySend(event, entry, updates)) {
        noteIfRetried(event, entry);
        sendable.add(event);
      } else {
        waitingAggregates.add(entry.aggregate());
      }
    }
    table.store.update(updates);
    table.store.delete(gone);
    return sendable;
  }

  /**
   * Ensures that an event which an operator has retried is not lost if an SMT drops it.
   *
   * <p>Suppose that an event has caused an earlier task to fail. To diagnose the failure, that task
   * may have given the event a <i>trial run</i>, also called a probe. A trial run passes the event
   * through a copy of the SMTs without sending it. An SMT that removes duplicates may have recorded
   * the event as seen during the trial run. When an operator retries the event, that SMT could drop
   * it as a duplicate.
   *
   * <p>This method therefore reports a retried event to {@code Delivery}, which supervises the
   * task's sending. If an SMT drops a reported event, the task parks the event, so that the event
   * is not lost.
   */
  private void noteIfRetried(CdcEvent event, HeldStore.Entry entry) {
    if (entry.isRefused() && parking.delivery.hasForeignSmts()) {
      parking.delivery.noteProbed(event);
    }
  }

  /**
   * Returns a parked event to retry automatically, if one is ready. An event is ready when it has
   * passed a trial run on a copy of the SMTs. The returned event is in flight as a page of its own.
   * Call this method between two passes.
   */
  List<SourceRecord> nextRetry() throws SQLException {
    inFlight = retries.next().stream().toList();
    isRetry = !inFlight.isEmpty();
    return List.copyOf(inFlight);
  }

  @SuppressWarnings(
      "ReferenceEquality") // Compared by identity, because two distinct records can be equal.
  boolean isRetrying(SourceRecord record) {
    return isRetry && inFlight.stream().anyMatch(sent -> sent == record);
  }

  /**
   * Whether a held event can be sent now. If the reason for holding it has changed, the new reason
   * is added to {@code updates}.
   */
  private boolean maySend(CdcEvent event, HeldStore.Entry entry, List<HeldStore.Update> updates) {
    if (!(decide(event, entry) instanceof Decision.Hold hold)) {
      return !defers(event);
    }
    String topic = event.destination();
    parking.report(entry.key().id(), topic, hold);
    parking.reportCause(entry.key().id(), topic, hold);
    // The outbox's status shows an unavailable partition only if at least one row has "unavailable
    // partition" as its stored reason for waiting. An event that was merely queued behind another
    // event has no stored reason. If queued events turn out to wait for an unavailable partition,
    // store that reason in one of their rows per topic, so that the status can show it.
    boolean explainsTopic = hold.equals(Decision.AWAIT_PARTITION) && explainedTopics.add(topic);
    if (explainsTopic || hold.reason().state() != entry.state() || !topic.equals(entry.topic())) {
      updates.add(new HeldStore.Update(entry.key(), topic, hold.reason()));
    }
    return false;
  }

  /**
   * Decides whether to postpone an event to a second pass, which a session does only once. An event
   * is postponed if it is suspected of having caused an earlier task to fail, and this task has not
   * delivered any event yet.
   *
   * <p>If the event failed again at this point, the task could not tell whether this event is at
   * fault, or whether every event would fail. The later events of other aggregates are therefore
   * sent first. If those events are delivered and this event then fails again, the fault is known
   * to lie in the event itself.
   */
  private boolean defers(CdcEvent event) {
    boolean defers = mayDefer && parking.delivery.isPremature(event);
    needsAnotherPass |= defers;
    return defers;
  }

  /**
   * Decides whether a held event can be sent.
   *
   * <p>If Kafka keeps refusing the records of a topic, all events of that topic wait behind one
   * parked event. That rule could cause a deadlock. Suppose that event B was parked because it
   * caused a task to fail, and that B's topic waits for B. The next session then reads A, an
   * earlier event of the same aggregate, and lists it ahead of B. B has to wait for A, to keep the
   * aggregate's order. If A waited for B like the other events of the topic, neither event could
   * ever be sent.
   *
   * <p>So if an aggregate has a parked event such as B, this method does not make the aggregate's
   * events wait with the rest of the topic.
   */
  private Decision decide(CdcEvent event, HeldStore.Entry entry) {
    return retries.hasFailedEvent(entry.aggregate())
        ? parking.triage.decideDespiteHeldTopic(event)
        : parking.triage.decide(event);
  }

  /** Notes that the page in flight has been queued for sending. */
  void pageSent() {
    parking.undeleted.put(installation, inFlight.stream().map(CdcEvent::rowKey).toList());
  }

  /**
   * Deletes the page that a failed session has left in flight. Kafka has it, because a session
   * begins only when no event is in flight.
   */
  void deleteEarlierPage() throws SQLException {
    delete(parking.undeleted.getOrDefault(installation, List.of()));
  }

  /** Deletes the page in flight. Call it when Kafka has acknowledged that page. */
  void deletePage() throws SQLException {
    delete(inFlight.stream().map(CdcEvent::rowKey).toList());
    if (isRetry) {
      // The automatic retry has succeeded. Make the table report a change, as it does after an
      // operator's retry. The change starts a pass, which sends the events that waited behind the
      // retried event.
      table.forgetChanges();
    }
  }

  /**
   * Deletes the acknowledged events of the page in flight. Call this method when the session ends.
   * {@code receipt} shows which records of that page Kafka has acknowledged.
   */
  void deleteAcknowledged(Receipt receipt) throws SQLException {
    delete(
        inFlight.stream()
            .filter(sent -> receipt.upTo(sent).isAcknowledged())
            .map(CdcEvent::rowKey)
            .toList());
  }

  private void delete(List<RowKey> acknowledged) throws SQLException {
    table.store.delete(acknowledged);
    parking.counters.released().add(acknowledged.size());
    parking.undeleted.remove(installation);
    inFlight = List.of();
  }

  private void endPass() throws SQLException {
    cursor = null;
    table.loadAggregates();
    if (needsAnotherPass) {
      needsAnotherPass = false;
      mayDefer = false;
      startPass();
    }
  }
}
