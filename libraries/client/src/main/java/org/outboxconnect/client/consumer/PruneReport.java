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

  /**
   * Whether the safety check refused the run, so that nothing was deleted. The check refuses unless
   * it can rule out that Kafka redelivers a message whose inbox row would be deleted.
   */
  public boolean refused() {
    return !check.allowed();
  }
}
