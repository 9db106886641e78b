package org.outboxconnect.client.consumer.internal.processing.parallel;

import org.jspecify.annotations.Nullable;

/**
 * Decides which partitions may be read, so that the {@link OpenPartitions} stay within a {@link
 * Limit}. Each assigned partition has an equal <em>share</em> of the limit, and can borrow what the
 * others do not use. Not thread-safe.
 *
 * <p>The limit is kept by pausing partitions early. A poll is then kept whole, even if it exceeds
 * the limit, because its records are already in memory, and seeking back would discard all that the
 * consumer has fetched for their partition. Only a poll that arrives when the limit is already used
 * up is cut.
 */
final class ReadAhead {

  /** The part of the limit up to which a partition may read beyond its share. */
  private static final double FOR_BORROWERS = 0.8;

  /** The part of the limit up to which a partition may read within its share. */
  private static final double FOR_OWNERS = 0.9;

  /**
   * The part of its share that a partition may use even if the others have used up the limit. They
   * may hold it for long, behind records that wait.
   */
  private static final double RESERVE = 0.1;

  /** How many records and bytes a consumer may hold in memory. */
  record Limit(int records, long bytes) {}

  private final Limit limit;
  private int assigned = 1;
  private long records;
  private long bytes;
  private boolean wasUsedUp;

  ReadAhead(Limit limit) {
    this.limit = limit;
  }

  /** Adds the window's current records to the total. */
  void include(PartitionWindow<?> window) {
    records += window.size();
    bytes += window.bytes();
  }

  /** Subtracts the window's current records from the total. */
  void exclude(PartitionWindow<?> window) {
    records -= window.size();
    bytes -= window.bytes();
  }

  /**
   * Whether a partition may be read without using its reserve.
   *
   * @param window the partition's records, or null if it has not been read yet
   */
  boolean hasRoom(@Nullable PartitionWindow<?> window) {
    return isTotalBelow(isBelow(window, 1) ? FOR_OWNERS : FOR_BORROWERS);
  }

  /** Whether enough of a partition's reserve is free to be worth a fetch. */
  boolean hasReserve(@Nullable PartitionWindow<?> window) {
    return isBelow(window, RESERVE / 2);
  }

  void beginPoll(int assignedPartitions) {
    assigned = Math.max(1, assignedPartitions);
    wasUsedUp = !isTotalBelow(1);
  }

  /** Whether a partition may keep one more record of the current poll. */
  boolean keeps(PartitionWindow<?> window) {
    return !wasUsedUp || isBelow(window, RESERVE);
  }

  private boolean isTotalBelow(double partOfLimit) {
    return records < partOfLimit * limit.records && bytes < partOfLimit * limit.bytes;
  }

  private boolean isBelow(@Nullable PartitionWindow<?> window, double partOfShare) {
    return window == null
        || (window.size() < partOfShare * limit.records / assigned
            && window.bytes() < partOfShare * limit.bytes / assigned);
  }
}
