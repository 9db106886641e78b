package org.outboxconnect.relay.internal.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Batch;
import org.outboxconnect.relay.store.StoreSession.Query;

/**
 * Polls the outbox, sends its events to Kafka, and marks them as published once Kafka has
 * acknowledged them. Several relays can share an outbox. Its aggregates are therefore divided into
 * <i>buckets</i>, and an engine reads only the buckets that it owns.
 *
 * <p>An engine lasts for one database session ({@link StoreSession}). Its in-memory state is
 * discarded when that session ends, and the next engine starts from what is stored in the database.
 *
 * <p>The engine's <i>host</i>, which is a Connect task or the embedded relay, supplies the thread
 * and the {@link Sender}. Only one thread at a time may use an engine, but any thread may call
 * {@link #wakeUp}.
 */
public final class Engine implements AutoCloseable {

  /**
   * The longest time for which the engine blocks in one wait. The host needs its thread back
   * regularly, so that it can pause or stop the relay.
   */
  private static final long MAX_WAIT_MILLIS = 200;

  /**
   * How long {@link #finish} waits for events in flight. The time is short because Kafka Connect
   * waits only 5 seconds for all tasks of a worker to stop.
   */
  private static final long MAX_FINISH_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * The time between two periodic rescans.
   *
   * <p>An event is <i>parked</i> if the relay could not send it. An event is <i>held</i> if it has
   * to wait, for example behind a parked event. The engine passes each held event to {@link
   * StoreSession#hold}, after which normal reads skip the event. A <i>rescan</i> makes the next
   * reads consider all unpublished events again, including the held ones.
   *
   * <p>The engine requests a rescan as soon as it knows that held events can be sent. The periodic
   * rescan covers two cases in which the engine does not know that reads are skipping an event that
   * can be sent:
   *
   * <ul>
   *   <li>An operator has made a published event unpublished again, so that it is sent once more.
   *       At the same time, a delayed call of {@code hold} has marked that event as held, although
   *       it no longer has to wait.
   *   <li>Someone has changed the database manually, so that reads treat an event as held.
   * </ul>
   */
  private static final long RESCAN_NANOS = TimeUnit.HOURS.toNanos(1);

  private final RelaySettings settings;
  private final StoreSession session;
  private final Buckets buckets;
  private final Sender sender;
  private final RelayListener listener;
  private final Ticker time;
  private final Pace pace;

  private final InFlight inFlight = new InFlight();
  private final Semaphore wakeUps = new Semaphore(0);
  private final HeldEvents held;
  private final Outages outages;
  private final Dispatch dispatch;
  private final Marker marker;
  private final Destination destination;
  private long nextRescanNanos;

  /** Creates an engine that owns the given session. {@link #close} closes that session. */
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
    this.dispatch = new Dispatch(settings, sender, listener, inFlight, held, outages, marker);
    this.nextRescanNanos = time.nanos() + RESCAN_NANOS;
    this.destination = new Destination(session, settings.topicPattern());
    buckets.adapt(settings, session.ordersAcrossAggregates());
    session.onChange(this::wakeUp);
    listener.onSessionOpened();
  }

