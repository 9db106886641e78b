package org.outboxconnect.s3;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.client.consumer.InboxConsumer;
import software.amazon.awssdk.services.s3.S3Client;

/** Compiles the samples of docs/guides/payloads.md. */
abstract class PayloadSamples {

  abstract void archive(Connection connection, String orderId, byte[] invoice) throws SQLException;

  void write(S3Client s3, Connection connection) throws IOException, SQLException {
    // sample: write
    PayloadStore store = S3PayloadStore.of(s3, "shop-payloads", "outbox/orders");
    OutboxWriter writer = OutboxWriter.builder().payloadStore(store).build();

    byte[] invoice = Files.readAllBytes(Path.of("invoice.pdf"));
    OutboxEvent event =
        writer
            .event()
            .aggregateType("order")
            .aggregateId("o-42")
            .eventType("InvoiceIssued")
            .payloadBytes(invoice, "application/pdf")
            .build();
    writer.append(connection, event); // uploads the invoice if it is too large for Kafka
    connection.commit();
    // sample: end
  }

  void consume(S3Client s3, DataSource dataSource) {
    // sample: consume
    InboxConsumer consumer =
        InboxConsumer.builder()
            .kafka(Map.of("bootstrap.servers", "localhost:9092", "group.id", "archive"))
            .topics("order.events")
            .dataSource(dataSource)
            .payloadStore(S3PayloadStore.of(s3, "shop-payloads", "outbox/orders"))
            .handler((connection, message) -> {
              if ("InvoiceIssued".equals(message.eventType())) {
                archive(connection, message.key(), message.bytes());
              }
            })
            .build();
    consumer.run();
    // sample: end
  }
}
