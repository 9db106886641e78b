package org.outboxconnect.document.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.outboxconnect.storeadmin.OutboxAdmin;

/**
 * The operations on one outbox that differ between stores. Thread-safe. They throw the SDK's
 * exceptions.
 */
public interface EventCollection extends Definition {

  /**
   * Lists the durable, unpublished events of these buckets. The cursor may include the payload and
   * headers only for small events. Each event comes after the earlier unpublished events of its
   * aggregate. One run through this cursor is called a <i>pass</i>.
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
   * Like {@link #pending}, but only for the aggregates with the oldest events. It is called after a
   * pass that exceeded {@link #maxPass}, and so never reached the events with high sequence
   * numbers.
   */
  default Cursor pendingOfOldest(Set<Integer> buckets, boolean includesHeld) {
    return () -> null;
  }

  /** Finds, by an index, the oldest unpublished event that matches and is not a replay. */
  Optional<Item> oldest(Predicate<Item> matches);

  /**
   * Returns the events of these buckets that {@link #pending} may miss because of an invalid field,
   * as far as they are cheap to find.
   */
  default List<Item> suspects(Set<Integer> buckets) {
    return List.of();
  }

  /** Throws if new events cannot become durable, and so are invisible to reads. */
  default void requireDurable() {}

  /**
   * Marks those of the items that are still unpublished as held. A <i>held</i> event has to wait,
   * for example behind a parked event, so it is moved out of the range that normal polls read. An
   * implementation may leave any of the items unchanged.
   *
   * @param stateVersion the expected version of the {@link SharedState}. If {@link #hidesHeld} is
   *     true and the state has another version, nothing is changed
   */
  void hold(List<Item> items, long stateVersion);

  /** The held events of these buckets. Called only if the store {@link #hidesHeld}. */
  default Cursor held(Set<Integer> buckets) {
    return () -> null;
  }

  /** Whether relays of earlier releases cannot see held events, and so need a {@link Fence}. */
  default boolean hidesHeld() {
    return false;
  }

  /**
   * Checks that the login may mark events, without changing any event. If a privilege is missing,
   * it fails as {@link #mark} would.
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

  /** Marks events as published, and starts their time to live. */
  void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded);

  /**
   * Makes published events pending in this order, cancels their expiry, and returns their number.
   * It skips events that already have these replay headers.
   */
  int replay(List<Item> items, String replayHeaders);

  /** Deletes those of the items that are not pending, and returns their number. */
  int delete(List<Item> items);

  /**
   * Returns the encoded {@link SharedState}, read consistently; empty if the outbox is not
   * installed.
   */
  Optional<Versioned> state();

  /** Returns the encoded text of every {@link ParkedEntry}, read consistently. */
  List<String> entries();

  /**
   * Replaces the state and changes entries, unless the state has changed since it was read.
   *
   * @param state the new state, with a version one above the one that was read
   * @param entries the changed entries by name; an empty string deletes one
   * @return false if nothing was stored because of a concurrent change
   */
  boolean swap(Versioned state, Map<String, String> entries);

  /**
   * Follows the change feed until it fails or the thread is interrupted. It runs {@code signal} as
   * soon as it is connected, and whenever new events have been written.
   */
  void watch(Runnable signal) throws InterruptedException;

  /** A stored string, with a version that counts its changes. */
  record Versioned(long version, String text) {}
}
