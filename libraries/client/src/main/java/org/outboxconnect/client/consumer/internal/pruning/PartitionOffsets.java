package org.outboxconnect.client.consumer.internal.pruning;

import java.util.OptionalLong;

/**
 * A consumer group's offsets in a partition whose log runs from {@code start} to {@code end}. They
 * are used to decide whether old inbox rows can be pruned safely. Pruning is unsafe if the group
 * could read a record again whose inbox row has been pruned, because the consumer would then apply
 * that record twice.
 *
 * <p>The rows that are to be pruned were all written before a certain time. A record is
 * <em>young</em> if it was appended to the log after that time. None of those rows can belong to a
 * young record, so the group can safely read young records.
 *
 * @param firstYoung the offset of the first young record; empty if there is none
 */
record PartitionOffsets(
    int partition, long start, long end, OptionalLong committed, OptionalLong firstYoung) {

  boolean isEmpty() {
    return start == end;
  }

  /** The first offset that the group would read if it restarted now. */
  long position(OffsetReset reset) {
    long wanted = committed.orElse(-1);
    boolean known = start <= wanted && wanted <= end;
    if (known) {
      return wanted;
    }
    return reset.everything() ? start : end;
  }

  /**
   * Whether the group would read a record that is not young. Records are appended in the order of
   * their offsets, so exactly the records before {@code firstYoung} are not young.
   */
  boolean isBehind(OffsetReset reset) {
    long position = position(reset);
    return position < end && (firstYoung.isEmpty() || position < firstYoung.getAsLong());
  }
}
