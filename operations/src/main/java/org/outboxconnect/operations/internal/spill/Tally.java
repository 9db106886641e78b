package org.outboxconnect.operations.internal.spill;

/** What a spill has committed for one slot. It stays true if a later step fails. */
final class Tally {
  /** Events that have left the slot. */
  long moved;

  /** Events that stay in the slot, and now have a safety copy. */
  long copied;

  /** About how much WAL that has written. */
  long walBytes;
}
