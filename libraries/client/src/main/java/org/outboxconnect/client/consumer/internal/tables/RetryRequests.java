package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.Collection;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Identity;

/** Column {@code inbox_parked.retry}, through which operators request a redrive. */
public interface RetryRequests {

  /**
   * The most records that one call of {@link #claim} returns. This limits the memory that their
   * redrive needs, and how long it delays new records.
   */
  int MAX_CLAIMED = 10_000;

  /**
   * Marks the requested records of these partitions as running, and returns them. Commit this
   * before the attempts, so that a record that crashes the process is not retried at each start.
   *
   * <p>The result includes the later dead letters of the same key that wait behind a requested
   * record. If they were left out, a dead letter that arrived after the request would stay, and
   * would block its key again.
   *
   * @param all whether to begin by requesting every record for which a retry could succeed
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
