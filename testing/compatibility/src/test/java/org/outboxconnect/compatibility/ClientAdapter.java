package org.outboxconnect.compatibility;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.consumer.DeadLetters;
import org.outboxconnect.client.consumer.InboxConsumer;

/** Loaded once per version of the client, so it may only use released API. */
public final class ClientAdapter implements Client {

  private static final Map<String, String> TRACE =
      Map.of(
          "traceparent",
          "00-4f1c2a9be0d34c7a8b65d1e2f3a40517-1a2b3c4d5e6f7081-01",
          "tracestate",
          "shop=1");

  @Override
  public Class<?> productClass() {
    return OutboxWriter.class;
  }

  @Override
  public void write(Connection connection, Event event) throws SQLException {
    writer(event.table(), event.mode())
        .append(
            connection,
            OutboxEvent.builder()
                .id(event.id())
                .aggregateType(event.aggregateType())
                .aggregateId(event.aggregateId())
                .eventType("Changed")
                .header("tenant", "Müller & Co")
                .payloadJson(event.payload())
                .build());
  }

  @Override
  public List<UUID> produce(Connection connection, String table, String mode, String topic)
      throws SQLException {
    List<OutboxEvent> events = ProducerAdapter.events(topic);
    for (OutboxEvent event : events) {
      writer(table, mode).append(connection, event);
    }
    return events.stream().map(OutboxEvent::id).toList();
  }

  private static OutboxWriter writer(String table, String mode) {
    OutboxWriter.Builder builder = OutboxWriter.builder().table(table).traceContext(() -> TRACE);
    return mode.equals(ONE_TABLE)
        ? builder.oneTable().build()
        : builder.mode(OutboxMode.valueOf(mode)).build();
  }

  @Override
  public AutoCloseable consume(DataSource database, String bootstrapServers, String topic) {
    InboxConsumer consumer = consumer(database, bootstrapServers, true).topics(topic).build();
    FutureTask<Void> run = new FutureTask<>(consumer::run, null);
    new Thread(run, "inbox-consumer").start();
    return () -> {
      consumer.close();
      run.get(1, TimeUnit.MINUTES); // throws what made the consumer fail
    };
  }

  @Override
  public int redrive(DataSource database, String bootstrapServers) {
    return DeadLetters.redrive(consumer(database, bootstrapServers, false)).applied();
  }

  private static InboxConsumer.Builder consumer(
      DataSource database, String bootstrapServers, boolean failOnPoison) {
    return InboxConsumer.builder()
        .kafka(Map.of("bootstrap.servers", bootstrapServers, "group.id", CONSUMER))
        .dataSource(database)
        .attempts(1)
        .backoff(Duration.ofMillis(10), Duration.ofMillis(100))
        .handler((connection, message) -> {
          if (failOnPoison && message.value().equals(POISON)) {
            throw new IllegalStateException("poison event");
          }
          try (PreparedStatement insert =
              connection.prepareStatement("INSERT INTO effects VALUES (?)")) {
            insert.setString(1, message.id().toString());
            insert.executeUpdate();
          }
        });
  }
}
