package org.outboxconnect.relay.internal.engine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.records.internal.guard.Rule;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.internal.engine.Refusal.Consequence;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.Parked;
import org.outboxconnect.relay.store.Parked.State;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Events that can't be published, and the aggregates whose later events wait for them. The store
 * records each attempt before it is made, so that a crash does not reset the count.
 */
public final class HeldEvents {

  /** More than these are no fault of the events; nothing new is read then. */
  public static final int MAX_EVENTS = 10_000;

  /** In one poll. */
  private static final int MAX_RETRIES = 100;

  static final String REFUSED = "refused";

  private static final Logger LOG = LoggerFactory.getLogger(HeldEvents.class);

  private final RelayListener listener;
  private final StoreSession session;
  private final String table;
  private final boolean laterEventsWait;
  private final int maxAttempts;
  private final boolean hasExplicitTopics;
  private final NavigableMap<Event, HeldEvent> held = new TreeMap<>(Event.ORDER);
  private final Map<String, Long> firstOfAggregate = new HashMap<>();
  private final List<Event> added = new ArrayList<>();
  private final ParkedRetries<Event> retries;
  private final Ticker time;
  private long nextRefreshNanos;

  HeldEvents(StoreSession session, RelaySettings settings, RelayListener listener, Ticker time) {
    this.time = time;
    this.retries = new ParkedRetries<>(time);
    this.nextRefreshNanos = time.nanos();
    this.listener = listener;
    this.session = session;
    this.table = settings.table();
    this.laterEventsWait = settings.laterEventsWait();
    this.maxAttempts = settings.attempts();
    this.hasExplicitTopics = !settings.explicitTopics().entries().isEmpty();
  }

  /** The events, which a read has to exclude. */
  Collection<Event> events() {
    return held.keySet();
  }

  /** Those that were added since the last call. */
  List<Event> takeAdded() {
    List<Event> taken = added.stream().filter(held::containsKey).toList();
    added.clear();
    return taken;
  }

  /** Whether an event has to wait for an earlier one of its aggregate. */
  boolean holdsBack(Event event) {
    Long first = firstOfAggregate.get(event.aggregate());
    return first != null && event.position() > first;
  }

  /**
   * Aggregates, as {@link Event#aggregate} names them, with the position from which on their events
   * have to wait.
   */
  Map<String, Long> waiting() {
    return firstOfAggregate;
  }

  /**
   * Whether so many are held that nothing new may be read. What lies before the last of them has
   * been read by an earlier session, and comes first.
   */
  boolean isFull() {
    return held.size() >= MAX_EVENTS && session.hasReached(held.lastKey());
  }

  /**
   * Reads what operators have released or discarded, once a second while events are held, and less
   * often beyond 100 of them. If one is gone, a rescan finds the events that have waited for it.
   *
   * @param now whether to read in any case
   */
  void refresh(Set<Integer> buckets, boolean now) throws StoreException {
    retries.collectProbes();
    if (!now && (held.isEmpty() || time.nanos() - nextRefreshNanos < 0)) {
      return;
    }
    nextRefreshNanos = time.nanos() + TimeUnit.SECONDS.toNanos(Math.min(10, 1 + held.size() / 100));
    Set<Event> stored = new TreeSet<>(Event.ORDER);
    for (Parked parked : session.parked(buckets)) {
      stored.add(parked.event());
      HeldEvent known = held.get(parked.event());
      if (known == null || (parked.state() == State.RELEASED && !known.isInFlight)) {
        HeldEvent one = heldAs(parked);
        one.reason = parked.reason();
        hold(one);
        scheduleRetry(one);
      }
    }
    if (held.values().removeIf(one -> !one.isInFlight && !stored.contains(one.event))) {
      resumeAggregates();
    }
  }

  /**
   * During a rolling deployment, the previous owner may have had a shorter allow-list, or a version
   * without one. So a new owner checks such an event again.
   */
  private HeldEvent heldAs(Parked parked) {
    boolean mayPassNow =
        hasExplicitTopics
            && List.of(Rule.TOPIC_NOT_LISTED.toString(), Rule.PAYLOAD.toString())
                .contains(parked.reason());
    return parked.state() == State.RELEASED || mayPassNow
        ? new HeldEvent(parked.event(), 0, State.RETRYING, time)
        : new HeldEvent(parked.event(), parked.attempts(), parked.state(), time);
  }

  private void scheduleRetry(HeldEvent one) {
    retries.remove(one.event);
    if (one.state == State.PARKED) {
      retries.add(one.event, one.reason, one.failedRetries(maxAttempts));
    }
  }

  private void hold(HeldEvent one) {
    boolean isNew = held.put(one.event, one) == null;
    if (isNew) {
      added.add(one.event);
    }
    if (laterEventsWait) {
      firstOfAggregate.merge(one.event.aggregate(), one.event.position(), Math::min);
    }
    if (isNew && held.size() == MAX_EVENTS) {
      LOG.error(
          "{} events cannot be published, so no new events are read until some are retried or discarded. [Hint: look for a common cause: topic errors earlier in this log, topic.pattern or aggregate.types; then run outboxctl parked retry --all]",
          MAX_EVENTS);
    }
  }

  /** Reads skip the events that have waited, so without the rescan a new one would come first. */
  private void resumeAggregates() {
    session.rescan();
    retries.retain(held::containsKey);
    firstOfAggregate.clear();
    if (laterEventsWait) {
      held.values()
          .forEach(
              one -> firstOfAggregate.putIfAbsent(one.event.aggregate(), one.event.position()));
    }
  }

