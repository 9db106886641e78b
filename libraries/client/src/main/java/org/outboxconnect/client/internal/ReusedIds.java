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

  /**
   * Creates the detector. The hint is appended to the warning, and tells the user how to give each
   * record a distinct ID.
   */
  public ReusedIds(String hint) {
    this.hint = hint;
  }

  /**
   * Remembers a record's ID and checksum, and warns if a recent record had the same ID but another
   * checksum. The caller chooses how to compute the checksum from the record's content.
   */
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
