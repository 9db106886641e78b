package org.outboxconnect.document.internal;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSettings;

/**
 * Reads the unpublished events in passes. A pass is one run through an {@link
 * EventCollection#pending} cursor. It can span many calls of {@code read}, so that a backlog is
 * listed only once.
 *
 * <p>If the cursor lists events without their payloads and headers, the reader fetches that content
 * for each batch. The fetch also drops the events that have been published meanwhile.
 *
 * <p>An event is <i>parked</i> if the relay could not send it and has set it aside. An event that
 * has to wait, for example behind a parked event, can be marked as <i>held</i> in the store. Normal
 * passes skip held events, so that these events do not slow them down. The relay calls {@link
 * StoreSession#rescan} to have all unpublished events considered again. The passes then list the
 * held events too, until one pass over all aggregates is complete.
 *
 * <p>A cursor reads from a snapshot that stays valid for a limited time. The reader cuts a pass
 * short if it exceeds this time. Such a pass can miss the oldest events, because a cursor does not
 * list events by age. In MongoDB, for example, it lists them by their sequence numbers, which are
 * counted separately for each aggregate. An old event with a high number then comes late in the
 * pass. So after a pass has been cut short, the next pass lists only the aggregates with the oldest
 * events.
 */
final class EventReader implements AutoCloseable {

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long IDLE_WITHOUT_FEED_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_HELD_BACK = 2_000;

  private final EventCollection outbox;
  private final StoreSettings settings;
  private final Feed feed;
  private final boolean isMetered;

  /**
   * The stored item of each event that the relay is tracking, such as an event that is in flight or
   * parked. The items have no payload or headers. The thread that marks events as published reads
   * this map too.
   */
  private final Map<Event, Item> items = new ConcurrentHashMap<>();

  /** The events that the relay is tracking and that a pass has returned since the last rescan. */
  private final Set<Event> reached = new HashSet<>();

  private final Deque<Item> page = new ArrayDeque<>();
  private final Map<Event, Item> heldBack = new HashMap<>();

  /**
   * The events that the relay was tracking when the pass began. Such an event can be published
   * during the pass, while the pass's snapshot still lists it as unpublished. The reader therefore
   * fetches the event again before returning it, and drops it if it has been published.
   */
  private Set<Event> knownAtStart = Set.of();

  private Predicate<Item> wanted = item -> true;
  private @Nullable Cursor pass;
  private long passStartNanos = System.nanoTime();
  private boolean expectsEvents = true;
  private boolean includesHeld = true;
  private boolean isCutShort;
  private boolean isForOldest;

  EventReader(EventCollection outbox, StoreSettings settings, Feed feed, boolean isMetered) {
    this.outbox = outbox;
    this.settings = settings;
    this.feed = feed;
    this.isMetered = isMetered;
  }

  StoreSession.Batch read(StoreSession.Query query) {
    Set<Event> known = new HashSet<>(query.known());
    items.keySet().retainAll(known);
    reached.retainAll(known);
    heldBack.clear();
    List<EventRow> retries = content(limited(itemsOf(query.retries())));
    if (pass != null && System.nanoTime() - passStartNanos > outbox.maxPass().toNanos()) {
      close();
      isCutShort = !isForOldest;
      expectsEvents = true;
    }
    boolean isContinued = pass != null;
    if (query.limit() == 0 || !(isContinued || isDue())) {
      return new StoreSession.Batch(retries, List.of(), true);
    }
    wanted =
        item -> {
          boolean waits = !known.contains(item.event()) && query.holdsBack(item.event());
          if (waits && !item.isHeld() && query.buckets().contains(item.bucket())) {
            heldBack.put(item.event(), item);
          }
          return !waits && !reached.contains(item.event());
        };
    if (!isContinued) {
      passStartNanos = System.nanoTime();
      isForOldest = isCutShort;
      isCutShort = false;
      expectsEvents = isForOldest;
      knownAtStart = known;
      pass =
          isForOldest
              ? outbox.pendingOfOldest(query.buckets(), includesHeld)
              : outbox.pending(query.buckets(), includesHeld, item -> wanted.test(item));
    }
    List<Item> batch = take(query.limit(), known);
    expectsEvents |= !batch.isEmpty();
    heldBack.values().forEach(this::remember);
    // The third argument (isLast) tells the relay that there are no further new events. That is
    // known only if a pass over all aggregates began and ended within this read. A pass that began
    // in an earlier read has not seen the events that were committed after its start.
    return new StoreSession.Batch(
        retries,
        content(batch),
        pass == null && !isContinued && !isForOldest,
        List.copyOf(heldBack.keySet()));
  }

