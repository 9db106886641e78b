package org.outboxconnect.quarkus;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.enterprise.event.Event;
import jakarta.inject.Inject;
import jakarta.persistence.EntityManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.stack.process.Wait;

@Tag("extended")
@QuarkusTest
@QuarkusTestResource(Servers.class)
class QuarkusIT {

  private static final Duration DEADLINE = Duration.ofSeconds(90);

  @Inject Event<ExportedEvent<?, ?>> events;
  @Inject Orders orders;
  @Inject EntityManager entities;

  @ConfigProperty(name = "kafka.bootstrap.servers")
  String servers;

  /** Further work in the transaction of an order. */
  void alsoWrite() throws SQLException {}

  @Test
  @Timeout(120)
  void should_apply_a_fired_event_once() {
    QuarkusTransaction.begin();
    events.fire(new InvoiceSent("rolled-back"));
    QuarkusTransaction.rollback();
    QuarkusTransaction.requiringNew().run(() -> events.fire(new InvoiceSent("first")));
    String resend =
        "UPDATE outbox_connect.outbox SET published_at = NULL WHERE aggregate_id = 'first' AND published_at IS NOT NULL";
    Wait.require(
        "a duplicate",
        DEADLINE,
        () ->
            QuarkusTransaction.requiringNew()
                .call(() -> entities.createNativeQuery(resend).executeUpdate() == 1));
    Wait.require(
        "its delivery",
        DEADLINE,
        () ->
            texts("SELECT aggregate_id FROM outbox_connect.outbox WHERE published_at IS NULL")
                .isEmpty());
    QuarkusTransaction.requiringNew().run(() -> events.fire(new InvoiceSent("last")));

    Wait.require(
        "the last event", DEADLINE, () -> texts("SELECT invoice FROM reminders").contains("last"));
    assertThat(texts("SELECT invoice FROM reminders ORDER BY 1")).containsExactly("first", "last");
  }

  private List<String> texts(String query) {
    List<?> rows =
        QuarkusTransaction.requiringNew()
            .call(() -> entities.createNativeQuery(query).getResultList());
    return rows.stream().map(Object::toString).toList();
  }

  record InvoiceSent(String getAggregateId) implements ExportedEvent<String, String> {
    @Override
    public String getAggregateType() {
      return "invoice";
    }

    @Override
    public String getType() {
      return "InvoiceSent";
    }

    @Override
    public Instant getTimestamp() {
      return Instant.EPOCH;
    }

    @Override
    public String getPayload() {
      return "{}";
    }
  }

  @Test
  @Timeout(120)
  void should_relay_only_the_committed_event() throws SQLException {
    QuarkusTransaction.begin();
    orders.place("rolled-back");
    alsoWrite();
    QuarkusTransaction.rollback();
    QuarkusTransaction.begin();
    orders.place("committed");
    alsoWrite();
    QuarkusTransaction.commit();

    List<String> keys = new ArrayList<>();
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            servers,
            "group.id",
            "test",
            "auto.offset.reset",
            "earliest",
            "metadata.max.age.ms",
            500);
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("order.events"));
      while (keys.isEmpty()) {
        consumer.poll(Duration.ofMillis(200)).forEach(record -> keys.add(record.key()));
      }
    }
    assertThat(keys).containsExactly("committed");
    assertThat(
            entities
                .createNativeQuery(
                    "SELECT id FROM orders UNION ALL SELECT aggregate_id FROM outbox_connect.outbox WHERE aggregate_type = 'order'")
                .getResultList()
                .toString())
        .isEqualTo("[committed, committed]");
  }
}
