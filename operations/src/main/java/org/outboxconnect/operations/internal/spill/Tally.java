package org.outboxconnect.operations.internal.spill;

/**
 * Counts the work that a spill has done for one slot. A <i>spill</i> is a run of {@code outboxctl
 * spill}, which moves the events of a stalled slot into a table so that PostgreSQL can release the
 * WAL.
 *
 * <p>Only committed work is counted, so the counts stay correct if a later step of the spill fails.
 */
final class Tally {
  /** The number of events that the spill has moved from the slot into a table. */
  long moved;

  /**
   * The number of events that stay in the slot, and of which the spill has stored a safety copy. A
   * safety copy is a table row from which the event can be restored if the slot is lost. The spill
   * stores such copies if an unavailable standby keeps it from advancing the slot.
   */
  long copied;

  /** The approximate bytes of WAL that the spill has written. */
  long walBytes;
}
