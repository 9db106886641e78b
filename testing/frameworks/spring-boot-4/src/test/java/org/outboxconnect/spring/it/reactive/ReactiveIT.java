package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.ReactiveOutbox;
import org.outboxconnect.spring.it.MemoryStore;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.reactive.TransactionalOperator;

@Tag("extended")
class ReactiveIT {

  @Configuration(proxyBeanMethods = false)
  @Import(MemoryStore.class)
  static class App {}

  @AggregateEvent(aggregate = "order")
  record OrderPlaced(@AggregateId String orderId) {}

  private static OutboxEvent.Builder order() {
    return OutboxEvent.builder().aggregateType("order").aggregateId("o-1").eventType("Changed");
  }

  @Test
  void should_publish_only_inside_a_transaction_that_commits() throws Exception {
    Servers.Database database = Servers.newDatabase();
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.OUTBOX, null);
    // The R2DBC driver refuses the server's cheap password hashes.
    new JdbcTemplate(database.dataSource())
        .execute("SET scram_iterations = 4096; CREATE USER reactive SUPERUSER PASSWORD 'reactive'");
    Map<String, Object> properties =
        Map.of(
            "spring.r2dbc.url",
            database.jdbcUrl().replace("jdbc:", "r2dbc:"),
            "spring.r2dbc.username",
            "reactive",
            "spring.r2dbc.password",
            "reactive",
            "outbox.payload-store.threshold",
            "1KB",
            "outbox.lock-aggregates",
            true);
    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      ReactiveOutbox outbox = app.getBean(ReactiveOutbox.class);
      TransactionalOperator transactions = app.getBean(TransactionalOperator.class);

      UUID id = transactions.transactional(outbox.publish(new OrderPlaced("committed"))).block();
      assertThatThrownBy(() ->
              transactions
                  .transactional(
                      outbox
                          .publish(new OrderPlaced("rolled back"))
                          .then(app.getBean(DatabaseClient.class).sql("SELECT 1 / 0").then()))
                  .block())
          .hasMessageContaining("SELECT 1 / 0");
      assertThatThrownBy(() -> outbox.publish(new OrderPlaced("outside")).block())
          .isInstanceOf(IllegalTransactionStateException.class);

      assertThat(
              new JdbcTemplate(database.dataSource())
                  .queryForList("SELECT concat_ws(' ', id, payload) FROM outbox", String.class))
          .containsExactly(id + " {\"orderId\": \"committed\"}");

      JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());
      jdbc.execute("TRUNCATE outbox; SELECT outbox_allow_binary()");
      List<OutboxEvent> events =
          List.of(
              order().payloadBytes(new byte[] {0, -1}, "a/b").build(),
              order().tombstone().build(),
              order().payloadBytes(new byte[1025], "a/b").build());
      transactions.transactional(outbox.publishAll(events)).block();
      assertThat(
              jdbc.queryForList(
                  "SELECT left(payload::text, 26) FROM outbox ORDER BY position", String.class))
          .containsExactly("\"AP8=\"", "null", "[\"outbox.payload.reference");
    }
  }
}
