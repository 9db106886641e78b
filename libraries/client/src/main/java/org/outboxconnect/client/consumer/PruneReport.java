package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

/**
 * What {@link InboxPruner#prune()} did. Immutable.
 *
 * @param check the preceding safety check; if it did not allow pruning, nothing was deleted
 * @param deleted number of messages that are gone
 * @param batches number of transactions that deleted any
 * @param complete whether nothing older than the cutoff was left to delete; false if it was refused
 *     or stopped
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
