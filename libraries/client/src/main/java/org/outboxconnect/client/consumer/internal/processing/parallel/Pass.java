package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.List;
import org.apache.kafka.common.TopicPartition;

/**
 * A sequence of {@code count} finished records of one partition that {@code inbox_progress} has not
 * passed yet. The caller makes the table pass them by storing the offset {@code end}. The caller
 * may do so only if the table's offset is still at or beyond {@code checkpoint}, and the inbox
 * still has a row for each record in {@code rows}. As for a {@link Task}, these checks detect a
 * restore of the database.
 */
record Pass<R>(PartitionWindow<R> window, int count, long end, long checkpoint, List<R> rows) {

  TopicPartition partition() {
    return window.partition;
  }
}
