package org.outboxconnect.spring.internal.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.stack.document.MongoServer;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("extended")
@RequiredTool("mongod")
class MongoPublishIT {

  // Not all: this module lacks the dependencies of other auto-configurations.
  @ImportAutoConfiguration({
    MongoAutoConfiguration.class,
    DataMongoAutoConfiguration.class,
    MongoPublishAutoConfiguration.class,
    PublishAutoConfiguration.class
  })
  @EnableAsync
  @EnableTransactionManagement
  @Import(Listeners.class)
  static class App {
    @Bean
    MongoTransactionManager transactionManager(MongoDatabaseFactory databases) {
      return new MongoTransactionManager(databases);
    }
  }

  record BeforeCommit(Runnable work) {}

  record Elsewhere(Runnable work) {}

  static class Listeners {
    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    public void on(BeforeCommit event) {
      event.work.run();
    }

    @Async
    @EventListener
    public void on(Elsewhere event) {
      event.work.run();
    }
  }

  @Test
  void should_publish_only_with_or_after_the_commit_of_a_spring_data_transaction() {
    try (MongoServer server = MongoServer.start(1);
        ConfigurableApplicationContext app =
            new SpringApplicationBuilder(App.class)
                .properties("spring.mongodb.uri=" + server.url("shop"))
                .run()) {
      Outbox outbox = app.getBean(Outbox.class);
      MongoTemplate mongo = app.getBean(MongoTemplate.class);
      TransactionTemplate transactions =
          new TransactionTemplate(app.getBean(MongoTransactionManager.class));

      for (String order : List.of("committed", "rolled-back")) {
        transactions.executeWithoutResult(transaction -> {
          mongo.insert(new Document("_id", order), "orders");
          outbox.publish(OutboxEvent.of("order", order, "OrderPlaced", "{}"));
          if (order.equals("rolled-back")) {
            transaction.setRollbackOnly();
          }
        });
      }

      transactions.executeWithoutResult(transaction ->
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  outbox.publish(OutboxEvent.of("order", "late", "OrderPlaced", "{}"));
                }
              }));

      Runnable nested = () -> outbox.publish(OutboxEvent.of("order", "nested", "Placed", "{}"));
      FutureTask<?> async =
          new FutureTask<>(() -> outbox.publish(OutboxEvent.of("order", "async", "Placed", "{}")));
      transactions.executeWithoutResult(transaction -> {
        app.publishEvent(new BeforeCommit(() -> app.publishEvent(new BeforeCommit(nested))));
        app.publishEvent(new Elsewhere(async));
        assertThat(async).succeedsWithin(Duration.ofSeconds(30));
      });

      assertThatThrownBy(
              () -> outbox.publish(OutboxEvent.of("order", "outside", "OrderPlaced", "{}")))
          .isInstanceOf(IllegalTransactionStateException.class);
      transactions.setReadOnly(true);
      assertThatThrownBy(() ->
              transactions.execute(
                  readOnly -> outbox.publish(OutboxEvent.of("order", "read", "OrderRead", "{}"))))
          .hasMessageContaining("read-only");
      assertThat(mongo.getCollection("outbox").distinct("aggregate_id", String.class))
          .containsExactlyInAnyOrder("committed", "late", "nested", "async");
      assertThat(mongo.getCollection("orders").distinct("_id", String.class))
          .containsExactly("committed");
    }
  }
}
