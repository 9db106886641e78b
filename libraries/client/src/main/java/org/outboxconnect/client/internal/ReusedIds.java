package org.outboxconnect.client.internal;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * Warns, once for each topic, when a record has the same ID as a recent record, but different
 * content. The inbox skips such a record as a duplicate. This class remembers up to 4,096 IDs.
 * Thread-safe.
 */
public final class ReusedIds {
  private static final Logger LOG = System.getLogger(ReusedIds.class.getName());
  private static final int SLOTS = 4096;

  private final UUID[] ids = new UUID[SLOTS];
  private final int[] checksums = new int[SLOTS];
  private final Set<String> reportedTopics = new HashSet<>();
  private final String hint;

  /** Creates the detector. The hint says how to give the records identities of their own. */
  public ReusedIds(String hint) {
    this.hint = hint;
  }

  /** Notes a record, with any checksum of its content. */
  public synchronized void note(UUID id, int checksum, String topic, int partition, long offset) {
    int slot = id.hashCode() & (SLOTS - 1);
    if (id.equals(ids[slot]) && checksum != checksums[slot] && reportedTopics.add(topic)) {
      LOG.log(
          Level.WARNING,
          "Record %s-%d@%d has the ID of an earlier record, but other content, and is skipped as a duplicate. This is logged once for the topic. [Hint: %s]"
              .formatted(topic, partition, offset, hint));
    }
    ids[slot] = id;
    checksums[slot] = checksum;
  }
}