  /**
   * Those that are to be sent again or probed now: if later events wait, each when its turn has
   * come.
   */
  List<Event> due(InFlight inFlight, Outages outages) {
    Predicate<Event> hasTurn =
        event ->
            !outages.suspends(event)
                && (!laterEventsWait
                    || (!holdsBack(event)
                        && session.hasReached(event)
                        && !inFlight.hasEarlier(event)));
    Stream<Event> retrying =
        held.values().stream().filter(HeldEvent::isDue).map(one -> one.event).filter(hasTurn);
    List<Event> parked = retries.due(event -> !inFlight.contains(event) && hasTurn.test(event));
    return Stream.concat(retrying.limit(MAX_RETRIES), parked.stream()).toList();
  }

  /** Whether it is parked, which it stays during an automatic retry. */
  boolean isParked(Event event) {
    HeldEvent one = held.get(event);
    return one != null && one.state == State.PARKED;
  }

  /** Probes those of the due rows that are parked and have not passed, and returns the others. */
  List<EventRow> probeParked(
      List<EventRow> due, Function<EventRow, CompletableFuture<Boolean>> probe) {
    List<EventRow> others = new ArrayList<>();
    for (EventRow row : due) {
      if (isParked(row.event()) && !retries.hasPassed(row.event())) {
        retries.probing(row.event(), probe.apply(row));
      } else {
        others.add(row);
      }
    }
    return others;
  }

  /** Counts an attempt for each of these, and returns those that have one left. */
  List<EventRow> beginAttempts(List<EventRow> rows) throws StoreException {
    List<EventRow> begun = new ArrayList<>();
    for (EventRow row : rows) {
      HeldEvent one = held.get(row.event());
      if (one == null) {
        continue;
      } else if (one.state == State.PARKED) { // such a retry is counted when it fails
        retries.postpone(one.event);
        begun.add(row);
        continue;
      } else if (one.attempts >= maxAttempts) {
        park(one, REFUSED, "The relay stopped or crashed during every attempt");
        continue;
      }
      one.attempts++;
      one.backOff();
      save(one, REFUSED);
      begun.add(row);
    }
    return begun;
  }

  /** The event is sent; if it is held, nothing is done with it until its outcome is known. */
  void sent(Event event) {
    HeldEvent one = held.get(event);
    if (one != null) {
      one.isInFlight = true;
    }
  }

  /** The event was withdrawn before it was sent. */
  void withdrawn(Event event) {
    HeldEvent one = held.get(event);
    if (one != null) {
      one.isInFlight = false;
    }
  }

  /** An outage has prevented the event's attempt, which therefore does not count. */
  void interrupted(Event event) throws StoreException {
    HeldEvent one = held.get(event);
    withdrawn(event);
    if (one != null && one.state != State.PARKED) {
      one.cancelAttempt();
      save(one, REFUSED);
    }
  }

  /** An attempt has failed for this event, and not for its whole topic. */
  void refused(Event event, String reason, String details, Consequence consequence)
      throws StoreException {
    HeldEvent one = heldOrNew(event, 1, State.RETRYING);
    one.isInFlight = false;
    if (one.state == State.PARKED) {
      one.countFailedRetry(reason);
      save(one, one.reason);
      scheduleRetry(one);
      return;
    }
    one.backOff();
    if (consequence == Consequence.RETRY) {
      one.attempts = Math.max(0, one.attempts - 1);
      one.uncountedAttempts++;
    }
    if (consequence != Consequence.PARK && one.attempts < maxAttempts) {
      save(one, reason);
    } else {
      park(one, reason, details);
    }
  }

  private HeldEvent heldOrNew(Event event, int attempts, State state) {
    HeldEvent known = held.get(event);
    if (known != null) {
      return known;
    }
    HeldEvent one = new HeldEvent(event, attempts, state, time);
    hold(one);
    return one;
  }

  /** A retry cannot succeed, so the event is parked at once. */
  void invalid(Event event, String reason, String details) throws StoreException {
    park(heldOrNew(event, 0, State.PARKED), reason, details);
  }

  /** The reason is short, so that operators can choose by it; the log has the rest. */
  private void park(HeldEvent one, String reason, String details) throws StoreException {
    one.park(reason, maxAttempts);
    save(one, reason);
    scheduleRetry(one);
    listener.onParked();
    LOG.warn(
        "Parked {}, reason [{}]: {}. {} [Hint: fix the cause, then run outboxctl parked retry --outbox {} {} with the database's --url; parked discard drops the event]",
        one.event,
        reason,
        details,
        laterEventsWait
            ? "Later events of its aggregate wait."
            : "Later events of its aggregate are sent without it.",
        TerminalText.shellWord(table),
        one.event.id());
  }

  private void save(HeldEvent one, String reason) throws StoreException {
    session.park(new Parked(one.event, one.attempts, one.state), reason);
  }

  /** These are published, so the events that have waited for them continue. */
  void published(List<Event> events) throws StoreException {
    if (held.isEmpty()) {
      return;
    }
    List<Event> freed = events.stream().filter(held::containsKey).toList();
    if (!freed.isEmpty()) {
      session.unpark(freed);
      freed.forEach(held::remove);
      resumeAggregates();
    }
  }
}
