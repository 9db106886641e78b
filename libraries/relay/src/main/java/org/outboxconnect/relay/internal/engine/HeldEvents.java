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
 * Tracks the events that cannot be published, and the aggregates whose later events wait for them.
 * In this class, a <i>held</i> event is an event that has itself failed, not an event that waits
 * behind another. The relay retries a held event a limited number of times. Each of these attempts
 * is recorded in the database before it is made, so that a crash does not reset the count of
 * attempts. The relay <i>parks</i> the event if the event has used up its attempts, or if a retry
 * cannot succeed. A parked event normally waits until an operator retries or discards it.
 *
 * <p>An event that was parked for a failure in an SMT or a converter still gets a few automatic
 * retries (see {@link ParkedRetries}). Before such a retry, the relay <i>probes</i> the event: it
 * runs the event through the SMTs and converters without sending it. The event is sent only after
 * it has passed a probe.
 */
public final class HeldEvents {

  /**
   * The relay stops reading new events once this many events are held. Such a large number of
   * failures points to a common cause, rather than to faults of the individual events.
   */
  public static final int MAX_EVENTS = 10_000;

  /** The maximum number of events that one poll retries. */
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

  /** Returns the held events. The query for new events has to exclude them. */
  Collection<Event> events() {
    return held.keySet();
  }

  /** Returns the events that have become held since the last call. */
  List<Event> takeAdded() {
    List<Event> taken = added.stream().filter(held::containsKey).toList();
    added.clear();
    return taken;
  }

  /** Whether the event has to wait, because an earlier event of its aggregate is held. */
  boolean holdsBack(Event event) {
    Long first = firstOfAggregate.get(event.aggregate());
    return first != null && event.position() > first;
  }

  /**
   * Maps each blocked aggregate, as {@link Event#aggregate} names it, to the position from which
   * its events have to wait.
   */
  Map<String, Long> waiting() {
    return firstOfAggregate;
  }

  /**
   * Whether so many events are held that nothing new may be read.
   *
   * <p>Suppose that an earlier {@link StoreSession} has left {@link #MAX_EVENTS} held events in the
   * store. A held event can be retried only after the events before it have been read and sent. If
   * the current session stopped reading at once, it could never retry the held events. The result
   * therefore stays false until the reads of the current session have reached the last held event.
   */
  boolean isFull() {
    return held.size() >= MAX_EVENTS && session.hasReached(held.lastKey());
  }

  /**
   * Reloads the parked events from the store, because an operator may have discarded a parked event
   * or released it for a retry. The reload happens once a second while events are held, and less
   * often if 100 or more are held.
   *
   * <p>If a held event has disappeared from the store, the events that have waited behind it can be
   * sent. Normal reads skip those events, so this method requests a <i>rescan</i>. A rescan makes
   * the next reads consider all unpublished events again.
   *
   * @param now whether to reload at once, even if no event is held or the interval has not passed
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
   * Converts a stored entry into a held event.
   *
   * <p>An event can name its own topic, if that topic is in the relay's setting {@code
   * explicit.topics}. During a rolling deployment, another relay can park such an event although
   * this relay would accept it. A relay with a shorter list parks the event because the topic is
   * not listed. A relay of a release without that setting parks the event because it cannot read
   * the payload, in which the topic is stored. So if this relay's list is not empty, this relay
   * retries the events that were parked for either of these two reasons.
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

  /**
   * Unblocks each aggregate that has no held event left. It also requests a rescan, because normal
   * reads skip the events that have waited behind a held event. Without the rescan, a new event
   * would be sent ahead of them.
   */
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
   * Returns the held events that are to be sent again or probed now. If the settings make later
   * events wait behind a held event, an event is due only once the earlier events of its aggregate
   * have been published.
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

  /** Whether the event is parked. It stays parked during an automatic retry. */
  boolean isParked(Event event) {
    HeldEvent one = held.get(event);
    return one != null && one.state == State.PARKED;
  }

  /**
   * Starts a probe for each of the given rows whose event is parked and has not passed a probe yet.
   * Returns the remaining rows, which need no probe.
   */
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

  /**
   * Counts an attempt for each row, and returns the rows to send. An event that has used up its
   * attempts is parked instead of being returned.
   */
  List<EventRow> beginAttempts(List<EventRow> rows) throws StoreException {
    List<EventRow> begun = new ArrayList<>();
    for (EventRow row : rows) {
      HeldEvent one = held.get(row.event());
      if (one == null) {
        continue;
      } else if (one.state == State.PARKED) {
        // The automatic retry of a parked event is counted only when it fails.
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

  /**
   * Records that an event was sent. If the event is held, it is not retried again until Kafka has
   * acknowledged or refused this send.
   */
  void sent(Event event) {
    HeldEvent one = held.get(event);
    if (one != null) {
      one.isInFlight = true;
    }
  }

  /** Records that an event was removed from the sender's queue before it was sent to Kafka. */
  void withdrawn(Event event) {
    HeldEvent one = held.get(event);
    if (one != null) {
      one.isInFlight = false;
    }
  }

  /**
   * Removes an event's last attempt from its count. Call it if the attempt did not fail because of
   * the event, for example because the whole topic was unavailable.
   */
  void interrupted(Event event) throws StoreException {
    HeldEvent one = held.get(event);
    withdrawn(event);
    if (one != null && one.state != State.PARKED) {
      one.cancelAttempt();
      save(one, REFUSED);
    }
  }

  /**
   * Schedules a retry or parks the event, after a failure that concerns this event and not its
   * whole topic.
   */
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

  /** Parks an invalid event at once, because a retry cannot succeed. */
  void invalid(Event event, String reason, String details) throws StoreException {
    park(heldOrNew(event, 0, State.PARKED), reason, details);
  }

  /**
   * Parks an event and logs it. The stored reason is short, so that operators can select events by
   * it. The details are only in the log.
   */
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

  /**
   * Records that these events have been published. If any of them was held, this method removes its
   * entry from the store, so that the later events of its aggregate can be sent.
   */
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
