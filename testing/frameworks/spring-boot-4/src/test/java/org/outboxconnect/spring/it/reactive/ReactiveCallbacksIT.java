package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Named.named;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.ReactiveOutbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Events that the listeners and callbacks of a reactive transaction publish. */
@Tag("extended")
class ReactiveCallbacksIT {

  record OrderPlaced() {}

  static class Listener {
    @Autowired ReactiveOutbox outbox;
    @Autowired DatabaseClient database;

    @TransactionalEventListener
    Mono<Void> on(OrderPlaced event) {
      return database.sql("SELECT 1").then().then(publish(outbox, "listener"));
    }
  }

  record BeforeCommit(Supplier<Mono<Void>> work) {}

  record BeforeCommitDetached(Supplier<Mono<Void>> work) {}

  record AfterCommit(Supplier<Mono<Void>> work) {}

  record AtOnce(Supplier<Mono<Void>> work) {}

  static class Listeners {
    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    Mono<Void> on(BeforeCommit event) {
      return event.work.get();
    }

    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    void on(BeforeCommitDetached event) {
      event.work.get().subscribe();
    }

    @TransactionalEventListener
    Mono<Void> on(AfterCommit event) {
      return event.work.get();
    }

    @EventListener
    Mono<Void> on(AtOnce event) {
      return event.work.get();
    }
  }

  private static ConfigurableApplicationContext shop;
  private static JdbcTemplate jdbc;

  @BeforeAll
  static void start() {
    ReactiveDatabase database = ReactiveDatabase.create();
    jdbc = database.jdbc();
    jdbc.execute("CREATE TABLE orders (id int); GRANT ALL ON orders TO PUBLIC");
    shop = Servers.start(Listeners.class, database.properties());
  }

  @AfterAll
  static void stop() {
    shop.close();
  }

  @BeforeEach
  void clear() {
    jdbc.execute("DELETE FROM orders; DELETE FROM outbox");
  }

  static Stream<Named<Object>> eventsInTransaction() {
    return Stream.of(
        named("before the commit", new BeforeCommit(ReactiveCallbacksIT::publish)),
        named("after a query", new BeforeCommit(ReactiveCallbacksIT::queryAndPublish)),
        named(
            "raised by another listener",
            new BeforeCommit(() -> raise(new BeforeCommit(ReactiveCallbacksIT::queryAndPublish)))),
        named("with its own subscription", new BeforeCommitDetached(ReactiveCallbacksIT::publish)),
        named("plain listener", new AtOnce(ReactiveCallbacksIT::publish)));
  }

  @ParameterizedTest
  @MethodSource("eventsInTransaction")
  void should_store_the_event_of_a_listener_in_the_transaction(Object event) {
    IntStream.range(0, 10).forEach(_ -> placeOrder(raise(event)));

    assertThat(jdbc.queryForList("SELECT xmin::text FROM outbox", String.class))
        .hasSize(10)
        .hasSameElementsAs(jdbc.queryForList("SELECT xmin::text FROM orders", String.class));
  }

  @Test
  void should_store_the_event_that_follows_a_query_outside_the_transaction() {
    for (int order = 0; order < 10; order++) {
      placeOrder(raise(new AfterCommit(ReactiveCallbacksIT::queryAndPublish)));
      placeOrder(raise(new AtOnce(ReactiveCallbacksIT::queryAndPublish)));
    }

    await().untilAsserted(() -> assertThat(jdbc.queryForList("SELECT FROM outbox")).hasSize(20));
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void should_name_the_remedy_for_an_event_of_a_plain_publisher(CapturedOutput log) {
    ReactiveDatabase database = ReactiveDatabase.create();
    try (ConfigurableApplicationContext app =
        Servers.start(Listeners.class, database.properties())) {
      AtOnce event = new AtOnce(() -> publish(app.getBean(ReactiveOutbox.class), "OrderPlaced"));

      Mono.fromRunnable(() -> app.publishEvent(event))
          .as(app.getBean(TransactionalOperator.class)::transactional)
          .block(Duration.ofSeconds(30));

      await().until(() -> database.jdbc().queryForList("SELECT FROM outbox").size() == 1);
      assertThat(log.getAll().lines().filter(line -> line.contains("sends to topic")))
          .singleElement()
          .asString()
          .contains("outside a reactive transaction", "TransactionalEventPublisher");
    }
  }

  /** Spring itself would not roll back after either exception. */
  @Test
  void should_commit_nothing_when_a_before_commit_listener_fails() {
    for (Exception failure :
        List.of(new IOException("failed"), new IllegalTransactionStateException("failed"))) {
      Mono<Void> events =
          raise(new AtOnce(ReactiveCallbacksIT::publish))
              .then(raise(new BeforeCommit(() -> publish().then(Mono.error(failure)))));

      assertThatThrownBy(() -> placeOrder(events)).hasRootCause(failure);
    }

    assertThat(jdbc.queryForList("SELECT FROM orders UNION ALL SELECT FROM outbox")).isEmpty();
  }

  private static void placeOrder(Mono<Void> then) {
    sql("INSERT INTO orders VALUES (1)")
        .then(then)
        .as(shop.getBean(TransactionalOperator.class)::transactional)
        .block(Duration.ofSeconds(30));
  }

  private static Mono<Void> raise(Object event) {
    return new TransactionalEventPublisher(shop).publishEvent(event);
  }

  private static Mono<Void> queryAndPublish() {
    return sql("SELECT 1").then(Mono.defer(ReactiveCallbacksIT::publish));
  }

  private static Mono<Void> sql(String statement) {
    return shop.getBean(DatabaseClient.class).sql(statement).then();
  }

  @Test
  void should_store_and_count_the_events_after_the_commit_without_a_second_connection() {
    ReactiveDatabase database = ReactiveDatabase.create();
    Map<String, Object> properties = database.properties();
    if (ClassUtils.isPresent("io.r2dbc.pool.ConnectionPool", null)) {
      properties.put("spring.r2dbc.pool.initial-size", 1);
      properties.put("spring.r2dbc.pool.max-size", 1);
    }
    try (ConfigurableApplicationContext app = Servers.start(Listener.class, properties)) {
      ReactiveOutbox outbox = app.getBean(ReactiveOutbox.class);
      TransactionSynchronization callbacks =
          new TransactionSynchronization() {
            @Override
            public Mono<Void> afterCommit() {
              return publish(outbox, "afterCommit").onErrorComplete();
            }

            @Override
            public Mono<Void> afterCompletion(int status) {
              return publish(outbox, "afterCompletion");
            }
          };

      TransactionSynchronizationManager.forCurrentTransaction()
          .doOnNext(transaction -> transaction.registerSynchronization(callbacks))
          .then(new TransactionalEventPublisher(app).publishEvent(new OrderPlaced()))
          .as(app.getBean(TransactionalOperator.class)::transactional)
          .block(Duration.ofSeconds(30));

      await()
          .untilAsserted(() ->
              assertThat(
                      database.jdbc().queryForList("SELECT event_type FROM outbox", String.class))
                  .containsExactlyInAnyOrder("afterCommit", "afterCompletion", "listener"));
      MeterRegistry meters = app.getBean(MeterRegistry.class);
      assertThat(meters.get("outbox.kafka.outside.transaction").counter().count()).isEqualTo(3);
    }
  }

  private static Mono<Void> publish() {
    return publish(shop.getBean(ReactiveOutbox.class), "OrderPlaced");
  }

  private static Mono<Void> publish(ReactiveOutbox outbox, String type) {
    return outbox.publish(OutboxEvent.of("order", "o-1", type, "{}")).then();
  }
}
