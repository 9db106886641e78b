package org.outboxconnect.client;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.consumer.PruneReport;

/** Compiles the code that docs/guides/writing-events.md and consuming.md quote. */
final class ReadmeExamples {

  private ReadmeExamples() {}

  // sample: writer
  private static final OutboxWriter OUTBOX =
      OutboxWriter.builder().table("outbox_connect.outbox").build();

  // sample: end

  static void placeOrder(DataSource dataSource, String orderId, int total) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      connection.setAutoCommit(false);
      try (PreparedStatement insert =
          connection.prepareStatement("INSERT INTO orders (id, total) VALUES (?, ?)")) {
        insert.setString(1, orderId);
        insert.setInt(2, total);
        insert.executeUpdate();
      }
      // sample: append
      OUTBOX.append(
          connection,
          OutboxEvent.of("order", orderId, "OrderPlaced", "{\"total\": " + total + "}"));
      connection.commit(); // order and event, or neither
      // sample: end
    }
  }

  record OrderPlaced(String orderId, BigDecimal total, Instant at) {}

  static OutboxEvent orderPlaced(String orderId, BigDecimal total) {
    // sample: event
    OutboxEvent event =
        OutboxEvent.builder()
            .aggregateType("order")
            .aggregateId(orderId)
            .eventType("OrderPlaced")
            .payload(new OrderPlaced(orderId, total, Instant.now()))
            .header("schemaVersion", "2")
            .build();
    // sample: end
    return event;
  }

  private static final Inbox INBOX = Inbox.forConsumer("shipping").inSchema("outbox_connect");

  static void ship(DataSource dataSource, UUID eventId, String orderId) throws SQLException {
    INBOX.apply(
        dataSource,
        eventId,
        (connection, id) -> {
          try (PreparedStatement insert =
              connection.prepareStatement("INSERT INTO shipments (order_id) VALUES (?)")) {
            insert.setString(1, orderId);
            insert.executeUpdate();
          }
        });
    // It is committed, now or before: only now commit the record's offset.
  }

  static void charge(DataSource dataSource, UUID eventId, String orderId, Payments payments)
      throws SQLException {
    INBOX.apply(
        dataSource,
        eventId,
        (connection, id) -> {
          // A rollback doesn't undo this, so it may be called again: with the same key.
          String receipt = payments.charge(orderId, id.toString());
          try (PreparedStatement insert =
              connection.prepareStatement(
                  "INSERT INTO receipts (order_id, receipt) VALUES (?, ?)")) {
            insert.setString(1, orderId);
            insert.setString(2, receipt);
            insert.executeUpdate();
          }
        });
  }

  /** Another service: what is asked again with the same key is done once. */
  interface Payments {
    String charge(String orderId, String idempotencyKey);
  }

  static void consume(String bootstrapServers, DataSource dataSource) {
    // sample: consumer
    InboxConsumer consumer =
        InboxConsumer.builder()
            .kafka(Map.of("bootstrap.servers", bootstrapServers, "group.id", "shipping"))
            .topics("order.events")
            .dataSource(dataSource)
            .schema("outbox_connect")
            .handler((connection, message) -> ship(connection, message))
            .build();
    Runtime.getRuntime().addShutdownHook(new Thread(consumer::close));
    consumer.run(); // on this thread, until it is closed
    // sample: end
  }

  static InboxConsumer slow(Map<String, Object> kafka, DataSource pool, Payments payments) {
    // sample: parallel
    InboxConsumer consumer =
        InboxConsumer.builder()
            .kafka(kafka)
            .topics("order.events")
            .dataSource(pool) // with 33 connections
            .schema("outbox_connect")
            .parallelKeys(32)
            .handler((connection, message) -> {
              payments.charge(message.key(), message.id().toString());
              ship(connection, message);
            })
            .build();
    // sample: end
    return consumer;
  }

  // sample: handler
  static void ship(Connection connection, InboxMessage message) throws SQLException {
    if ("OrderPlaced".equals(message.eventType())) {
      try (PreparedStatement insert =
          connection.prepareStatement("INSERT INTO shipments (order_id) VALUES (?)")) {
        insert.setString(1, message.key());
        insert.executeUpdate();
      }
    }
  }

  // sample: end

  static PruneReport prune(DataSource inboxDatabase, Map<String, Object> kafka)
      throws SQLException {
    // sample: prune
    InboxPruner pruner =
        InboxPruner.builder()
            .dataSource(inboxDatabase)
            .schema("outbox_connect")
            .kafka(kafka)
            .source(InboxSource.of("shipping", kafka, "order.events"))
            .keep(Duration.ofDays(30))
            .build();
    PruneReport report = pruner.prune(); // or check() for a dry run
    // sample: end
    return report;
  }
}
