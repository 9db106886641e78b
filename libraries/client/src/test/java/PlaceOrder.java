// sample: program
import module java.sql;

import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;

void main(String[] args) throws SQLException {
  String orderId = args[0];
  OutboxWriter writer = OutboxWriter.builder().table("outbox_connect.outbox").build();
  OutboxEvent event = OutboxEvent.of("order", orderId, "OrderPlaced", "{\"total\": 12.5}");

  try (Connection connection =
      DriverManager.getConnection(System.getenv("JDBC_URL"), "order_service", "demo")) {
    connection.setAutoCommit(false);
    try (PreparedStatement insert =
        connection.prepareStatement("INSERT INTO orders (id, version) VALUES (?, 1)")) {
      insert.setString(1, orderId);
      insert.executeUpdate();
    }
    writer.append(connection, event);
    connection.commit(); // commits both the order and the event
  }
  IO.println("Wrote event " + event.id());
}
// sample: end
