package org.outboxconnect.operations.internal.spill;

/**
 * Counts what a spill has committed for one slot. The counts stay correct if a later step fails.
 */
final class Tally {
  /** Events that have left the slot. */
  long moved;

  /** Events that stay in the slot, and now have a safety copy. */
  long copied;

  /** The approximate bytes of WAL that the spill has written. */
  long walBytes;
}
