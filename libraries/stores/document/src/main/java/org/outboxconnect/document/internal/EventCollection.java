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
   * Lists the durable, unpublished events of these buckets. Only short events may include their payload and headers. Each event comes after the earlier unpublished events of its aggregate. One run through this cursor is called a <i>pass</i>.
   *
   * @param includesHeld if false, the cursor may omit held events
   * @param wanted the cursor may omit other events, unless they precede a wanted one
   */
  Cursor pending(Set<Integer> buckets, boolean includesHeld, Predicate<Item> wanted);

  /** How long a cursor of {@link #pending} stays valid. */
  default Duration maxPass() {
    return Duration.ofMinutes(50);
  }

  /**
   * Like {@link #pending}, but only for the aggregates with the oldest events. It is called after a pass that exceeded {@link #maxPass}, and so never reached the events with high sequence numbers.
   */
  default Cursor pendingOfOldest(Set<Integer> buckets, boolean includesHeld) {
    return () -> null;
  }

  /** Finds, by an index, the oldest unpublished event that matches and is not a replay. */
  Optional<Item> oldest(Predicate<Item> matches);

  /**
   * Returns the events of these buckets that {@link #pending} may miss because of an invalid field, as far as they are cheap to find.
   */
  default List<Item> suspects(Set<Integer> buckets) {
    return List.of();
  }

  /** Throws if new events cannot become durable, and so are invisible to reads. */
  default void requireDurable() {}

  /**
   * Marks those of the items that are still unpublished as held. It may leave any of them
   * unchanged.
   *
   * @param stateVersion the expected version of the {@link SharedState}. If {@link #hidesHeld} is true and the state has another version, nothing is changed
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

  /** Fails as {@link #mark} would for a missing privilege, without changing an event. */
  default void rehearse() {}

  /** The unpublished events in any order and possibly outdated, for the status. */
  default Cursor backlog() {
    return pending(StoredForm.ALL_BUCKETS, true, item -> true);
  }

  /**
   * All events without their content, in any order. It may omit those that do not match the
   * selection.
   */
  Cursor scan(OutboxAdmin.Selection selection);

  /** Reads the items with these keys consistently, and returns those that exist, in any order. */
  List<Item> fetch(List<String> keys, boolean withContent);

  /** Marks events as published, and starts their time to live. */
  void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded);

  /**
   * Makes published events pending in this order, ends their time to live, and returns their
   * number. It skips events that already have these replay headers.
   */
  int replay(List<Item> items, String replayHeaders);

  /** Deletes those of the items that are not pending, and returns their number. */
  int delete(List<Item> items);

  /** The shared state, read consistently; empty if the outbox is not installed. */
  Optional<Versioned> state();

  /** The texts of all parked entries, read consistently. */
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
   * Follows the change feed until it fails or the thread is interrupted. It signals once it is
   * connected, and after new events.
   */
  void watch(Runnable signal) throws InterruptedException;

  /** A stored string, with a version that counts its changes. */
  record Versioned(long version, String text) {}
}