  /**
   * Whether to begin a new pass. The result is always true unless the store charges for each read.
   * With such a store, an idle relay skips most polls, because a pass begins only in three cases.
   * First, the store's change feed has reported a write. Second, the reader expects events, for
   * example because the last pass has found some. Third, the last pass began long enough ago.
   */
  private boolean isDue() {
    return feed.takeNews()
        || !isMetered
        || expectsEvents
        || System.nanoTime() - passStartNanos
            >= (feed.isWorking() ? IDLE_NANOS : IDLE_WITHOUT_FEED_NANOS);
  }

  private List<Item> take(int limit, Set<Event> known) {
    List<Item> batch = new ArrayList<>();
    long bytes = 0;
    for (Item item;
        batch.size() < limit && bytes < settings.maxBatchBytes() && (item = next()) != null; ) {
      if (wanted.test(item) && reached.add(item.event()) && !known.contains(item.event())) {
        remember(item);
        batch.add(knownAtStart.contains(item.event()) ? item.withoutContent() : item);
        bytes += isTooLarge(item) ? 0 : item.size();
      }
    }
    return batch;
  }

  private @Nullable Item next() {
    while (page.isEmpty() && pass != null && heldBack.size() < MAX_HELD_BACK) {
      List<Item> next = pass.nextPage();
      if (next == null) {
        close();
        includesHeld &= isForOldest;
      } else {
        page.addAll(next);
      }
    }
    return heldBack.size() < MAX_HELD_BACK ? page.poll() : null;
  }

  private List<Item> limited(List<Item> all) {
    int count = 0;
    for (long bytes = 0; count < all.size() && bytes < settings.maxBatchBytes(); count++) {
      bytes += all.get(count).size();
    }
    return all.subList(0, count);
  }

  private List<EventRow> content(List<Item> batch) {
    Map<String, Item> found =
        Items.pendingByKey(
            outbox,
            batch.stream()
                .filter(item -> item.payload() == null && !isTooLarge(item))
                .map(Item::key)
                .toList(),
            true);
    List<EventRow> rows = new ArrayList<>(batch.size());
    for (Item listed : batch) {
      Item item = listed.payload() == null ? found.get(listed.key()) : listed;
      if (isTooLarge(listed)) {
        rows.add(EventRow.tooLarge(listed.event()));
      } else if (item != null && item.event().equals(listed.event())) {
        rows.add(item.toRow(settings.readsCreatedAt()));
      } else if (item != null) {
        // A different event has been stored under this key since the pass listed it, so the rest of
        // the batch may be out of order. Drop the rest, and start a new pass.
        rescan();
        break;
      }
    }
    return rows;
  }

  private boolean isTooLarge(Item item) {
    return item.size() > settings.maxEventBytes();
  }

  void remember(Item item) {
    items.put(item.event(), item.withoutContent());
  }

  /** Returns the stored items of these events, which the relay must be tracking. Thread-safe. */
  List<Item> itemsOf(List<Event> events) {
    return events.stream().map(event -> requireNonNull(items.get(event), event::toString)).toList();
  }

  void rescan() {
    close();
    reached.clear();
    expectsEvents = true;
    includesHeld = true;
  }

  void expectEvents() {
    expectsEvents = true;
  }

  boolean hasReached(Event event) {
    return reached.contains(event);
  }

  /** Ends the pass. */
  @Override
  public void close() {
    Cursor ended = pass;
    pass = null;
    page.clear();
    if (ended != null) {
      ended.close();
    }
  }
}
