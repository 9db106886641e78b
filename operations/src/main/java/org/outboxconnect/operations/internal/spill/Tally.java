package org.outboxconnect.operations.internal.spill;

/**
 * Counts the work that a spill has done for one slot. Only committed work is counted, so the counts
 * stay correct if a later step of the spill fails.
 */
final class Tally {
  /** The number of events that the spill has moved from the slot into a table. */
  long moved;

  /**
   * The number of events that stay in the slot, and of which the spill has stored a safety copy.
   */
  long copied;

  /** The approximate bytes of WAL that the spill has written. */
  long walBytes;
}
