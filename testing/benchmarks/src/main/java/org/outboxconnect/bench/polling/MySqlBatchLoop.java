package org.outboxconnect.bench.polling;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * {@link PlainLoop#IN_BATCHES} for MySQL: at READ COMMITTED, by the best indexes, and with large
 * produce requests.
 */
final class MySqlBatchLoop {

  private static final String NEXT =
      "SELECT position, id, aggregate_id, event_type, payload FROM outbox FORCE INDEX (outbox_unpublished) WHERE published_at IS NULL ORDER BY position LIMIT 1000 FOR UPDATE SKIP LOCKED";

  private MySqlBatchLoop() {}

  /** Returns the number of events, once none is left. */
  static long drain(Connection connection, String bootstrapServers, String topic) throws Exception {
    connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    connection.setAutoCommit(false);
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrapServers, "linger.ms", 0, "batch.size", 131_072);
    try (KafkaProducer<String, String> producer =
            new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        Statement statement = connection.createStatement()) {
      for (long events = 0; ; ) {
        StringJoiner positions = new StringJoiner(",");
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (ResultSet rows = statement.executeQuery(NEXT)) {
          while (rows.next()) {
            positions.add(rows.getString(1));
            ProducerRecord<String, String> event =
                new ProducerRecord<>(topic, rows.getString(3), rows.getString(5));
            event.headers().add("id", rows.getBytes(2)).add("eventType", rows.getBytes(4));
            sent.add(producer.send(event));
          }
        }
        if (sent.isEmpty()) {
          return events;
        }
        for (Future<RecordMetadata> one : sent) {
          one.get();
        }
        events +=
            statement.executeUpdate(
                "UPDATE outbox SET published_at = UNIX_TIMESTAMP() * 1000000 WHERE position IN ("
                    + positions
                    + ")");
        connection.commit();
      }
    }
  }
}
