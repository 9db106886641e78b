package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.Collection;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Identity;

/**
 * Accesses the column {@code retry} of {@code inbox_parked}, the table that has a row for each dead
 * letter. A <i>redrive</i> is another attempt to apply a dead letter. An operator requests a
 * redrive by setting the column to {@code requested}. The consumer then <em>claims</em> the record
 * by setting the column to {@code running}.
 */
public interface RetryRequests {

  /**
   * The most records that one call of {@link #claim} returns. This limits the memory that their
   * redrive needs, and how long it delays new records.
   */
  int MAX_CLAIMED = 10_000;

  /**
   * Claims the dead letters of these partitions for which a retry has been requested, and returns
   * them. The caller must commit the claim before it processes the records. Otherwise, a record
   * that crashes the process would still be marked as requested, and would be retried after every
   * restart.
   *
   * <p>By default, while a key has a dead letter, the consumer dead-letters the key's later records
   * too, to preserve their order. This method also claims those later records. Suppose that an
   * operator requests a retry of the dead letter A. Before the retry, record B of the same key
   * arrives, and is dead-lettered behind A. If only A were claimed, B would remain a dead letter,
   * and so every new record of the key would still be dead-lettered.
   *
   * @param all whether to first request a retry of all dead letters that could succeed. A scheduled
   *     redrive passes true
   */
  Set<Identity> claim(Collection<TopicPartition> partitions, boolean all) throws SQLException;

  /** The number of claimed records that are still dead letters. */
  long running(Collection<TopicPartition> partitions) throws SQLException;

  /** Ends the claim on the records that were not applied. */
  void finish(Collection<TopicPartition> partitions) throws SQLException;

  /**
   * Marks the claimed records as requested again, so that this consumer, or the next owner of their
   * partitions, claims them later.
   */
  void postpone(Collection<TopicPartition> partitions) throws SQLException;
}
