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
 * Accesses the table {@code inbox_progress}, which records a consumer's last batch of each
 * partition, and whether that batch finished. A partition's row stores two offsets. The records
 * from {@code finished_to} up to {@code started_to} are <em>in flight</em>, which means that their
 * processing has begun but not finished. If a consumer finds records that an earlier process has
 * left in flight, that process has crashed or failed.
 *
 * <p>A <em>checkpoint</em> is an offset that {@code finished_to} is known to have reached. If
 * {@code finished_to} is later found below the checkpoint, the database has lost committed
 * transactions, for example in a restore.
 *
 * <p>A <em>run</em> is the life of one consumer instance, from its start to its stop.
 */
public interface ProgressTable {

  /**
   * A partition's state before a batch.
   *
   * @param unfinished the offsets from {@code finished_to} to {@code started_to}; 0 to 0 if the
   *     partition has no row
   * @param run a UUID whose first half identifies the run that wrote the row. Its second half is
   *     the {@link ProgressTable#fingerprint} of the first message in the batch that the row
   *     describes. Null if the partition has no row
   * @param interrupted whether the new batch contains records that an earlier process left in
   *     flight when it crashed or failed
   * @param anyParked whether {@code inbox_parked} may hold dead letters of this consumer. If it is
   *     false, the caller need not check whether the batch's keys have dead letters
   */
  record Progress(
      TopicPartition partition,
      Range unfinished,
      @Nullable UUID run,
      boolean interrupted,
      boolean anyParked) {

    /**
     * Whether the given record was the only record of its partition that was in flight. Both its
     * offset and the fingerprint of its message ID must match the stored row, so another message at
     * the same offset does not count.
     */
    public boolean isOnly(Received record) {
      long offset = record.raw().offset();
      return partition.equals(record.partition())
          && unfinished.equals(new Range(offset, offset + 1))
          && run != null
          && run.getLeastSignificantBits() == fingerprint(record);
    }
  }

  /**
   * Returns a 64-bit digest of the record's message ID, or 0 if the record has no ID. A row stores
   * this digest to identify the first message of its batch.
   */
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
   * their records. On PostgreSQL, this method also makes the commit of that transaction durable.
   *
   * @throws Restored if a partition's row is missing, or its {@code finished_to} is below the
   *     checkpoint. This means that the database has lost transactions since the batch began. The
   *     consumer determines where to resume when it begins the next batch
   */
  void finish(Map<TopicPartition, Long> ends, ToLongFunction<TopicPartition> checkpoint)
      throws SQLException;

  /**
   * Whether the partition's {@code finished_to} is at or beyond the checkpoint. This method does
   * not lock the row.
   */
  boolean hasReached(TopicPartition partition, long checkpoint) throws SQLException;

  /** Marks the records from {@code finished_to} up to these offsets as in flight in this run. */
  void mark(Map<TopicPartition, Long> ends) throws SQLException;

  /**
   * Whether the consumer has a row with the same partition number but another topic name, whose
   * {@code finished_to} is at or beyond the checkpoint. A topic can get a new name when it is
   * mirrored to another Kafka cluster. The partition's progress is then still stored under the old
   * name.
   */
  boolean hasReachedUnderOtherName(TopicPartition partition, long checkpoint) throws SQLException;

  /**
   * Whether the current transaction can advance the row that this run has written for the
   * partition. The result is false if a multi-tenant application runs the transaction in a tenant's
   * database or schema, which does not contain that row.
   */
  boolean isVisible(TopicPartition partition) throws SQLException;

  /**
   * Empties the range of offsets in flight in this run's rows of these partitions, so that an
   * orderly stop does not look like a crash.
   */
  void cancel(Set<TopicPartition> partitions) throws SQLException;
}
