package org.outboxconnect.client.consumer.internal.pruning;

import java.util.OptionalLong;

/**
 * A group's offsets in a partition whose log runs from {@code start} to {@code end}.
 *
 * @param firstYoung the offset of the first <em>young</em> record, which means a record that was
 *     appended after the messages to prune were handled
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
   * order of their offsets, so all that follow a young one are young too.
   */
  boolean isBehind(OffsetReset reset) {
    long position = position(reset);
    return position < end && (firstYoung.isEmpty() || position < firstYoung.getAsLong());
  }
}
