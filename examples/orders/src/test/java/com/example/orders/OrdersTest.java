package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.orders.order.Order;
import com.example.orders.order.OrderPlaced;
import com.example.orders.order.OrderService;
import com.example.orders.shipping.ShipmentRepository;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.outboxconnect.test.spring.AutoConfigureOutboxTester;
import org.outboxconnect.test.spring.OutboxTester;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.test.web.servlet.assertj.MvcTestResult;
import org.springframework.web.context.WebApplicationContext;

/** Needs only PostgreSQL, which it starts without a container engine. */
@SpringBootTest
@AutoConfigureOutboxTester
class OrdersTest {

  @Autowired OutboxTester outbox;
  @Autowired OrderService orders;
  @Autowired ShipmentRepository shipments;
  @Autowired WebApplicationContext application;

  @DynamicPropertySource
  static void database(DynamicPropertyRegistry properties) throws IOException {
    EmbeddedPostgres postgres = EmbeddedPostgres.start(); // stops with the JVM
    properties.add("spring.datasource.url", () -> postgres.getJdbcUrl("postgres", "postgres"));
  }

  @Test
  void placingAnOrderEmitsOrderPlaced() {
    Order order = new Order(new BigDecimal("12.50"));

    // sample: committed
    orders.place(order);

    assertThat(outbox.committed(OrderPlaced.class))
        .extracting(OrderPlaced::orderId)
        .containsExactly(order.id());
    // sample: end
  }

  @Test
  void aDuplicateEventCreatesOneShipment() throws Exception {
    outbox.deliverTwice(new OrderPlaced("o-1", BigDecimal.TEN, Instant.now()));

    assertThat(shipments.findByOrderId("o-1")).hasSize(1);
  }

  @Test
  void onlyAnAcceptedRequestEmitsAnEvent() {
    assertThat(post("{\"total\": -1}")).hasStatus(HttpStatus.BAD_REQUEST);
    assertThat(post("{\"total\": 5}")).hasStatus(HttpStatus.CREATED);

    assertThat(outbox.committed(OrderPlaced.class))
        .extracting(OrderPlaced::total)
        .containsExactly(new BigDecimal("5"));
  }

  @Test
  void anOrdersShipmentIsListed() throws Exception {
    outbox.deliverTwice(new OrderPlaced("o-2", BigDecimal.TEN, Instant.now()));

    assertThat(MockMvcTester.from(application).get().uri("/shipments?orderId=o-2"))
        .bodyJson()
        .isLenientlyEqualTo("[{\"orderId\": \"o-2\"}]");
  }

  private MvcTestResult post(String json) {
    return MockMvcTester.from(application)
        .post()
        .uri("/orders")
        .contentType(MediaType.APPLICATION_JSON)
        .content(json)
        .exchange();
  }
}
