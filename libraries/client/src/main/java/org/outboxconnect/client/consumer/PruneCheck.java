package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.List;

/**
 * What {@link InboxPruner#check()} found. Immutable.
 *
 * @param cutoff a time on the database's clock. Pruning deletes the inbox rows of the messages that
 *     were handled before this time
 * @param reasons why nothing may be deleted; empty if pruning is allowed
 */
public record PruneCheck(Instant cutoff, List<PruneReason> reasons) {

  /** Requires a non-null cutoff, and copies the reasons. */
  public PruneCheck {
    requireNonNull(cutoff, "cutoff");
    reasons = List.copyOf(reasons);
  }

  /**
   * Whether pruning is safe. It is safe if Kafka cannot redeliver any of the messages whose inbox
   * rows would be deleted.
   */
  public boolean allowed() {
    return reasons.isEmpty();
  }
}
