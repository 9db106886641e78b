package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.util.ClassUtils;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Callers cancel transactions, as WebFlux does when a client disconnects. */
@Tag("extended")
class CancellationIT {

  private static final int CANCELLATIONS = 10_000;
  private static final String ORDERS = "SELECT id FROM orders";
  private static final String EVENTS = "SELECT aggregate_id FROM outbox_connect.outbox";
  private static final String OPEN_TRANSACTIONS =
      "SELECT state, query FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'r2dbc-postgresql' AND state <> 'idle'";
  private static final Duration GENEROUS = Duration.ofSeconds(30);

  @Import(ReactiveOrders.class)
  static class Example {}

  /** Lets a test cancel after BEGIN, and before Spring has the transaction. */
  @Import(ReactiveOrders.class)
  @SuppressWarnings("serial")
  static class PausesAfterBegin extends R2dbcTransactionManager {
    PausesAfterBegin(ConnectionFactory connections) {
      super(connections);
    }

    @Override
    protected Mono<Void> prepareTransactionalConnection(
        Connection connection, TransactionDefinition definition) {
      return Mono.never();
    }
  }

  private final ReactiveDatabase shop = ReactiveDatabase.create();
  private final JdbcTemplate jdbc = shop.jdbc();

  static boolean hasPool() {
    return ClassUtils.isPresent("io.r2dbc.pool.ConnectionPool", null);
  }

  @Test
  @EnabledIf(value = "hasPool", disabledReason = "runs on Spring Boot 4, which has the pool")
  void should_commit_each_order_with_its_event_or_neither() {
    int started;
    try (ConfigurableApplicationContext app = start()) {
      started = cancelAtRandom(app.getBean(ReactiveOrders.class)::place);

      // The starter finds a transaction that Spring has dropped only after a garbage collection.
      await()
          .atMost(GENEROUS)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() -> {
            System.gc();
            assertThat(jdbc.queryForList(OPEN_TRANSACTIONS)).isEmpty();
          });
    }

