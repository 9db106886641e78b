package org.outboxconnect.document.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;

/**
 * The operations on one outbox that each document store implements in its own way. On failure, they
 * throw the exceptions of the database vendor's SDK. Implementations are thread-safe.
 *
 * <p>The comments below use these terms:
 *
 * <ul>
 *   <li>An <i>item</i> is an event as the store holds it; see {@link Item}.
 *   <li>A <i>pending</i> event is an unpublished event.
 *   <li>A <i>bucket</i> is a group of aggregates. The relays divide the buckets among themselves.
 *   <li>A <i>parked</i> event is one that the relay has set aside because it cannot send the event.
 *   <li>An event is <i>durable</i> once the store has saved it safely. In MongoDB, for example, the
 *       write must have reached a majority of the replica set.
 *   <li>A <i>held</i> event has to wait, for example behind a parked event. It has been moved out
 *       of the range that normal polls read.
 *   <li>To <i>replay</i> a published event is to make it pending again at an operator's request, so
 *       that the relay sends it once more.
 * </ul>
 */
public interface EventCollection extends Definition {

  /**
   * Lists the durable, unpublished events of these buckets. An implementation may omit the payload
   * and headers, or include them only for small events. Each event comes after the earlier
   * unpublished events of its aggregate. One run through this cursor is called a <i>pass</i>.
   *
   * @param includesHeld if false, the cursor may omit the events that are held (see {@link #hold})
   * @param wanted selects the events that the caller needs; the cursor may omit any other event,
   *     unless it precedes a wanted event
   */
  Cursor pending(Set<Integer> buckets, boolean includesHeld, Predicate<Item> wanted);

  /** How long a cursor of {@link #pending} stays valid. */
  default Duration maxPass() {
    return Duration.ofMinutes(50);
  }

  /**
   * Like {@link #pending}, but only for the aggregates with the oldest events. The relay calls this
   * method after it has cut a pass short for exceeding {@link #maxPass}.
   *
   * <p>A pass that is cut short can miss the oldest events. Every event has a sequence number,
   * which is counted separately for each aggregate, so an old event can have a higher number than a
   * new event of another aggregate. In MongoDB, for example, a pass reads the events in the order
   * of these numbers. It may be cut short before it reaches the events with high numbers, however
   * old those events are.
   */
  default Cursor pendingOfOldest(Set<Integer> buckets, boolean includesHeld) {
    return () -> null;
  }

  /** Finds, by an index, the oldest unpublished event that matches. Replayed events are ignored. */
  Optional<Item> oldest(Predicate<Item> matches);

  /**
   * Returns events of these buckets that {@link #pending} may miss because they have an invalid
   * field. The list can be incomplete, because an implementation returns only the events that are
   * cheap to find.
   */
  default List<Item> suspects(Set<Integer> buckets) {
    return List.of();
  }

  /**
   * Throws if new events cannot become durable, for example because writes do not reach a majority
   * of a MongoDB replica set. Reads return only durable events, so without this check the outbox
   * would merely look empty.
   */
  default void requireDurable() {}

  /**
   * Marks those of the items that are still unpublished as held, so that normal polls do not read
   * them. An implementation may leave any of the items unchanged.
   */
  void hold(List<Item> items);

  /**
   * Checks that the relay has the privileges to mark events as published, without changing any
   * event. If a privilege is missing, this method fails as {@link #mark} would.
   */
  default void rehearse() {}

  /**
   * Lists the unpublished events for the outbox's status. They can come in any order, and the list
   * may be outdated.
   */
  default Cursor backlog() {
    return pending(StoredForm.ALL_BUCKETS, true, item -> true);
  }

  /**
   * Lists all events, without their payloads and headers, in any order. The cursor may omit the
   * events that do not match the selection.
   */
  Cursor scan(OutboxAdmin.Selection selection);

  /** Reads the items with these keys consistently, and returns those that exist, in any order. */
  List<Item> fetch(List<String> keys, boolean withContent);

  /** Marks events as published, and sets the time at which the store deletes them. */
  void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded);

  /**
   * Replays published events: makes them pending again, in the order of the list, and cancels their
   * expiry. Returns the number of changed events.
   *
   * @param replayHeaders the headers that identify this replay, which are stored with each changed
   *     event. An event that already has these headers is skipped, because the same replay has
   *     already included it
   */
  int replay(List<Item> items, String replayHeaders);

  /** Deletes those of the items that are not pending, and returns their number. */
  int delete(List<Item> items);

  /**
   * Returns the encoded {@link SharedState}, read consistently; empty if the outbox is not
   * installed. The outbox's relays and operators share that state. It says, for example, which
   * relay owns which buckets.
   */
  Optional<Versioned> state();

  /** Returns the encoded text of every {@link ParkedEntry}, read consistently. */
  List<String> entries();

  /**
   * Replaces the {@link SharedState} and changes parked entries ({@link ParkedEntry}) in one
   * compare-and-swap. Nothing is stored if the state has changed since it was read.
   *
   * @param state the new state, with a version one above the one that was read
   * @param entries the changed entries by name; an empty string deletes one
   * @return false if nothing was stored because of a concurrent change
   */
  boolean swap(Versioned state, Map<String, String> entries);

  /**
   * Follows the store's change feed, which reports new writes, until the feed fails or the thread
   * is interrupted. This method runs {@code signal} as soon as the feed is connected, and whenever
   * new events have been written.
   */
  void watch(Runnable signal) throws InterruptedException;

  /** A stored string, with a version that counts its changes. */
  record Versioned(long version, String text) {}
}
