package org.outboxconnect.client.consumer.internal.pruning;

import java.util.OptionalLong;

/**
 * A consumer group's offsets in a partition whose log runs from {@code start} to {@code end}. They
 * are used to decide whether old inbox rows can be pruned safely.
 *
 * @param firstYoung the offset of the first <em>young</em> record. A record is young if it was
 *     appended to the log after the inbox rows that are to be pruned were written, so none of those
 *     rows belongs to it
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
   * Whether the group would read a record before {@code firstYoung}. Records are appended in the
   * order of their offsets, so all records after a young record are young too.
   */
  boolean isBehind(OffsetReset reset) {
    long position = position(reset);
    return position < end && (firstYoung.isEmpty() || position < firstYoung.getAsLong());
  }
}
