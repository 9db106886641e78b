package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

/**
 * What {@link InboxPruner#prune()} did. Immutable.
 *
 * @param check what it had found before; if that isn't allowed, nothing was deleted
 * @param deleted number of messages that are gone
 * @param batches number of transactions that deleted any
 * @param complete whether nothing older than the cutoff was left to delete; false if it was refused
 *     or stopped
 */
public record PruneReport(PruneCheck check, long deleted, int batches, boolean complete) {

  /** Checks that the check is there. */
  public PruneReport {
    requireNonNull(check, "check");
  }

  /** Whether nothing was deleted because a message could come again. */
  public boolean refused() {
    return !check.allowed();
  }
}
