package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.orders.order.Order;
import com.example.orders.order.OrderService;
import com.example.orders.shipping.ShipmentRepository;
import java.math.BigDecimal;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.outboxconnect.test.containers.OutboxContainers;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.test.annotation.DirtiesContext;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.postgresql.PostgreSQLContainer;

// Runs PostgreSQL, Kafka and Kafka Connect in containers. It is skipped without an engine.
// sample: pipeline
@Testcontainers
@SpringBootTest
@DirtiesContext // stops the listeners before the containers
class PipelineTest {

  @Container static OutboxContainers containers = new OutboxContainers().withOwnSchema();
  @ServiceConnection static PostgreSQLContainer postgres = containers.postgres();
  @ServiceConnection static KafkaContainer kafka = containers.kafka();

  @Autowired OrderService orders;
  @Autowired ShipmentRepository shipments;

  @Test
  void aPlacedOrderIsShipped() {
    Order order = new Order(new BigDecimal("12.50"));

    orders.place(order);

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(shipments.findByOrderId(order.id())).hasSize(1));
  }
}
// sample: end
