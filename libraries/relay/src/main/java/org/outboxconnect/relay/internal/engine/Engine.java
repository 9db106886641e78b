package org.outboxconnect.relay.internal.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Query;

/**
 * Relays the events of some buckets for the life of one session. Its state ends with that session,
 * and the next engine starts from what the store says. One thread uses it, except for {@link
 * #wakeUp}.
 */
public final class Engine implements AutoCloseable {

  /** The host needs its thread back regularly, to pause or stop. */
  private static final long MAX_WAIT_MILLIS = 200;

  /** Connect waits 5 seconds for all tasks of a worker. */
  private static final long MAX_FINISH_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final RelaySettings settings;
  private final StoreSession session;
  private final Buckets buckets;
  private final Sender sender;
  private final RelayListener listener;
  private final Ticker time;
  private final Pace pace;
  private final Outcomes outcomes = new Outcomes();
  private final InFlight inFlight = new InFlight();
  private final Semaphore wakeUps = new Semaphore(0);
  private final HeldEvents held;
  private final Outages outages;
  private final Messages messages;
  private final Marker marker;
  private final Destination destination;

  /** Takes over the session, and closes it in {@link #close}. */
  public Engine(
      RelaySettings settings,
      StoreSession session,
      Buckets buckets,
      Sender sender,
      RelayListener listener) {
    this(settings, session, buckets, sender, listener, Ticker.SYSTEM);
  }

  Engine(
      RelaySettings settings,
      StoreSession session,
      Buckets buckets,
      Sender sender,
      RelayListener listener,
      Ticker time) {
    this.time = time;
    this.settings = settings;
    this.session = session;
    this.buckets = buckets;
    this.sender = sender;
    this.listener = listener;
    this.pace = settings.pace(time);
    this.held = new HeldEvents(session, settings, listener, time);
    this.outages = new Outages(session, inFlight, time);
    this.marker = new Marker(settings, session, inFlight, held, time);
    this.messages = new Messages(settings, outcomes);
    this.destination = new Destination(session, settings.topicPattern());
    session.onChange(this::wakeUp);
    listener.onSessionOpened();
  }

  /**
   * Settles outcomes, and adds the next messages to the sender. Returns soon if there are none.
   *
   * @return whether the sender was ready
   */
  public boolean poll() throws StoreException, InterruptedException {
    destination.declare(sender.cluster(), StoreException.Kind.TRANSIENT);
    // In this order: a refusal that makes the sender ready has to withdraw later events first.
    boolean isReady = sender.awaitReady(MAX_WAIT_MILLIS);
    settle(0);
    if (buckets.refresh(session, inFlight, time.nanos())) {
      held.refresh(buckets.owned(), true);
      session.rescan();
    }
    if (isReady && !sender.hasQueued()) {
      if (awaitTurn()) {
        read();
      }
    } else if (marker.size() > 0) {
      marker.mark(false);
    }
    return isReady;
  }

  /** The host declares it before the first poll. */
  public Destination destination() {
    return destination;
  }

