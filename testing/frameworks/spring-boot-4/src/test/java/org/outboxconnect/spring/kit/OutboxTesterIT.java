package org.outboxconnect.spring.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.MemoryStore;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.test.spring.AutoConfigureOutboxTester;
import org.outboxconnect.test.spring.OutboxTester;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("extended")
@SpringBootTest(
    classes = OutboxTesterIT.Application.class,
    webEnvironment = SpringBootTest.WebEnvironment.NONE,
    properties = {
      "spring.main.banner-mode=off",
      "logging.level.root=warn",
      "outbox.kafka.topics=receipts",
      "outbox.payload-store.threshold=1KB",
      "outbox.payload-store.max-size=2KB",
      "spring.flyway.enabled=false",
      "spring.liquibase.enabled=false",
      "spring.kafka.bootstrap-servers=",
      "spring.autoconfigure.exclude="
          + "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration,"
          + "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration"
    })
@AutoConfigureOutboxTester
@DirtiesContext
class OutboxTesterIT {

  @AggregateEvent(aggregate = "order")
  record OrderPlaced(@AggregateId String orderId, BigDecimal total, Instant at) {}

  @AggregateEvent(aggregate = "order")
  record OrderPaid(@AggregateId String orderId) {}

  record Invoice(String orderId) {}

  static class Billing {
    @Autowired private JdbcTemplate jdbc;
    @Autowired private Outbox outbox;

    @Idempotent
    @Transactional
    @KafkaListener(topics = "invoices", groupId = "billing")
    public void on(Invoice invoice) {
      jdbc.update("INSERT INTO shipments VALUES (?)", invoice.orderId());
      outbox.publish(
          OutboxEvent.of(
              "invoice",
              invoice.orderId(),
              "Invoice",
              "{\"orderId\": \"" + invoice.orderId() + "\"}"));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import({MemoryStore.class, Billing.class})
  static class Application {

    @Autowired private JdbcTemplate jdbc;

    @InboxEventListener(consumer = "shipping")
    void on(OrderPlaced event) {
      jdbc.update("INSERT INTO shipments VALUES (?)", event.orderId());
      if (event.total().signum() < 0) {
        throw new IllegalStateException("negative total");
      }
    }
  }

  private final OrderPlaced placed =
      new OrderPlaced(UUID.randomUUID().toString(), new BigDecimal("12.50"), Instant.now());

  @Autowired private Outbox outbox;
  @Autowired private OutboxTester tester;
  @Autowired private TransactionTemplate transaction;
  @Autowired private JdbcTemplate jdbc;

  @DynamicPropertySource
  static void database(DynamicPropertyRegistry registry) throws SQLException {
    Servers.Database database = Servers.newDatabase();
    DataSource dataSource = database.dataSource();
    JdbcTemplate setup = new JdbcTemplate(dataSource);
    try (Connection connection = dataSource.getConnection()) {
      SchemaScripts.OUTBOX.apply(connection);
    }
    setup.execute("CREATE TABLE shipments (order_id text)");
    database.properties().forEach((name, value) -> registry.add(name, () -> value));
  }

  @Test
  void should_see_order_placed_although_a_relay_has_deleted_its_row() {
    transaction.executeWithoutResult(
        status -> outbox.publishAll(List.of(placed, new OrderPaid(placed.orderId()))));
    transaction.executeWithoutResult(status -> {
      outbox.publish(new OrderPlaced("rolled-back", BigDecimal.ONE, Instant.now()));
      status.setRollbackOnly();
    });
    assertThat(jdbc.update("DELETE FROM outbox WHERE aggregate_id = ?", placed.orderId()))
        .isPositive();

    assertThat(tester.committed(OrderPlaced.class)).containsExactly(placed);
    assertThat(tester.committed()).hasSize(2);
  }

  @Test
  @Transactional
  void should_fail_clearly_until_a_transactional_test_commits() {
    outbox.publish(placed);

    assertThatThrownBy(() -> tester.committed(OrderPlaced.class))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("remove @Transactional");

    TestTransaction.flagForCommit();
    TestTransaction.end();
    assertThat(tester.committed(OrderPlaced.class)).containsExactly(placed);
  }

  @Test
  void should_apply_an_event_once_when_it_is_delivered_twice() throws Exception {
    tester.deliverTwice(placed);

    assertThat(shipments()).isEqualTo(1);
  }

  @Test
  void should_deliver_twice_to_an_idempotent_listener_and_read_an_unannotated_class()
      throws Exception {
    Invoice invoice = new Invoice(placed.orderId());
    // sample: idempotent
    tester.deliverTwice("invoices", invoice.orderId(), invoice);

    assertThat(tester.committed(Invoice.class)).containsExactly(invoice);
    // sample: end
    assertThat(shipments()).isEqualTo(1);
  }

  @Test
  void should_show_a_stored_payload_and_leave_out_a_tombstone() throws Exception {
    OrderPlaced large = new OrderPlaced("x".repeat(1500), BigDecimal.ONE, placed.at());
    OutboxEvent tombstone =
        OutboxEvent.builder()
            .aggregateType("order")
            .aggregateId("o-1")
            .eventType("OrderPlaced")
            .tombstone()
            .build();
    transaction.executeWithoutResult(status -> outbox.publishAll(List.of(large, tombstone)));

    assertThat(tester.recorder().events().get(0).payload()).contains("sha256");
    assertThat(tester.committed(OrderPlaced.class)).containsExactly(large);
    for (Object event : tester.recorder().events()) {
      tester.deliverTwice(event);
    }
    assertThat(jdbc.update("DELETE FROM shipments WHERE order_id = ?", large.orderId())).isOne();
    assertThatThrownBy(() ->
            transaction.executeWithoutResult(
                status -> outbox.publish(new OrderPaid("x".repeat(2100)))))
        .hasMessageContaining("limit of 2048");
  }

  @Test
  void should_roll_back_and_pass_on_the_failure_of_a_listener() {
    OrderPlaced invalid = new OrderPlaced(placed.orderId(), placed.total().negate(), placed.at());

    assertThatThrownBy(() -> tester.deliverTwice(invalid)).hasMessage("negative total");
    assertThat(shipments()).isZero();
  }

  @Test
  void should_fail_if_no_listener_reads_the_topic() {
    OutboxEvent event = OutboxEvent.of("invoice", "i-1", "InvoiceSent", "{}");

    assertThatThrownBy(() -> tester.deliverTwice(event))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("[invoice.events]", "shipping[order.events]");
  }

  private long shipments() {
    return jdbc.queryForObject(
        "SELECT count(*) FROM shipments WHERE order_id = ?", Long.class, placed.orderId());
  }
}
