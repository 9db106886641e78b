// sample: program
import module java.sql;

import java.time.Duration;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;

final Inbox inbox = Inbox.forConsumer("shipping").inSchema("outbox_connect");

void main(String[] args) throws SQLException {
  Properties settings = new Properties();
  settings.setProperty("bootstrap.servers", System.getenv("BOOTSTRAP_SERVERS"));
  settings.setProperty("group.id", args[0]);
  settings.setProperty("auto.offset.reset", "earliest");
  settings.setProperty("enable.auto.commit", "false");

  try (KafkaConsumer<String, String> consumer =
          new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
      Connection connection =
          DriverManager.getConnection(System.getenv("JDBC_URL"), "shipping_service", "demo")) {
    connection.setAutoCommit(false);
    consumer.subscribe(List.of("order.events"));
    while (true) {
      int duplicates = 0;
      for (ConsumerRecord<String, String> event : consumer.poll(Duration.ofSeconds(1))) {
        if (ship(connection, event)) {
          IO.println("Shipped " + event.key() + " " + event.value());
        } else {
          duplicates++;
        }
      }
      consumer.commitSync();
      if (duplicates > 0) {
        IO.println("Skipped " + duplicates + " duplicates");
      }
    }
  }
}

boolean ship(Connection connection, ConsumerRecord<String, String> event) throws SQLException {
  byte[] header = event.headers().lastHeader("eventId").value();
  UUID eventId = UUID.fromString(new String(header, StandardCharsets.UTF_8));

  boolean firstTime = inbox.record(connection, eventId) == InboxOutcome.FIRST_TIME;
  if (firstTime) {
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO shipments (event_id, order_id, version) VALUES (?, ?, 1)")) {
      insert.setObject(1, eventId);
      insert.setString(2, event.key());
      insert.executeUpdate();
    }
  }
  connection.commit(); // commits both the inbox row and the shipment
  return firstTime;
}
// sample: end
