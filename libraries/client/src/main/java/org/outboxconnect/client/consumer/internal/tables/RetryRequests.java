package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.Collection;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Identity;

/** Column {@code inbox_parked.retry}, through which operators request a redrive. */
public interface RetryRequests {

  /**
   * The most records that one round claims. This bounds its memory, and how long it delays new
   * records.
   */
  int MAX_CLAIMED = 10_000;

  /**
   * Marks the requested records of these partitions as running, and returns them. Commit this
   * before the attempts, so that a record that crashes the process is not retried at each start.
   *
   * <p>The result includes the later dead letters of the same key that wait behind a requested record. If they were left out, a dead letter that arrived after the request would stay, and would block its key again.
   *
   * @param all whether to begin by requesting every record for which a retry could succeed
   */
  Set<Identity> claim(Collection<TopicPartition> partitions, boolean all) throws SQLException;

  /** The number of claimed records that are still dead letters. */
  long running(Collection<TopicPartition> partitions) throws SQLException;

  /** Ends the claim on the records that were not applied. */
  void finish(Collection<TopicPartition> partitions) throws SQLException;

  /** Leaves the claimed records to the next round, or to the next owner of their partitions. */
  void postpone(Collection<TopicPartition> partitions) throws SQLException;
}
