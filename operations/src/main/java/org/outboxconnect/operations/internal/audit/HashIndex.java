package org.outboxconnect.operations.internal.audit;

import java.util.function.IntPredicate;

/**
 * A hash table with open addressing that maps hashes to positions in the caller's arrays. It needs
 * six bytes per entry. It does not store the keys, so the caller passes a test to {@link #find}
 * that recognizes the wanted entry.
 */
final class HashIndex {

  static final int NONE = -1;

  private final int[] slots;

  HashIndex(int capacity) {
    slots = new int[capacity + capacity / 2 + 1];
  }

  void add(long hash, int value) {
    int slot = firstSlot(hash);
    while (slots[slot] != 0) {
      slot = (slot + 1) % slots.length;
    }
    slots[slot] = value + 1;
  }

  /**
   * Looks up a hash, and returns the first candidate value that {@code matches} accepts. Returns
   * {@link #NONE} if there is no such value.
   */
  int find(long hash, IntPredicate matches) {
    for (int slot = firstSlot(hash); slots[slot] != 0; slot = (slot + 1) % slots.length) {
      if (matches.test(slots[slot] - 1)) {
        return slots[slot] - 1;
      }
    }
    return NONE;
  }

  /**
   * Returns the index in {@code slots} at which the search for a hash starts. It mixes the bits
   * first, because the hashes come from IDs that can be consecutive, and would then cluster in one
   * part of the table.
   */
  private int firstSlot(long hash) {
    long mixed = (hash ^ (hash >>> 32)) * 0x9E3779B97F4A7C15L;
    return (int) (((mixed >>> 32) * slots.length) >>> 32);
  }
}
