package org.outboxconnect.spring.it.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.ReactiveOutbox;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.reactive.ReactiveDatabase;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/**
 * Services with the embedded relay and default settings write an event before they update its
 * order. Meanwhile, a second request changes the same order, and commits first.
 */
@Tag("extended")
class JdbcAndR2dbcOrderIT {

  private static final List<String> ORDERS =
      IntStream.range(0, 300).mapToObj(n -> "o-" + n).toList();
  private static final String FIRST = "1";
  private static final String LAST = "2";

  private final String aggregate = "t" + UUID.randomUUID();
  private final String topic = aggregate + ".events";

  static class Empty {}

  @Test
  void should_publish_the_last_commit_last_with_jdbc_template_on_postgresql() {
    Servers.Database database = Servers.newDatabase();
    changeWithJdbcTemplate(database.properties());
    assertOvertaken(new JdbcTemplate(database.dataSource()));
  }

  @Test
  @RequiredTool("mysqld")
  void should_publish_the_last_commit_last_with_jdbc_template_on_mysql() throws Exception {
    changeWithJdbcTemplate(Servers.newMySqlDatabase());
  }

  @Test
  @LatestBootOnly
  @RequiredTool("mariadbd")
  void should_publish_the_last_commit_last_with_jdbc_template_on_mariadb() throws Exception {
    try (SqlDatabaseServer mariadb = SqlDatabaseServer.start(SqlProduct.MARIADB)) {
      mariadb.createDatabase("shop");
      changeWithJdbcTemplate(
          Map.of(
              "spring.datasource.url", mariadb.jdbcUrl("shop"),
              "spring.datasource.username", SqlDatabaseServer.USER,
              "spring.datasource.password", SqlDatabaseServer.PASSWORD));
    }
  }

  @Test
  void should_publish_the_last_commit_last_with_jdbc_template_on_h2() {
    changeWithJdbcTemplate(Map.of("spring.datasource.url", "jdbc:h2:mem:" + aggregate));
  }

  /** Half of the orders use a {@code KafkaTemplate}, and the others {@code Outbox.publish}. */
  @SuppressWarnings("unchecked")
  private void changeWithJdbcTemplate(Map<String, Object> database) {
    Map<String, Object> properties = new HashMap<>(database);
    properties.put("outbox.kafka.topics", topic);
    try (ConfigurableApplicationContext app = start(properties)) {
      JdbcTemplate jdbc = app.getBean(JdbcTemplate.class);
      KafkaTemplate<String, String> kafka = app.getBean(KafkaTemplate.class);
      Outbox outbox = app.getBean(Outbox.class);
      TransactionTemplate transactions = app.getBean(TransactionTemplate.class);
      createOrders(jdbc);
      String update = "UPDATE orders SET state = ? WHERE id = ?";

      for (String order : ORDERS) {
        Consumer<String> send =
            ORDERS.indexOf(order) % 2 == 0
                ? state -> kafka.send(topic, order, state).join()
                : state -> outbox.publish(OutboxEvent.of(aggregate, order, "Changed", state));
        transactions.executeWithoutResult(slow -> {
          send.accept(LAST);
          CompletableFuture.runAsync(() ->
                  transactions.executeWithoutResult(fast -> {
                    send.accept(FIRST);
                    jdbc.update(update, FIRST, order);
                  }))
              .join();
          jdbc.update(update, LAST, order);
        });
      }

      assertCommitOrder(jdbc);
    }
  }

  @Test
  void should_publish_the_last_commit_last_with_r2dbc() {
    ReactiveDatabase database = ReactiveDatabase.create();
    try (ConfigurableApplicationContext app = start(database.properties())) {
      createOrders(database.jdbc());
      database.jdbc().execute("GRANT ALL ON orders TO PUBLIC");

      for (String order : ORDERS) {
        // The future has no context, so it runs outside the slow transaction.
        Mono<Void> fast = Mono.fromFuture(() -> change(app, order, FIRST, Mono.empty()).toFuture());
        change(app, order, LAST, fast).block();
      }

      assertCommitOrder(database.jdbc());
      assertOvertaken(database.jdbc());
    }
  }

  private Mono<Void> change(
      ConfigurableApplicationContext app, String order, String state, Mono<Void> meanwhile) {
    return app.getBean(ReactiveOutbox.class)
        .publish(OutboxEvent.of(aggregate, order, "Changed", state))
        .then(meanwhile)
        .then(
            app.getBean(DatabaseClient.class)
                .sql("UPDATE orders SET state = $1 WHERE id = $2")
                .bind(0, state)
                .bind(1, order)
                .then())
        .as(app.getBean(TransactionalOperator.class)::transactional);
  }

  private ConfigurableApplicationContext start(Map<String, Object> properties) {
    Servers.broker().createTopic(topic, 1);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.relay.enabled", true);
    properties.put(
        "spring.autoconfigure.exclude",
        Servers.autoConfigurations("(?i)org.springframework.*(repositories|jpa).*"));
    return Servers.start(Empty.class, properties);
  }

  private static void createOrders(JdbcTemplate jdbc) {
    jdbc.execute("CREATE TABLE orders (id VARCHAR(9) PRIMARY KEY, state VARCHAR(9))");
    jdbc.execute("INSERT INTO orders (id) VALUES ('%s')".formatted(String.join("'), ('", ORDERS)));
  }

  private void assertCommitOrder(JdbcTemplate jdbc) {
    Map<String, List<String>> published = awaitPublished();
    assertThat(jdbc.queryForList("SELECT state FROM orders", String.class)).containsOnly(LAST);
    assertThat(
            ORDERS.stream()
                .filter(order -> !published.get(order).equals(List.of(FIRST, LAST)))
                .count())
        .as("orders whose records are not in the order of their commits")
        .isZero();
  }

  private static void assertOvertaken(JdbcTemplate jdbc) {
    assertThat(jdbc.queryForObject("SELECT count(first_position) FROM outbox", Integer.class))
        .as("rows that were overtaken by a pending one")
        .isPositive();
  }

  private Map<String, List<String>> awaitPublished() {
    Map<String, List<String>> published = new HashMap<>();
    TopicPartition partition = new TopicPartition(topic, 0);
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", Servers.broker().bootstrapServers(), "fetch.max.wait.ms", 50),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      Wait.require(
          "two records of each order",
          Duration.ofMinutes(2),
          () -> {
            for (var record : consumer.poll(Duration.ofMillis(50))) {
              published.computeIfAbsent(record.key(), key -> new ArrayList<>()).add(record.value());
            }
            return consumer.position(partition) >= 2L * ORDERS.size();
          });
    }
    return published;
  }
}
