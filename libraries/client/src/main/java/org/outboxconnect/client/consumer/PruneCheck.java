package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.List;

/**
 * What {@link InboxPruner#check()} found. Immutable.
 *
 * @param cutoff messages that were handled before may go, by the clock of the database
 * @param reasons why nothing is deleted; empty if it may be
 */
public record PruneCheck(Instant cutoff, List<PruneReason> reasons) {

  /** Checks that both parts are there. */
  public PruneCheck {
    requireNonNull(cutoff, "cutoff");
    reasons = List.copyOf(reasons);
  }

  /** Whether no message that is deleted now can come again. */
  public boolean allowed() {
    return reasons.isEmpty();
  }
}