  /**
   * Acts on the outcomes of earlier sends, and adds the next messages to the sender. The outcome of
   * a send is either Kafka's acknowledgement or a {@link Refusal}. If there is nothing to send,
   * this method waits only briefly.
   *
   * @return whether the sender was ready to send more messages
   */
  public boolean poll() throws StoreException, InterruptedException {
    destination.declare(sender.cluster(), StoreException.Kind.TRANSIENT);
    // Wait for the sender first, and only then act on the outcomes. Suppose that event A is refused
    // during the wait, which makes the sender ready. The sender's queue may contain event B, which
    // must not arrive before A. Acting on the refusal removes B from the queue, and that has to
    // happen before anything more is sent.
    boolean isReady = sender.awaitReady(MAX_WAIT_MILLIS);
    settle(0);
    if (buckets.refresh(session, destination, inFlight, time.nanos())) {
      dispatch.withdrawAll();
      outages.replaceProbes();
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

  /**
   * Returns the {@link Destination}, through which this relay tells the other relays where it sends
   * events. The host calls {@link Destination#declare} on that object before the first poll.
   */
  public Destination destination() {
    return destination;
  }

  /** Makes the engine read without waiting for its poll interval. Thread-safe. */
  public void wakeUp() {
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /**
   * Waits briefly until another batch fits the limit of events in flight, or until the next poll is
   * due, and returns whether to read now.
   */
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
    if (dispatch.settle(time.blockFor(maxMillis))) {
      session.rescan();
    }
  }

  /**
   * Parks an event at once. The host normally reports a failed send through the message's {@link
   * Outcomes.Receipt}, and a later poll acts on that report. The host calls this method instead if
   * it cannot rely on a later poll, as when the event has made the Connect task fail.
   */
  public void park(Outcomes.Receipt receipt, Refusal refusal) throws StoreException {
    dispatch.refused(receipt.event(), receipt.topic(), refusal, Refusal.Consequence.PARK);
  }

  /**
   * Whether the event was already parked when it was sent, which is the case when the relay
   * automatically retries a parked event.
   */
  public boolean isParked(Outcomes.Receipt receipt) {
    return held.isParked(receipt.event());
  }

  /**
   * Reads the next batch and sends it. Before any row of the batch is sent or passed to {@link
   * StoreSession#hold}, the store must confirm two things: that the session still owned its buckets
   * when it read the rows, and that the rows are durable.
   */
  private void read() throws StoreException, InterruptedException {
    // Discard pending wake-ups, because the query below finds the events that they announced.
    wakeUps.drainPermits();
    held.refresh(buckets.owned(), false);
    if (time.nanos() - nextRescanNanos >= 0) {
      nextRescanNanos = time.nanos() + RESCAN_NANOS;
      session.rescan();
    }
    List<Event> probes = outages.dueProbes(held.events()::contains);
    Batch batch = query(probes).orElse(null);
    if (batch == null) {
      outages.keepProbes(probes);
      held.refresh(buckets.owned(), true);
      return;
    }
    List<EventRow> rows =
        new ArrayList<>(held.beginAttempts(held.probeParked(batch.retries(), dispatch::probe)));
    batch.retries().stream()
        .filter(row -> probes.contains(row.event()))
        .sorted(Comparator.comparingInt(row -> probes.indexOf(row.event())))
        .forEach(rows::add);
    rows.addAll(batch.rows());
    List<Event> toHold = new ArrayList<>(held.takeAdded());
    toHold.addAll(batch.heldBack());
    pace.polled(!rows.isEmpty() || marker.size() > 0);
    if (!batch.isLast()) {
      pace.hurry();
    }
    if (rows.isEmpty()) {
      marker.mark(!toHold.isEmpty());
    } else if (session.isConfirmed() && marker.canFollow(rows.size())) {
      dispatch.send(rows, probes);
      marker.markAfterSending();
    } else {
      marker.markBeforeSending(rows.size());
      dispatch.send(rows, probes);
    }
    if (!toHold.isEmpty()) {
      session.hold(toHold);
    }
  }

  private Optional<Batch> query(List<Event> probes) throws StoreException {
    int limit = held.isFull() || buckets.count() == 0 ? 0 : settings.batchSize();
    List<Event> known = inFlight.toList();
    known.addAll(held.events());
    known.addAll(outages.probes());
    List<Event> retries = new ArrayList<>(probes);
    retries.addAll(held.due(inFlight, outages));
    Query query =
        new Query(
            buckets.owned(),
            retries,
            limit,
            known,
            held.waiting(),
            outages.suspendedTypes(),
            outages::suspends);
    long begin = time.nanos();
    Optional<Batch> batch = session.read(query);
    if (limit > 0) {
      listener.onQuery(Duration.ofNanos(time.nanos() - begin));
    }
    return batch;
  }

  /** Whether Kafka has acknowledged or refused every event that was sent. */
  public boolean isSettled() {
    return inFlight.size() <= marker.size();
  }

  /**
   * Waits briefly for acknowledgements and refusals, and acts on those that arrive. This method
   * reads no new events.
   */
  public void awaitOutcomes() throws StoreException, InterruptedException {
    marker.await();
    settle(isSettled() ? 0 : MAX_WAIT_MILLIS);
  }

  /**
   * Marks the acknowledged events as published. The host uses this method during periods in which
   * it does not call {@link #poll}. Refusals are left for the next poll, because the host may be
   * closing its producer, which makes sends fail through no fault of the events.
   */
  public void markAcknowledged() throws StoreException {
    marker.await();
    dispatch.settleUntilRefusal();
    if (marker.size() > 0) {
      marker.mark(false);
    }
  }

  /**
   * Ends the engine's work before the host stops. This method waits briefly for the events in
   * flight, and then marks the acknowledged events as published. It discards refusals, because the
   * host may have closed its producer, which makes sends fail through no fault of the events.
   *
   * @param waits whether to wait for the events in flight; false if the producer is known to be
   *     stuck
   */
  public void finish(boolean waits) throws StoreException, InterruptedException {
    marker.await();
    dispatch.withdrawAll();
    long end = time.nanos() + (waits ? MAX_FINISH_NANOS : 0);
    int left = inFlight.size() - marker.size();
    do {
      left -= dispatch.settleAcknowledged(time.blockFor(waits && left > 0 ? MAX_WAIT_MILLIS : 0));
    } while (left > 0 && time.nanos() - end < 0);
    marker.mark(false);
  }

  /**
   * Closes the session, which gives up the buckets. Events that were sent, but not marked as
   * published, will be sent again by the next owner of their buckets.
   */
  @Override
  public void close() {
    try {
      dispatch.withdrawAll();
      marker.close();
    } finally {
      session.close();
    }
  }
}
