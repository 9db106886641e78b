package org.outboxconnect.connect.internal.cdc.hold;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.delivery.Receipt;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Sends those events of a {@link HeldTable} that no longer have to wait. It works in passes. A
 * <i>pass</i> reads the table once, in order, one page of rows at a time. A pass starts only when
 * something has changed, for example when an operator has retried an event. Waiting events
 * therefore cause no work in the meantime.
 *
 * <p>Only one page at a time is <i>in flight</i>, that is, sent but not yet acknowledged by Kafka.
 * The rows of that page's sent events are deleted before anything else is read. Any row that
 * remains before the current page is therefore an event that could not be sent. The later events of
 * its aggregate have to wait too.
 */
final class Release {

  private enum Pass {
    NONE,
    READING,
    /** The last page has been read. The pass ends when the sent events of that page are deleted. */
    AT_LAST_PAGE
  }

  record Sent(long sequence, SourceRecord record, String topic) {}

  final HeldTable table;
  private final HeldColumns columns;
  private final Parking parking;
  private final Retries retries;

  /**
   * The state of the current pass. Each {@code Session}, which is one connection to the slot,
   * begins with a pass, because the reasons for holding events may have disappeared before the
   * session began.
   */
  private Pass pass = Pass.READING;

  /**
   * The topics for which this pass has already recorded that a partition is unavailable. That
   * reason is stored in the row of the topic's first waiting event.
   */
  private final Set<String> explainedTopics = new HashSet<>();

  private boolean isFirstPass = true;
  private boolean hasDeferred;
  private long cursor;
  private List<Sent> inFlight = List.of();

  /** Whether the page in flight is the automatic retry of a parked event. */
  private boolean isRetry;

  Release(HeldTable table, HeldColumns columns, Parking parking, Ticker ticker) {
    this.retries = new Retries(table.store, columns, parking, ticker);
    this.table = table;
    this.columns = columns;
    this.parking = parking;
  }

  void startPass() {
    pass = Pass.READING;
    cursor = 0;
    explainedTopics.clear();
  }

  boolean isInPass() {
    return pass != Pass.NONE;
  }

  /**
   * Returns the events of the next page that can be sent, and records in the table why the other
   * events cannot be sent.
   */
  List<SourceRecord> nextPage(Position offset) throws SQLException {
    if (cursor == 0) {
      retries.reload();
    }
    List<HeldStore.Row> page = table.store.page(cursor);
    Set<Long> waitingAggregates = new HashSet<>();
    List<HeldStore.Update> updates = new ArrayList<>();
    List<Sent> sent = new ArrayList<>();
    for (HeldStore.Row row : page) {
      cursor = row.sequence();
      Optional<Sent> sendable =
          waitingAggregates.contains(row.aggregate())
              ? Optional.empty()
              : check(row, offset, updates);
      sendable.ifPresentOrElse(sent::add, () -> waitingAggregates.add(row.aggregate()));
    }
    table.store.update(updates);
    noteRetried(sent);
    if (page.isEmpty() || page.get(page.size() - 1).isLast()) {
      pass = Pass.AT_LAST_PAGE;
    }
    inFlight = sent;
    isRetry = false;
    if (sent.isEmpty()) {
      endPassIfAtLastPage();
    }
    return sent.stream().map(Sent::record).toList();
  }

  /**
   * Finds the events of this page that an earlier task may have probed, that is, tried on a copy of
   * the SMTs. It reports them to {@code Delivery}, which supervises the task's sending. An SMT that
   * has already seen such an event could drop it as a duplicate. The task then has to park the
   * event, so that the event is not lost.
   */
  private void noteRetried(List<Sent> page) throws SQLException {
    if (page.isEmpty() || !parking.delivery.hasForeignSmts()) {
      return;
    }
    Set<Long> retried =
        Set.copyOf(table.store.retried(page.get(0).sequence, page.get(page.size() - 1).sequence));
    page.stream()
        .filter(sent -> retried.contains(sent.sequence))
        .forEach(sent -> parking.delivery.noteProbed(sent.record));
  }

  /**
   * Returns a parked event to retry automatically, as a page of its own. The event must first have
   * passed its probe, a trial run on a copy of the SMTs. Call this method between two passes.
   */
  List<SourceRecord> nextRetry(Position offset) throws SQLException {
    inFlight = retries.next(offset).stream().toList();
    isRetry = !inFlight.isEmpty();
    return inFlight.stream().map(Sent::record).toList();
  }

  @SuppressWarnings(
      "ReferenceEquality") // Compared by identity, because two distinct records can be equal.
  boolean isRetrying(SourceRecord record) {
    return isRetry && inFlight.stream().anyMatch(sent -> sent.record == record);
  }

