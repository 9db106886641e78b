package org.outboxconnect.client.consumer.internal.tables;

import java.util.List;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.sql.internal.Table;

/**
 * Supplies the table names and key values with which SQL statements find the rows of one consumer.
 *
 * @param run a random number that is chosen each time the consumer starts. The consumer stores the
 *     number in each partition's row of {@code inbox_progress}, so that it can recognize the rows
 *     that it has written since its start. On PostgreSQL, the number is the first half of a UUID in
 *     that table's column {@code run}. The second half of the UUID is a digest of a message ID (see
 *     {@link ProgressTable#fingerprint}). That ID belongs to the first record that the current
 *     batch has from the partition
 */
record ConsumerRows(String consumer, InboxSchema schema, KeyPolicy policy, long run) {

  static final String PARTITION = " WHERE consumer = ? AND topic = ? AND partition_number = ?";
  static final String RECORD = PARTITION + " AND record_offset = ?";

  Table table(String suffix) {
    return schema.table().with(suffix);
  }

  List<?> key(TopicPartition partition) {
    return List.of(consumer, partition.topic(), partition.partition());
  }

  List<?> key(RecordPosition position) {
    return List.of(consumer, position.topic(), position.partition(), position.offset());
  }

  static @Nullable UUID uuid(@Nullable String text) {
    return text == null ? null : UUID.fromString(text);
  }
}
