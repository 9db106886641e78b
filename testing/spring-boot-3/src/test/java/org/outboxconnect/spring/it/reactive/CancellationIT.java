package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Callers cancel transactions, as WebFlux does when a client disconnects. */
@Tag("extended")
@EnabledIf(value = "hasPool", disabledReason = "runs on Spring Boot 4, which has the pool")
class CancellationIT {

  private static final int CANCELLATIONS = 10_000;
  private static final String ORDERS = "SELECT id FROM orders";
  private static final String EVENTS = "SELECT aggregate_id FROM outbox_connect.outbox";

  @Import(ReactiveOrders.class)
  static class Example {}

  private final ReactiveDatabase shop = ReactiveDatabase.create();
  private final JdbcTemplate jdbc = shop.jdbc();

  static boolean hasPool() {
    return ClassUtils.isPresent("io.r2dbc.pool.ConnectionPool", null);
  }

  @Test
  void should_commit_each_order_with_its_event_in_the_documented_form() {
    try (ConfigurableApplicationContext app = start()) {
      int started = cancelAtRandom(app.getBean(ReactiveOrders.class)::place);

      await()
          .atMost(Duration.ofMinutes(2))
          .until(
              () -> jdbc.queryForObject("SELECT count(*) FROM orders", Integer.class) == started);
      assertThat(jdbc.queryForList(ORDERS + " EXCEPT " + EVENTS)).isEmpty();
      assertThat(jdbc.queryForList(EVENTS + " EXCEPT " + ORDERS)).isEmpty();
    }
  }

  /** The driver still reports an open transaction while the ROLLBACK is in flight. */
  @Test
  void should_refuse_an_event_that_would_follow_a_rollback() {
    try (ConfigurableApplicationContext app = start()) {
      ReactiveOrders orders = app.getBean(ReactiveOrders.class);
      Mono<?> rollBackSoon =
          orders.database.inConnection(
              connection -> {
                var rollback = connection.createStatement("SELECT pg_sleep(0.5); ROLLBACK");
                Flux.from(rollback.execute())
                    .flatMap(result -> result.getRowsUpdated())
                    .subscribe();
                return Mono.empty();
              });

      assertThatThrownBy(
              () ->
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
          .flatMap(
              each ->
                  place
                      .apply("o-" + started.incrementAndGet())
                      .timeout(Duration.ofNanos(random.nextInt(3_000_000)))
                      .doOnError(TimeoutException.class, timeout -> cancelled.incrementAndGet())
                      .onErrorComplete(TimeoutException.class))
          .then(place.apply("o-" + started.incrementAndGet()))
          .block();
    }
    return started.get();
  }

  private ConfigurableApplicationContext start() {
    Map<String, Object> properties = shop.propertiesOfExample();
    properties.put("outbox.relay.enabled", false);
    properties.put("outbox.lock-aggregates", true); // a second statement, soon with a generic plan
    properties.put("spring.kafka.listener.auto-startup", false);
    properties.put("spring.r2dbc.pool.initial-size", 4);
    properties.put("spring.r2dbc.pool.max-size", 4);
    return Servers.start(Example.class, properties);
  }
}
