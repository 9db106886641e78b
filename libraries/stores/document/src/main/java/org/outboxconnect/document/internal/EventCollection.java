package org.outboxconnect.document.internal;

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
   * Durable, unpublished events of these buckets, without their content. Each comes after the
   * earlier unpublished events of its aggregate.
   *
   * @param wanted the cursor may omit other events, unless they precede a wanted one
   */
  Cursor pending(Set<Integer> buckets, Predicate<Item> wanted);

  /** The unpublished events in any order and possibly outdated, for the status. */
  default Cursor backlog() {
    return pending(StoredForm.ALL_BUCKETS, item -> true);
  }

  /** All events without their content, in any order. It may omit those that do not match. */
  Cursor scan(OutboxAdmin.Selection selection);

  /** Those that exist, read consistently, in any order. */
  List<Item> fetch(List<String> keys, boolean withContent);

  /** Marks events as published, and starts their time to live. */
  void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded);

  /**
   * Makes published events pending in this order, ends their time to live, and returns their
   * number. It skips those that have these headers already.
   */
  int replay(List<Item> items, String replayHeaders);

  /** Deletes those that are not pending, and returns their number. */
  int delete(List<Item> items);

  /** The shared state, read consistently; empty if the outbox is not installed. */
  Optional<Versioned> state();

  /** The texts of all parked entries, read consistently. */
  List<String> entries();

  /**
   * Atomically stores the state and changes entries, unless the state has changed.
   *
   * @param state with a version one above the one that was read
   * @param entries by name; an empty text deletes one
   * @return false if nothing was stored because of a concurrent change
   */
  boolean swap(Versioned state, Map<String, String> entries);

  /**
   * Follows the change feed until it fails or the thread is interrupted. It signals once it is
   * connected, and after new events.
   */
  void watch(Runnable signal) throws InterruptedException;

  /** A text and the number of its changes. */
  record Versioned(long version, String text) {}
}