  /**
   * Returns the record of a held event that can be sent now, or empty if the event has to stay in
   * the table. If the reason for holding the event has changed, the new reason is added to {@code
   * updates}.
   */
  private Optional<Sent> check(HeldStore.Row row, Position offset, List<HeldStore.Update> updates)
      throws SQLException {
    HeldStore.Columns stored = row.columns();
    if (stored == null) {
      return Optional.empty();
    }
    Decision.Hold hold = Triage.NO_EVENT;
    String topic = row.topic();
    if (stored.isEvent()) {
      String id = "unknown";
      try {
        SourceRecord change = columns.change(row.schema(), row.table(), stored, offset);
        parking.triage.note(change);
        Triage.Event event = requireNonNull(parking.triage.eventOf(change));
        id = event.id();
        topic = parking.triage.topicOf(event);
        if (!(decide(event, row) instanceof Decision.Hold again)) {
          return defers(event)
              ? Optional.empty()
              : Optional.of(new Sent(row.sequence(), change, topic));
        }
        hold = again;
      } catch (RuntimeException e) {
        // A held event can fail here, because its outbox table or the connector's settings may
        // have changed since the event was stored.
        hold = Decision.park(e);
      }
      parking.report(id, topic, hold);
    }
    // An event that was only queued behind another event has no stored reason. If such an event
    // turns out to wait for an unavailable partition, store that reason for one event per topic.
    // The outbox's status needs the stored reason to show the problem.
    boolean explainsTopic = hold.equals(Decision.AWAIT_PARTITION) && explainedTopics.add(topic);
    if (explainsTopic || hold.reason().state() != row.state() || !topic.equals(row.topic())) {
      updates.add(new HeldStore.Update(row.sequence(), topic, hold.reason()));
    }
    return Optional.empty();
  }

  /**
   * Decides whether to postpone an event from the session's first pass to a second pass. An event
   * is postponed if it has caused an earlier task to fail, and this task has not delivered any
   * event yet. The later events of other aggregates are then sent first. If those events are
   * delivered and this event fails again, the fault is known to lie in the event itself.
   */
  private boolean defers(Triage.Event event) {
    boolean defers = isFirstPass && parking.delivery.isPremature(event.record());
    hasDeferred |= defers;
    return defers;
  }

  /**
   * Decides whether a held event can be sent. A parked event can make all events of its topic wait.
   * This method ignores that rule for an aggregate that has an event which was parked for causing a
   * task to fail. Applying the rule there could cause a deadlock: an event that the slot redelivers
   * can be stored before the parked event of the same aggregate. The parked event then waits for
   * the redelivered event. If the redelivered event also waited for the topic, neither could ever
   * be sent.
   */
  private Decision decide(Triage.Event event, HeldStore.Row row) {
    return retries.hasFailedEvent(row.aggregate())
        ? parking.triage.decideDespiteHeldTopic(event)
        : parking.triage.decide(event);
  }

  /** Deletes the page in flight. Call it when Kafka has acknowledged that page. */
  void deletePage() throws SQLException {
    delete(inFlight);
    if (isRetry) {
      // Treat the automatic retry like an operator's retry. That starts a pass, which sends the
      // events that waited behind the retried event.
      table.forgetChanges();
    }
    endPassIfAtLastPage();
  }

  /**
   * Deletes the acknowledged events of the page in flight. Call it when the session ends, with the
   * receipt of that page.
   */
  void deleteAcknowledged(Receipt receipt) throws SQLException {
    delete(inFlight.stream().filter(sent -> receipt.upTo(sent.record).isAcknowledged()).toList());
  }

  private void delete(List<Sent> acknowledged) throws SQLException {
    table.store.delete(acknowledged.stream().map(Sent::sequence).toList());
    parking.counters.released().add(acknowledged.size());
    inFlight = List.of();
  }

  /**
   * Ends the pass if its last page has been read. More events may have been stored since that page
   * was read. Such events were stored because they have to wait too, so the pass need not read a
   * further page.
   */
  private void endPassIfAtLastPage() throws SQLException {
    if (pass == Pass.AT_LAST_PAGE) {
      pass = Pass.NONE;
      table.loadAggregates();
      isFirstPass = false;
      if (hasDeferred) {
        hasDeferred = false;
        startPass();
      }
    }
  }

  /** Parks a record of the page in flight. Returns false if the record is not in that page. */
  @SuppressWarnings(
      "ReferenceEquality") // Compared by identity, because two distinct records can be equal.
  boolean park(SourceRecord record, Culprit culprit) throws SQLException {
    for (Sent sent : inFlight) {
      if (sent.record == record) {
        culprit.recordIn(table.store, sent.sequence, sent.topic);
        return true;
      }
    }
    return false;
  }
}
