package org.outboxconnect.client.consumer.internal.tables;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.StandardBackend;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/** Names and keys of one consumer's rows, on a database other than PostgreSQL. */
record ConsumerRows(String consumer, InboxSchema schema) {

  static final String PARTITION = " WHERE consumer = ? AND topic = ? AND partition_number = ?";
  static final String RECORD = PARTITION + " AND record_offset = ?";

  static Sql sql(Connection connection) throws SQLException {
    return StandardBackend.sql(connection);
  }

  Table table(String suffix) {
    return schema.table().with(suffix);
  }

  List<?> key(TopicPartition partition) {
    return List.of(consumer, partition.topic(), partition.partition());
  }

  List<?> key(RecordPosition position) {
    return List.of(consumer, position.topic(), position.partition(), position.offset());
  }

  /** Another instance has inserted the row first, so the transaction runs again. */
  static void requireInserted(boolean inserted) throws SQLException {
    if (!inserted) {
      throw new SQLException(
          "Another instance has the same partition", SqlFailure.CONFLICT.sqlState());
    }
  }

  static @Nullable UUID uuid(@Nullable String text) {
    return text == null ? null : UUID.fromString(text);
  }
}
