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
 *     that it has written since its start. On PostgreSQL, the table's column {@code run} is a UUID,
 *     of which this number is only the first half. The second half holds an unrelated value, which
 *     {@link ProgressTable#fingerprint} describes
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
