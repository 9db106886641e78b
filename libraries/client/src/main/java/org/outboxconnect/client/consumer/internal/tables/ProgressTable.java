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
 * Accesses the table {@code inbox_progress}, which has a row for each consumer and partition. The
 * row describes the last batch that the consumer began in the partition, and shows whether that
 * batch finished. It stores two offsets, {@code finished_to} and {@code started_to}. The records
 * from the first offset up to the second are <em>in flight</em>, which means that their processing
 * has begun but not finished. If a consumer finds records that an earlier process has left in
 * flight, that process has crashed or failed.
 *
 * <p>A <em>checkpoint</em> is an offset that {@code finished_to} is known to have reached. If
 * {@code finished_to} is later found below the checkpoint, the database has lost committed
 * transactions, for example in a restore.
 *
 * <p>A <em>run</em> is the life of one consumer instance, from its start to its stop.
 */
public interface ProgressTable {

  /**
   * A partition's state just before a new batch begins. The partition's row then still describes
   * the previous batch.
   *
   * @param unfinished the offsets from {@code finished_to} to {@code started_to}; 0 to 0 if the
   *     partition has no row
   * @param run two 64-bit values that are packed into a UUID; null if the partition has no row. The
   *     first value identifies the run that wrote the row. The second is the {@link
   *     ProgressTable#fingerprint} of the partition's first record in the previous batch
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
   * @param ranges the range of offsets that the batch covers in each partition. The range is empty
   *     for an assigned partition that has no records in this batch
   */
  List<Progress> begin(Map<TopicPartition, Range> ranges, List<Received> records)
      throws SQLException;

  /**
   * Advances each partition's {@code finished_to} to its offset in {@code ends}. This happens in
   * the transaction that applies or dead-letters the partition's records. On PostgreSQL, this
   * method also makes the commit of that transaction durable.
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

  /**
   * Records that this run has begun to process each partition's records from {@code finished_to} up
   * to the partition's offset in {@code ends}. Those records then count as in flight.
   */
  void mark(Map<TopicPartition, Long> ends) throws SQLException;

  /**
   * Whether the partition has reached the checkpoint under another topic name. A topic can get a
   * new name when it is mirrored to another Kafka cluster. The partition's progress is then still
   * stored under the old name. This method therefore examines the consumer's rows that have the
   * same partition number but another topic name. It returns true if {@code finished_to} is at or
   * beyond the checkpoint in one of those rows.
   */
  boolean hasReachedUnderOtherName(TopicPartition partition, long checkpoint) throws SQLException;

  /**
   * Whether the current transaction can advance the row that this run has written for the
   * partition. The result is false if a multi-tenant application runs the transaction in a tenant's
   * database or schema, which does not contain that row.
   */
  boolean isVisible(TopicPartition partition) throws SQLException;

  /**
   * Records that these partitions have no records in flight, so that an orderly stop does not look
   * like a crash. This method changes only the rows that this run has written.
   */
  void cancel(Set<TopicPartition> partitions) throws SQLException;

  /** Returns {@code finished_to} of each of the consumer's rows. */
  Map<TopicPartition, Long> read() throws SQLException;

  /**
   * Durably sets a partition's row for an {@code @Idempotent} listener, even to a lower offset.
   * Such a listener marks no records as in flight, and its rows have the run 0.
   */
  void set(TopicPartition partition, long finishedTo) throws SQLException;

  /** Whether the consumer's inbox has all these IDs. This method locks no row. */
  boolean hasApplied(Set<UUID> ids) throws SQLException;
}
