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
 * @param run a random number that is chosen each time the consumer starts. It shows which start of
 *     the consumer has written a partition's row in {@code inbox_progress}. On PostgreSQL, it is
 *     the first half of the UUID in the column {@code run}. The second half is the {@link
 *     ProgressTable#fingerprint}, a digest of the message ID, of the partition's first record in
 *     the polled batch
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
