package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Restored;

/**
 * Table {@code inbox_progress}: the last batch of each partition, and whether it finished. The
 * records from the offset {@code finished_to} up to {@code started_to} are <em>in flight</em>,
 * which means that their processing has begun but not finished. A <em>run</em> is one start of a
 * consumer. A <em>checkpoint</em> is an offset that {@code finished_to} is known to have reached.
 */
public interface ProgressTable {

  /**
   * A partition's state before a batch.
   *
   * @param unfinished the offsets from {@code finished_to} to {@code started_to}; 0 to 0 if the
   *     partition has no row
   * @param run identifies the run that wrote the row. Its second half is the {@link
   *     ProgressTable#fingerprint} of that batch's first message. Null if the partition has no row
   * @param interrupted whether a process crashed or failed with some of these records in flight
   * @param anyParked false if {@code inbox_parked} is empty, which saves looking up the keys
   */
  record Progress(
      TopicPartition partition,
      Range unfinished,
      @Nullable UUID run,
      boolean interrupted,
      boolean anyParked) {

    /** Whether this very message, not just its offset, was the only one in flight. */
    public boolean isOnly(Received record) {
      long offset = record.raw().offset();
      return partition.equals(record.partition())
          && unfinished.equals(new Range(offset, offset + 1))
          && run != null
          && run.getLeastSignificantBits() == fingerprint(record);
    }
  }

  /** Returns a 64-bit digest of the message's ID, which identifies it in a row; 0 without an ID. */
  static long fingerprint(Received record) {
    UUID id = record.messageId();
    return id == null ? 0 : id.getMostSignificantBits() ^ id.getLeastSignificantBits();
  }

  /** The fingerprint of each partition's first record. */
  static Map<TopicPartition, Long> firstFingerprints(List<Received> records) {
    Map<TopicPartition, Long> firsts = new HashMap<>();
    records.forEach(
        record -> firsts.computeIfAbsent(record.partition(), any -> fingerprint(record)));
    return firsts;
  }

  /**
   * Marks the records as in flight, and returns the previous state of each partition.
   *
   * @param ranges the offsets of the records; the range is empty for an assigned partition that has
   *     no records in this batch
   */
  List<Progress> begin(Map<TopicPartition, Range> ranges, List<Received> records)
      throws SQLException;

  /**
   * Advances {@code finished_to} of the partitions, in the transaction that applies or dead-letters
   * their records. It also makes the commit of that transaction durable.
   *
   * @throws Restored if a row is missing or below its checkpoint: the database has lost
   *     transactions since the batch began, and the next batch determines where to resume
   */
  void finish(Map<TopicPartition, Long> ends, ToLongFunction<TopicPartition> checkpoint)
      throws SQLException;

  /** Whether the partition's row is at or beyond the checkpoint. It does not lock the row. */
  boolean hasReached(TopicPartition partition, long checkpoint) throws SQLException;

  /** Marks the records from {@code finished_to} up to these offsets as in flight in this run. */
  void mark(Map<TopicPartition, Long> ends) throws SQLException;

  /**
   * Whether a partition with this number has reached the checkpoint under another topic name. A
   * topic can get a new name when it is mirrored to another Kafka cluster.
   */
  boolean hasReachedUnderOtherName(TopicPartition partition, long checkpoint) throws SQLException;

  /**
   * Whether this transaction can advance this run's row of the partition. It cannot if it runs in a
   * tenant's database or schema, because the row does not exist there.
   */
  boolean isVisible(TopicPartition partition) throws SQLException;

  /** Removes this run's in-flight marks, so that an orderly stop does not look like a crash. */
  void cancel(Set<TopicPartition> partitions) throws SQLException;
}
