package org.outboxconnect.it.failure;

/**
 * Allows the event of a commit that a restore or promotion has undone to be missing. That is the
 * only exception in {@code docs/guarantees.md}.
 *
 * @param reportedGap what {@code outbox_status.possible_gap} showed afterwards; empty if nothing
 */
public record Excuse(String reportedGap) {}
