package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.Range;

/** Prepares {@code inbox_parked} for offsets that Kafka uses again after truncating its log. */
public final class ReusedOffsets {

  private ReusedOffsets() {}

  /**
   * Moves the dead letters of the truncated records to negative offsets, as for a recreated topic.
   * A dead letter blocks only records at higher offsets. Suppose that the dead letter of a key has
   * offset 18, and that the log is truncated at 10. If the row stayed, a new record of that key at
   * offset 12 would be applied before the dead letter.
   *
   * @param end the first offset that the log has lost
   */
  public static void vacate(ParkedTable parked, TopicPartition partition, long end)
      throws SQLException {
    Optional<RecordPosition> first =
        parked.rows(List.of(), Map.of(partition, new Range(end, Long.MAX_VALUE))).stream()
            .map(ParkedTable.Row::position)
            .min(Comparator.comparingLong(RecordPosition::offset));
    if (first.isPresent()) {
      parked.move(first.get());
    }
  }
}
