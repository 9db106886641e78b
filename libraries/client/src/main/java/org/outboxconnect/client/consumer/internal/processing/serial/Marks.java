package org.outboxconnect.client.consumer.internal.processing.serial;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.retry.Pauses;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;

/** Changes the in-flight marks that {@link BatchProcessor} keeps in {@code inbox_progress}. */
record Marks(ConsumerDatabase database, Pauses pauses) {

  /** Returns the offset after each partition's last record. */
  static Map<TopicPartition, Long> ends(List<Received> records) {
    Map<TopicPartition, Long> ends = new HashMap<>();
    records.forEach(record -> ends.put(record.partition(), record.raw().offset() + 1));
    return ends;
  }

  /** Makes the mark of each record's partition end after these records; see {@link Recovery}. */
  void narrowTo(List<Received> records) {
    if (!records.isEmpty()) {
      database.execute(tables -> tables.progress().mark(ends(records)));
    }
  }

  /**
   * Removes the marks of these partitions. A partition whose record is waiting for its next attempt
   * keeps its mark, so that the partition's next owner continues the count of attempts.
   */
  void cancel(Set<TopicPartition> partitions) {
    Set<TopicPartition> idle = new HashSet<>(partitions);
    idle.removeIf(pauses::hasAttempts);
    if (!idle.isEmpty()) {
      database.execute(tables -> tables.progress().cancel(idle));
    }
  }

  /** Returns the statements that move the start of the marks to these offsets. */
  static ConsumerDatabase.Write finish(
      Batch batch, Recovery recovery, Map<TopicPartition, Long> ends) {
    return tables -> {
      List<Received> counted = recovery.mayHaveAttempts(ends);
      if (!counted.isEmpty()) {
        tables.attempts().delete(counted);
      }
      tables.progress().finish(ends, batch::checkpoint);
    };
  }
}
