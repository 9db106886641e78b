package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.ReactiveOutbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Events that are published after the commit of a reactive transaction. */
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

    /** Its event must not be stored separately, because the commit can still fail. */
    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    Mono<Void> before(OrderPlaced event) {
      return publish(outbox, "beforeCommit").onErrorComplete();
    }
  }

  @Test
  void should_store_and_count_them_without_a_second_connection() {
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

  private static Mono<Void> publish(ReactiveOutbox outbox, String type) {
    return outbox.publish(OutboxEvent.of("order", "o-1", type, "{}")).then();
  }
}
