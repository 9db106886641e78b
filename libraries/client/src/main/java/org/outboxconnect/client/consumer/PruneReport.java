package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

/**
 * What {@link InboxPruner#prune()} did. Immutable.
 *
 * @param check the preceding safety check; if it did not allow pruning, nothing was deleted
 * @param deleted the number of inbox rows that were deleted
 * @param batches the number of transactions that deleted at least one row
 * @param complete true if the run ended because no row older than {@link PruneCheck#cutoff} was
 *     left to delete; false if the check refused the run, or if the run was stopped
 */
public record PruneReport(PruneCheck check, long deleted, int batches, boolean complete) {

  /** Requires a non-null check. */
  public PruneReport {
    requireNonNull(check, "check");
  }

  /** Whether nothing was deleted because a message could be redelivered. */
  public boolean refused() {
    return !check.allowed();
  }
}