  /** Makes the engine read without waiting for its poll interval. Thread-safe. */
  public void wakeUp() {
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Returns whether to read now. */
  private boolean awaitTurn() throws StoreException, InterruptedException {
    if (!hasRoom()) {
      marker.await();
    }
    long millis = Math.min(pace.remainingMillis(), MAX_WAIT_MILLIS);
    if (!hasRoom()) {
      settle(MAX_WAIT_MILLIS);
    } else if (millis > 0
        && (settings.listens()
            ? session.awaitCommit(millis)
            : wakeUps.tryAcquire(time.blockFor(millis), TimeUnit.MILLISECONDS))) {
      pace.hurry();
    }
    return hasRoom() && pace.remainingMillis() == 0;
  }

  private boolean hasRoom() {
    return inFlight.size() - marker.size() + settings.batchSize() <= settings.maxInFlight();
  }

  private void settle(long maxMillis) throws StoreException, InterruptedException {
    boolean anyRefused = false;
    for (Outcomes.Outcome outcome : outcomes.take(time.blockFor(maxMillis))) {
      Refusal refusal = outcome.refusal();
      if (refusal == null) {
        acknowledged(outcome.event());
      } else if (refusal == Refusal.CANCELLED) {
        cancelled(outcome.event());
      } else if (refusal.isOutage()) {
        unavailable(outcome.event(), outcome.topic(), refusal.cause());
      } else {
        refused(outcome.event(), outcome.topic(), refusal, true);
      }
      anyRefused |= refusal != null;
    }
    if (anyRefused) {
      withdraw(event -> held.holdsBack(event) || outages.suspends(event));
    }
  }

  private void acknowledged(Event event) {
    marker.add(event);
    outages.acknowledged(event);
    listener.onPublished();
  }

  private void cancelled(Event event) throws StoreException {
    held.interrupted(event);
    inFlight.remove(List.of(event));
    session.rescan();
  }

  private void unavailable(Event event, String topic, String cause) throws StoreException {
    listener.onRefused();
    sender.reportRefusal(
        topic,
        "Cannot send to topic [%s]: %s. Its events wait, and delivery resumes by itself. Check the producer's ACLs and credentials, and the brokers."
            .formatted(topic, cause));
    outages.refused(event, topic, cause);
    held.interrupted(event);
    inFlight.remove(List.of(event));
  }

  private void refused(Event event, String topic, Refusal refusal, boolean retries)
      throws StoreException {
    listener.onRefused();
    String cause =
        refusal.isExplained()
            ? ": " + refusal.cause()
            : ", or an SMT dropped it; " + refusal.cause();
    sender.reportRefusal(
        topic, "Kafka rejected event [%s] for topic [%s]%s.".formatted(event.id(), topic, cause));
    held.refused(event, "Kafka rejected it for topic [%s]%s".formatted(topic, cause), retries);
    inFlight.remove(List.of(event));
  }

  /** Parks an event at once whose refusal the host cannot report through its receipt. */
  public void park(Outcomes.Receipt receipt) throws StoreException {
    refused(receipt.event(), receipt.topic(), Refusal.of(null), false);
  }

  /** The events are read again when they can be sent. */
  private void withdraw(Predicate<Event> unwanted) {
    List<Event> events = sender.withdraw(unwanted);
    events.forEach(held::withdrawn);
    inFlight.remove(events);
  }

  /**
   * Nothing is sent before the store has confirmed that the session still owned the buckets when it
   * read the rows, and that they are durable.
   */
  private void read() throws StoreException, InterruptedException {
    wakeUps.drainPermits(); // the query will see their events
    Optional<Batch> found = query();
    if (found.isEmpty()) {
      held.refresh(buckets.owned(), true);
      return;
    }
    List<EventRow> rows = new ArrayList<>(held.beginAttempts(found.get().retries()));
    rows.addAll(found.get().rows());
    pace.polled(!rows.isEmpty() || marker.size() > 0);
    if (!found.get().isLast()) {
      pace.hurry();
    }
    if (rows.isEmpty()) {
      marker.mark(false);
    } else {
      marker.markBeforeSending(rows.size());
      sender.add(sendable(rows));
    }
  }

  private Optional<Batch> query() throws StoreException {
    outages.refresh();
    if (held.refresh(buckets.owned(), false)) {
      session.rescan();
    }
    int limit = held.isFull() || buckets.count() == 0 ? 0 : settings.batchSize();
    List<Event> known = inFlight.toList();
    known.addAll(held.events());
    Query query =
        new Query(
            buckets.owned(),
            held.due(inFlight, outages),
            limit,
            known,
            held.waiting(),
            outages.suspendedTypes());
    long begin = time.nanos();
    Optional<Batch> batch = session.read(query);
    if (limit > 0) {
      listener.onQuery(Duration.ofNanos(time.nanos() - begin));
    }
    return batch;
  }

  private List<Message> sendable(List<EventRow> rows) throws StoreException, InterruptedException {
    List<Message> sendable = new ArrayList<>(rows.size());
    for (EventRow row : rows) {
      Event event = row.event();
      if (row.invalidField() != null) {
        sender.reportError(
            "Event [%s] has an invalid field [%s], and was parked."
                .formatted(event.id(), row.invalidField()));
        held.hasInvalidField(event, row.invalidField());
        continue;
      }
      Violation violation = messages.violation(row);
      if (violation != null) {
        sender.reportError(
            "Event [%s] violates rule [%s], and was parked."
                .formatted(event.id(), violation.rule()));
        held.violates(event, violation);
      } else if (TopicNaming.TEST_TYPE.equals(event.aggregateType())
          && !sender.admitsTestEvent(messages.of(row))) {
        inFlight.add(event);
        marker.add(event);
      } else if (outages.suspends(event)) {
        held.interrupted(event);
      } else if (!held.holdsBack(event)) {
        outages.sent(event);
        inFlight.add(event);
        held.sent(event);
        sendable.add(messages.of(row));
      }
    }
    return sendable;
  }

  /**
   * Marks what is acknowledged, after a brief wait for what is in flight. Refusals do not count
   * now, because the host may have closed its producer.
   *
   * @param waits false if the producer is known to be stuck
   */
  public void finish(boolean waits) throws StoreException, InterruptedException {
    marker.await();
    withdraw(event -> true);
    long end = time.nanos() + (waits ? MAX_FINISH_NANOS : 0);
    int left = inFlight.size() - marker.size();
    do {
      for (Outcomes.Outcome outcome :
          outcomes.take(time.blockFor(waits && left > 0 ? MAX_WAIT_MILLIS : 0))) {
        left--;
        if (outcome.refusal() == null) {
          acknowledged(outcome.event());
        }
      }
    } while (left > 0 && time.nanos() - end < 0);
    marker.mark(false);
  }

  /** Gives up the buckets. Events that were sent and not marked will be sent again. */
  @Override
  public void close() {
    withdraw(event -> true);
    marker.close();
    session.close();
  }
}
