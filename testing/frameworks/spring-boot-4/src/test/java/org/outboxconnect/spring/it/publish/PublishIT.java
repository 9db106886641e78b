package org.outboxconnect.spring.it.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.client.AbortedTransactionException;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.publish.Purchase.StatusChanged;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** JPA, and a pool that hands out connections with auto-commit off, which hides most mistakes. */
@Tag("ci")
class PublishIT {

  @Configuration(proxyBeanMethods = false)
  static class App {}

  @AggregateEvent(aggregate = "order", type = "order.placed")
  record OrderPlaced(@AggregateId long orderId, BigDecimal total, Instant placedAt) {}

  private static ConfigurableApplicationContext app;
  private static Outbox outbox;
  private static Purchases purchases;
  private static TransactionTemplate transactions;
  private static JdbcTemplate outside;

  @BeforeAll
  static void start() {
    Servers.Database database = Servers.newDatabase();
    Map<String, Object> properties = database.properties();
    properties.put("spring.jpa.hibernate.ddl-auto", "update");
    properties.put("spring.datasource.hikari.auto-commit", false);
    properties.put("spring.jackson.property-naming-strategy", "SNAKE_CASE");
    app = Servers.start(App.class, properties);
    outbox = app.getBean(Outbox.class);
    purchases = app.getBean(Purchases.class);
    transactions = app.getBean(TransactionTemplate.class);
    outside = new JdbcTemplate(database.dataSource());
    outside.execute("SELECT outbox_set_relay('polling')");
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  @BeforeEach
  void clear() {
    outside.execute("TRUNCATE outbox, purchase");
  }

  @Test
  void should_serialize_with_the_applications_mapper_and_count_the_commit() {
    OrderPlaced event = new OrderPlaced(42, new BigDecimal("12.50"), Instant.EPOCH);
    UUID id = transactions.execute(status -> outbox.publish(event));
    transactions.executeWithoutResult(status -> {
      outbox.publish(event);
      status.setRollbackOnly();
    });

    assertThat(events("concat_ws(' ', id, aggregate_type, aggregate_id, event_type, payload)"))
        .containsExactly(
            id
                + " order 42 order.placed {\"total\": 12.50, \"order_id\": 42, \"placed_at\": \"1970-01-01T00:00:00Z\"}");
    assertThat(
            app.getBean(MeterRegistry.class)
                .get("outbox.events.committed")
                .tag("type", "order.placed")
                .counter()
                .count())
        .isOne();
  }

  record OrderId(long value) {}

  record LineId(long order, int line) {}

  @AggregateEvent(aggregate = "order")
  record WithId(@AggregateId Object id) {}

  @Test
  void should_use_the_value_of_a_typed_id_as_the_key_and_refuse_an_unstable_one() {
    transactions.execute(status -> outbox.publish(new WithId(new OrderId(7))));

    assertThatThrownBy(
            () -> transactions.execute(status -> outbox.publish(new WithId(new LineId(7, 1)))))
        .hasMessageContaining("not a stable key");
    assertThat(events("aggregate_id")).containsExactly("7");
  }

  @AggregateEvent(aggregate = "order")
  static class WithoutGetters {
    @AggregateId final String id = "1";
  }

  @Test
  void should_refuse_an_event_whose_fields_the_mapper_cannot_see() {
    assertThatThrownBy(() -> transactions.execute(status -> outbox.publish(new WithoutGetters())))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("WithoutGetters");
  }

  @AggregateEvent(aggregate = "order")
  record WithTree(@AggregateId String id, Object tree) {}

  @Test
  void should_write_the_content_of_a_tree_of_either_jackson_version() throws Exception {
    String json = "{\"total\":5}";
    for (Object tree :
        List.<Object>of(
            new com.fasterxml.jackson.databind.ObjectMapper().readTree(json),
            new tools.jackson.databind.ObjectMapper().readTree(json))) {
      transactions.execute(status ->
          outbox.publishAll(
              List.of(OutboxEvent.of("order", "1", "Tree", tree), new WithTree("1", tree))));
    }

    assertThat(events("coalesce(payload -> 'tree', payload)::text"))
        .hasSize(4)
        .containsOnly("{\"total\": 5}");
  }

  @Test
  void should_end_with_the_event_of_the_last_update_when_two_threads_change_each_order() {
    int orders = 300;
    outside.update(
        "INSERT INTO purchase (id, status) SELECT n, 'new' FROM generate_series(1, ?) AS n",
        orders);
    CyclicBarrier together = new CyclicBarrier(2);
    ExecutorService threads = Executors.newFixedThreadPool(2);
    Stream.of("paid", "cancelled")
        .map(status ->
            CompletableFuture.runAsync(
                () ->
                    IntStream.rangeClosed(1, orders)
                        .forEach(id ->
                            transactions.executeWithoutResult(_ -> {
                              purchases.save(new Purchase(String.valueOf(id), status));
                              meet(together);
                              outbox.publish(new StatusChanged(String.valueOf(id), status));
                            })),
                threads))
        .toList()
        .forEach(CompletableFuture::join);
    threads.shutdown();

    assertThat(events("event_type")).hasSize(2 * orders);
    assertThat(
            outside.queryForList(
                "SELECT id FROM purchase WHERE status <> (SELECT payload ->> 'status' FROM outbox WHERE aggregate_id = purchase.id ORDER BY position DESC LIMIT 1)",
                String.class))
        .isEmpty();
  }

  private static void meet(CyclicBarrier barrier) {
    try {
      barrier.await(30, TimeUnit.SECONDS);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void should_publish_application_events_and_domain_events() {
    transactions.executeWithoutResult(
        status -> app.publishEvent(new StatusChanged("1", "announced")));
    purchases.save(new Purchase("2", "saved").announce());
    app.publishEvent("not an outbox event");

    assertThat(events("payload ->> 'status'")).containsExactly("announced", "saved");
  }

  @Test
  void should_refuse_outside_a_transaction() {
    StatusChanged event = new StatusChanged("1", "lost");
    TransactionTemplate suspended = new TransactionTemplate(transactions.getTransactionManager());
    suspended.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

    assertThatThrownBy(() -> outbox.publish(event))
        .isInstanceOf(IllegalTransactionStateException.class);
    assertThatThrownBy(() -> app.publishEvent(event))
        .isInstanceOf(IllegalTransactionStateException.class);
    assertThatThrownBy(
            () -> transactions.execute(outer -> suspended.execute(inner -> outbox.publish(event))))
        .isInstanceOf(IllegalTransactionStateException.class);
  }

  @ParameterizedTest
  @CsvSource({"false, 'beforeCommit,afterCommit,afterCompletion'", "true, afterCompletion"})
  void should_store_the_event_of_each_callback(boolean rollsBack, String expected) {
    Consumer<String> publish = phase -> outbox.publish(new StatusChanged("1", phase));
    transactions.executeWithoutResult(status -> {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
              publish.accept("beforeCommit");
            }

            @Override
            public void afterCommit() {
              publish.accept("afterCommit");
            }

            @Override
            public void afterCompletion(int outcome) {
              publish.accept("afterCompletion");
            }
          });
      if (rollsBack) {
        status.setRollbackOnly();
      }
    });

    assertThat(String.join(",", events("payload ->> 'status'"))).isEqualTo(expected);
  }

  @Test
  void should_fail_the_commit_when_an_sql_error_was_swallowed() {
    assertThatThrownBy(() ->
            transactions.executeWithoutResult(status -> {
              outbox.publish(new StatusChanged("1", "lost"));
              assertThatThrownBy(() -> app.getBean(JdbcTemplate.class).execute("SELECT 1 / 0"))
                  .isInstanceOf(DataAccessException.class);
            }))
        .isInstanceOf(AbortedTransactionException.class);
  }

  @AggregateEvent(aggregate = "order")
  record Anonymous(String id) {}

  @Test
  void should_say_what_is_wrong_with_an_event_class() {
    Map.of(
            "text",
            "@AggregateEvent",
            new Anonymous("1"),
            "0 members with @AggregateId",
            new StatusChanged(null, "new"),
            "@AggregateId is null")
        .forEach((event, message) ->
            assertThatThrownBy(() -> transactions.execute(status -> outbox.publish(event)))
                .hasMessageContaining(message));
  }

  private static List<String> events(String expression) {
    return outside.queryForList(
        "SELECT " + expression + " FROM outbox ORDER BY position", String.class);
  }
}
