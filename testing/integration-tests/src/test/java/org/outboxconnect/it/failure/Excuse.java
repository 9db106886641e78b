package org.outboxconnect.it.failure;

/**
 * Why a committed event may be missing.
 *
 * @param reportedGap what {@code outbox_status.possible_gap} showed afterwards; empty if nothing
 */
public record Excuse(Reason reason, String reportedGap) {

  /** The exceptions in {@code docs/guarantees.md}. */
  public enum Reason {
    /** A restore or promotion has undone the commit. */
    COMMIT_UNDONE,
    /** A transient event was undelivered when its slot was dropped or invalidated. */
    SLOT_LOST,
    /** A transient event was written while the publication changed. */
    PUBLICATION_RACE
  }
}
