package org.outboxconnect.quarkus;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.inject.Inject;
import jakarta.persistence.EntityManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("extended")
@QuarkusTest
@QuarkusTestResource(Servers.class)
class QuarkusIT {

  @Inject Orders orders;
  @Inject EntityManager entities;

  @ConfigProperty(name = "kafka.bootstrap.servers")
  String servers;

  /** Further work in the transaction of an order. */
  void alsoWrite() throws SQLException {}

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
                    "SELECT id FROM orders UNION ALL SELECT aggregate_id FROM outbox")
                .getResultList()
                .toString())
        .isEqualTo("[committed, committed]");
  }
}
