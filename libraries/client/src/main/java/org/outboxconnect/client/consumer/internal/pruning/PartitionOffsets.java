package org.outboxconnect.client.consumer.internal.pruning;

import java.util.OptionalLong;

/**
 * A consumer group's offsets in a partition whose log runs from {@code start} to {@code end}. They
 * are used to decide whether old inbox rows can be pruned safely. If the group read a record again
 * after the record's inbox row had been pruned, the consumer would apply the record twice.
 *
 * <p>The rows that are to be pruned were all written before a certain time. A record is
 * <em>young</em> if it was appended to the log after that time. A record's inbox row is written
 * only after the record was appended, so the row of a young record is not among the rows to be
 * pruned. The group can therefore safely read young records.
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