    assertThat(jdbc.queryForList(ORDERS + " EXCEPT " + EVENTS)).isEmpty();
    assertThat(jdbc.queryForList(EVENTS + " EXCEPT " + ORDERS)).isEmpty();
    assertThat(jdbc.queryForList(ORDERS).size()).isBetween(1, started - 1);
  }

  /** The cancellation arrives after the statement was created, and before it is sent. */
  @ParameterizedTest
  @ValueSource(strings = {"without parameters", "not yet executed", "not yet consumed"})
  void should_send_no_statement_after_the_rollback_has_begun(String form) {
    try (ConfigurableApplicationContext app = start()) {
      ReactiveOrders orders = app.getBean(ReactiveOrders.class);
      Sinks.Empty<Void> cancel = Sinks.empty();
      AtomicBoolean hasEnded = new AtomicBoolean();
      Function<Connection, Mono<Void>> insert =
          connection -> {
            Statement statement =
                form.equals("without parameters")
                    ? connection.createStatement("INSERT INTO orders VALUES ('late')")
                    : connection.createStatement("INSERT INTO orders VALUES ($1)").bind(0, "late");
            if (!form.equals("not yet consumed")) {
              cancel.tryEmitEmpty().orThrow();
            }
            // cache() stands for a thread that has not seen the cancellation yet.
            return Flux.from(statement.execute())
                .doOnNext(result -> cancel.emitEmpty(Sinks.EmitFailureHandler.FAIL_FAST))
                .flatMap(Result::getRowsUpdated)
                .then()
                .onErrorComplete()
                .doOnTerminate(() -> hasEnded.set(true))
                .cache();
          };

      orders
          .database
          .inConnection(insert)
          .then(orders.outbox.publish(new ReactiveOrders.OrderPlaced("late")))
          .as(orders.transactions::transactional)
          .takeUntilOther(cancel.asMono())
          .block(GENEROUS);

      await().atMost(GENEROUS).untilTrue(hasEnded);
      awaitNoTransaction();
      assertThat(jdbc.queryForList(EVENTS)).isEmpty();
      // A statement that was already being sent goes first, and is rolled back.
      assertThat(jdbc.queryForList(ORDERS)).isEmpty();
    }
  }

  @Test
  void should_release_the_connection_when_the_cancellation_arrives_during_begin() {
    try (ConfigurableApplicationContext app = start(PausesAfterBegin.class)) {
      ReactiveOrders orders = app.getBean(ReactiveOrders.class);

      Disposable request = orders.place("o-1").subscribe();
      await().atMost(GENEROUS).until(() -> jdbc.queryForList(OPEN_TRANSACTIONS).size() == 1);
      request.dispose();

      awaitNoTransaction();
    }
  }

  @Test
  void should_let_a_callback_write_after_the_rollback() {
    try (ConfigurableApplicationContext app = start()) {
      ReactiveOrders orders = app.getBean(ReactiveOrders.class);
      TransactionSynchronization callback =
          new TransactionSynchronization() {
            @Override
            public Mono<Void> afterCompletion(int status) {
              return orders.ship("after the rollback");
            }
          };

      orders
          .transactions
          .execute(transaction -> {
            transaction.setRollbackOnly();
            return TransactionSynchronizationManager.forCurrentTransaction()
                .doOnNext(current -> current.registerSynchronization(callback))
                .then(orders.place("o-1"));
          })
          .blockLast(GENEROUS);

      assertThat(jdbc.queryForList(ORDERS)).isEmpty();
      assertThat(jdbc.queryForList("SELECT FROM shipments")).hasSize(1);
    }
  }

  @Test
  void should_refuse_to_publish_when_the_transaction_manager_is_not_a_bean() {
    try (ConfigurableApplicationContext app = start()) {
      TransactionalOperator unguarded =
          TransactionalOperator.create(
              new R2dbcTransactionManager(app.getBean(ConnectionFactory.class)));

      assertThatThrownBy(
              () -> unguarded.transactional(app.getBean(ReactiveOrders.class).place("o-1")).block())
          .hasMessageContaining("R2dbcTransactionManager bean");
      assertThat(jdbc.queryForList(ORDERS)).isEmpty();
    }
  }

  /** The driver still reports an open transaction while the ROLLBACK is in flight. */
  @Test
  void should_refuse_an_event_that_would_follow_a_rollback() {
    try (ConfigurableApplicationContext app = start()) {
      ReactiveOrders orders = app.getBean(ReactiveOrders.class);
      Mono<?> rollBackSoon =
          orders.database.inConnection(connection -> {
            var rollback = connection.createStatement("SELECT pg_sleep(0.5); ROLLBACK");
            Flux.from(rollback.execute()).flatMap(result -> result.getRowsUpdated()).subscribe();
            return Mono.empty();
          });

      assertThatThrownBy(() ->
              rollBackSoon
                  .then(orders.outbox.publish(new ReactiveOrders.OrderPlaced("alone")))
                  .as(orders.transactions::transactional)
                  .block())
          .isInstanceOf(IllegalTransactionStateException.class);
      assertThat(jdbc.queryForList(EVENTS)).isEmpty();
    }
  }

  /** Returns how many transactions it has started. Those of one round end before the next. */
  private int cancelAtRandom(Function<String, Mono<?>> place) {
    Random random = new Random(42);
    AtomicInteger cancelled = new AtomicInteger();
    AtomicInteger started = new AtomicInteger();
    while (cancelled.get() < CANCELLATIONS) {
      Flux.range(0, 8)
          .flatMap(each ->
              place
                  .apply("o-" + started.incrementAndGet())
                  .timeout(Duration.ofNanos(random.nextInt(3_000_000)))
                  .doOnError(TimeoutException.class, timeout -> cancelled.incrementAndGet())
                  .onErrorComplete(TimeoutException.class))
          .then(place.apply("o-" + started.incrementAndGet()))
          .block(GENEROUS);
    }
    return started.get();
  }

  private void awaitNoTransaction() {
    await().atMost(GENEROUS).until(() -> jdbc.queryForList(OPEN_TRANSACTIONS).isEmpty());
  }

  private ConfigurableApplicationContext start() {
    return start(Example.class);
  }

  private ConfigurableApplicationContext start(Class<?> service) {
    Map<String, Object> properties = shop.propertiesOfExample();
    properties.put("outbox.relay.enabled", false);
    properties.put("outbox.lock-aggregates", true); // a second statement, soon with a generic plan
    properties.put("spring.kafka.listener.auto-startup", false);
    if (hasPool()) {
      properties.put("spring.r2dbc.pool.initial-size", 4);
      properties.put("spring.r2dbc.pool.max-size", 8);
    }
    return Servers.start(service, properties);
  }
}
