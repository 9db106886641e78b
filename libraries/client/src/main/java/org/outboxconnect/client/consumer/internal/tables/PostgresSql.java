package org.outboxconnect.client.consumer.internal.tables;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.Queries.RowMapper;

/**
 * Runs statements in the inbox's schema. If a parameter is a {@link List}, each of its elements is
 * bound as a separate parameter.
 */
record PostgresSql(Connection connection, InboxSchema schema) {

  /** A parameter that is bound as one SQL array, whose elements have the given SQL type. */
  record Column(String type, List<?> values) {
    static <T> Column of(String type, Collection<T> rows, Function<T, Object> value) {
      return new Column(type, rows.stream().map(value).toList());
    }
  }

  /** Converts the partitions to two array parameters: the topics and the partition numbers. */
  static List<Column> partitions(Collection<TopicPartition> partitions) {
    return List.of(
        Column.of("text", partitions, TopicPartition::topic),
        Column.of("int4", partitions, TopicPartition::partition));
  }

  /**
   * Converts the ranges to four array parameters: the topics, the partition numbers, the first
   * offsets and the end offsets.
   */
  static List<?> ranges(Map<TopicPartition, Range> ranges) {
    return List.of(
        partitions(ranges.keySet()),
        Column.of("int8", ranges.values(), Range::first),
        Column.of("int8", ranges.values(), Range::end));
  }

  <T> List<T> query(String sql, RowMapper<T> mapper, @Nullable Object... parameters)
      throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, sql)) {
      bind(statement, 1, Arrays.asList(parameters));
      return Queries.map(statement.executeQuery(), mapper);
    }
  }

  boolean exists(String sql, @Nullable Object... parameters) throws SQLException {
    return !query(sql, row -> true, parameters).isEmpty();
  }

  void update(String sql, @Nullable Object... parameters) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, sql)) {
      bind(statement, 1, Arrays.asList(parameters));
      statement.executeUpdate();
    }
  }

  <T> void batch(String sql, List<T> rows, Function<T, List<?>> parameters) throws SQLException {
    try (PreparedStatement statement = schema.prepare(connection, sql)) {
      for (T row : rows) {
        bind(statement, 1, parameters.apply(row));
        statement.addBatch();
      }
      statement.executeBatch();
    }
  }

  /**
   * Binds the parameters from index {@code first} on, and returns the index of the next
   * placeholder.
   */
  private static int bind(PreparedStatement statement, int first, List<?> parameters)
      throws SQLException {
    int index = first;
    for (Object parameter : parameters) {
      if (parameter instanceof List<?> several) {
        index = bind(statement, index, several);
      } else if (parameter instanceof Column column) {
        statement.setArray(
            index++,
            statement.getConnection().createArrayOf(column.type(), column.values().toArray()));
      } else {
        statement.setObject(index++, parameter);
      }
    }
    return index;
  }
}
