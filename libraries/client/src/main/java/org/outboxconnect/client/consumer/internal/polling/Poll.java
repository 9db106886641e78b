package org.outboxconnect.client.consumer.internal.polling;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The result of one poll of Kafka.
 *
 * @param records the records of each partition that has any
 * @param epochs the leader epoch of the last record or transaction marker that the poll has read in
 *     each partition
 */
record Poll(
    Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records,
    Map<TopicPartition, Optional<Integer>> epochs) {

  void remove(TopicPartition partition) {
    records.remove(partition);
    epochs.remove(partition);
  }
}
