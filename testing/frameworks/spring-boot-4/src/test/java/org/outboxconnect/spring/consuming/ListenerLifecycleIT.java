package org.outboxconnect.spring.consuming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.internal.ConsumerStates;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;

/** Start, stop, failure and pruning of listeners in JDBC applications. */
@Tag("extended")
class ListenerLifecycleIT {

  private static final ConditionFactory WAIT = await().atMost(Duration.ofSeconds(90));

  static class Stock {

    final CountDownLatch entered = new CountDownLatch(1);
    final CountDownLatch release = new CountDownLatch(1);
    private final JdbcTemplate jdbc;

    Stock(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @InboxEventListener(consumer = "${test.consumer}", topics = "${test.consumer}.events")
    void on(InboxMessage message) throws InterruptedException {
      jdbc.update("INSERT INTO reservation VALUES (?)", message.key());
      entered.countDown();
      release.await();
    }
  }

  /** What {@code @ServiceConnection} registers. The interface moved in Spring Boot 4. */
  static class BrokerDetails implements FactoryBean<Object> {

    static final Class<?> TYPE =
        ClassUtils.resolveClassName(
            SpringBootVersion.getVersion().startsWith("3.")
                ? "org.springframework.boot.autoconfigure.kafka.KafkaConnectionDetails"
                : "org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails",
            null);

    @Override
    public Object getObject() {
      InvocationHandler handler =
          (proxy, method, arguments) -> {
            if (method.isDefault()) {
              return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            return method.getName().equals("getBootstrapServers")
                ? List.of(Servers.broker().bootstrapServers())
                : method.invoke(this, arguments);
          };
      return Proxy.newProxyInstance(TYPE.getClassLoader(), new Class<?>[] {TYPE}, handler);
    }

    @Override
    public Class<?> getObjectType() {
      return TYPE;
    }
  }

  @Import({Stock.class, BrokerDetails.class})
  static class StockApplication {}

  static class OwnTransaction {
    @InboxEventListener(consumer = "any", topics = "any")
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    void on(InboxMessage message) {}
  }

  @Test
  void should_finish_the_event_in_flight_on_stop_then_restart_and_prune() throws Exception {
    Map<String, Object> properties = jdbcOnly("stock");
    properties.put("outbox.inbox.schema", "messaging");
    properties.put("outbox.listener.concurrency", 2);
    properties.put("spring.kafka.client-id", "shared");
    try (Topics topics = new Topics("stock.events");
        ConfigurableApplicationContext app = Servers.start(StockApplication.class, properties)) {
      JdbcTemplate jdbc = app.getBean(JdbcTemplate.class);
      Stock stock = app.getBean(Stock.class);
      SmartLifecycle listeners = app.getBean("inboxEventListeners", SmartLifecycle.class);
      Supplier<List<String>> reserved =
          () -> jdbc.queryForList("SELECT * FROM reservation", String.class);
      jdbc.execute("CREATE TABLE reservation (order_id text)");

      UUID first = topics.send("stock.events", "Anything", "o-1");
      assertThat(stock.entered.await(90, TimeUnit.SECONDS)).isTrue();
      CompletableFuture<Void> stopped = CompletableFuture.runAsync(listeners::stop);
      WAIT.until(() -> app.getBean(ConsumerStates.class).running().isEmpty());
      assertThat(stopped).isNotDone();
      assertThat(reserved.get()).as("uncommitted").isEmpty();
      stock.release.countDown();
      stopped.get(90, TimeUnit.SECONDS);
      assertThat(reserved.get()).containsExactly("o-1");

      listeners.start();
      UUID second = topics.send("stock.events", "Anything", "o-2");
      WAIT.until(() -> topics.committed("stock", "stock.events") == 2);
      assertThat(reserved.get()).containsExactly("o-1", "o-2");

      jdbc.update(
          "UPDATE messaging.inbox SET received_at = now() - interval '31 days' WHERE message_id = ?",
          first);
      app.getBean("inboxPruning", HousekeepingTask.class).run();
      assertThat(jdbc.queryForList("SELECT message_id FROM messaging.inbox", UUID.class))
          .containsExactly(second);
    }
  }

  @Test
  @LatestBootOnly
  void should_report_a_consumer_that_cannot_run() {
    Map<String, Object> properties = jdbcOnly("no-dead-letters");
    properties.put("outbox.listener.create-dead-letter-topic", false);
    properties.put("logging.level.org.outboxconnect.spring.internal.inbox.ConsumerThread", "off");
    try (ConfigurableApplicationContext app = Servers.start(StockApplication.class, properties)) {
      WAIT.until(
          app.getBean(ConsumerStates.class)::running, Map.of("no-dead-letters", false)::equals);
    }
  }

  @Test
  @LatestBootOnly
  void should_refuse_a_listener_that_leaves_the_inbox_transaction() {
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");

    assertThatThrownBy(() -> Servers.start(OwnTransaction.class, properties))
        .hasStackTraceContaining("does not join");
  }

  @Test
  @LatestBootOnly
  void should_deliver_subtypes_and_refuse_a_type_name_that_they_share() throws Exception {
    Map<String, Object> properties = jdbcOnly("cards");
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
    try (Topics topics = new Topics("card.events");
        ConfigurableApplicationContext app = Servers.start(Cards.class, properties)) {
      topics.send("card.events", "Charged", "1");
      topics.send("card.events", "Reimbursed", "1");

      WAIT.until(() -> topics.committed("cards", "card.events") == 2);
      assertThat(app.getBean(Cards.class).events)
          .hasExactlyElementsOfTypes(Cards.Charged.class, Cards.Refunded.class);
    }

    assertThatThrownBy(() -> Servers.start(Cards.Ambiguous.class, properties))
        .hasStackTraceContaining("shares the event type [Payment]");
  }

  /** Without the beans of JPA and Spring Kafka. */
  static Map<String, Object> jdbcOnly(String consumer) {
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("test.consumer", consumer);
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put(
        "spring.autoconfigure.exclude",
        String.join(
            ",",
            "org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration",
            "org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration",
            "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
            "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
            "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration",
            "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration"));
    return properties;
  }
}
