package org.outboxconnect.smt.internal.row;

import java.util.function.IntFunction;

/**
 * A small cache without keys. Callers find an entry by scanning all entries, which is quicker than
 * computing the cached value again. The newest entry comes first, and the oldest is evicted.
 *
 * <p>Thread-safe, but if two threads add at once, one entry may be lost.
 *
 * @param <E> the type of the entries
 */
final class LastFew<E> {

  /**
   * The maximum number of entries. The cache is used for the schemas of tables, and a connector
   * needs fewer entries than this: it reads a table or two, each with one schema at a time.
   */
  static final int CAPACITY = 16;

  private final IntFunction<E[]> array;
  private volatile E[] entries; // add() replaces the array, and never changes it

  /**
   * Creates an empty cache. The argument creates an array of entries with a given length, for
   * example {@code Entry[]::new}.
   */
  LastFew(IntFunction<E[]> array) {
    this.array = array;
    this.entries = array.apply(0);
  }

  /** Returns all entries, newest first. The caller must not change the array. */
  E[] entries() {
    return entries;
  }

  /** Adds an entry. */
  void add(E entry) {
    E[] before = entries;
    E[] after = array.apply(Math.min(before.length + 1, CAPACITY));
    after[0] = entry;
    System.arraycopy(before, 0, after, 1, after.length - 1);
    entries = after;
  }
}
