package org.outboxconnect.spring.it.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.ReactiveOutbox;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Mono;

/** A service that has R2DBC, and no DataSource. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class ReactiveServiceIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);

  static class Plain {}

  static class FailingOnce extends ReactiveOrders {
    static final AtomicBoolean HAS_FAILED = new AtomicBoolean();

    @Override
    public Mono<Void> ship(String orderId) {
      return super.ship(orderId)
          .then(
              Mono.defer(() ->
                  HAS_FAILED.getAndSet(true)
                      ? Mono.empty()
                      : Mono.error(new IllegalStateException())));
    }
  }

  @Import(FailingOnce.class)
  static class Example {}

  static class ReturnsMono {
    @InboxEventListener(consumer = "shipping", topics = "order.events")
    Mono<Void> on(InboxMessage message) {
      return Mono.empty();
    }
  }

  static class Blocks {
    static DataSource source;

    @Bean
    DataSource dataSource() {
      return source;
    }

    @Bean
    DataSourceTransactionManager transactionManager() {
      return new DataSourceTransactionManager(source);
    }

    @InboxEventListener(consumer = "shipping", topics = "order.events")
    void on(InboxMessage message) {}
  }

  private final ReactiveDatabase shop = ReactiveDatabase.create();
  private final JdbcTemplate jdbc = shop.jdbc();

  @Test
  void should_install_after_flyway_and_clean_up_without_a_data_source(@TempDir Path scripts)
      throws Exception {
    Files.writeString(scripts.resolve("V1__orders.sql"), "CREATE TABLE orders (id text);");
    Map<String, Object> properties = shop.properties();
    properties.put("spring.flyway.enabled", true);
    properties.put("spring.flyway.locations", "filesystem:" + scripts);
    properties.put("spring.flyway.url", shop.database().jdbcUrl());
    properties.put("spring.flyway.user", Servers.postgres().user());
    properties.put("spring.flyway.password", Servers.postgres().password());
    properties.put("outbox.housekeeping.interval", "1s");
    properties.put("outbox.housekeeping.retention", "7d");

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      publish(app);
      assertThat(app.getBeansOfType(DataSource.class)).isEmpty();
      assertThat(app.getBeansOfType(TransactionManager.class)).hasSize(1);
      assertThat(jdbc.update("UPDATE outbox SET published_at = now() - interval '8 days'")).isOne();

      await().atMost(GENEROUS).until(() -> jdbc.queryForList("SELECT FROM outbox").isEmpty());
    }
  }

  /** The scheduler runs this task and the outbox's cleanup on one thread, at the same interval. */
  static class CountsHousekeeping implements HousekeepingTask {
    final AtomicInteger runs = new AtomicInteger();

    @Override
    public String name() {
      return "counting";
    }

    @Override
    public void run() {
      runs.incrementAndGet();
    }
  }

  @Import(CountsHousekeeping.class)
  static class Counted {}

  @Test
  void should_keep_published_events_when_only_the_starter_was_replaced(CapturedOutput log) {
    assertThat(eventsAfterHousekeeping(shop.properties())).isOne();
    assertThat(log).contains("set outbox.housekeeping.retention");
  }

  @Test
  void should_keep_published_events_when_the_retention_is_empty() {
    Map<String, Object> properties = shop.properties();
    properties.put("outbox.housekeeping.retention", "");

    assertThat(eventsAfterHousekeeping(properties)).isOne();
  }

  @Test
  void should_keep_published_events_when_it_only_names_a_schema() {
    Map<String, Object> properties = shop.properties();
    properties.put("outbox.migrations.schema", "public");

    assertThat(eventsAfterHousekeeping(properties)).isOne();
  }

  @Test
  void should_delete_published_events_when_it_sets_a_retention() {
    Map<String, Object> properties = shop.properties();
    properties.put("outbox.housekeeping.retention", "7d");

    assertThat(eventsAfterHousekeeping(properties)).isZero();
  }

  private int eventsAfterHousekeeping(Map<String, Object> properties) {
    properties.put("outbox.housekeeping.interval", "1s");
    try (ConfigurableApplicationContext app = Servers.start(Counted.class, properties)) {
      publish(app);
      assertThat(jdbc.update("UPDATE outbox SET published_at = now() - interval '8 days'")).isOne();
      AtomicInteger runs = app.getBean(CountsHousekeeping.class).runs;
      runs.set(0);
      await().atMost(GENEROUS).until(() -> runs.get() >= 4);
      return jdbc.queryForList("SELECT FROM outbox").size();
    }
  }

  @Test
  void should_install_on_the_search_path_of_r2dbc() {
    jdbc.execute("CREATE SCHEMA sales AUTHORIZATION " + shop.database().name());
    Map<String, Object> properties = shop.properties();
    properties.merge(
        "spring.r2dbc.url", "?options=search_path=sales", (url, more) -> url + "" + more);

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      publish(app);
    }

    assertThat(jdbc.queryForList("SELECT FROM sales.outbox")).hasSize(1);
  }

  @Test
  void should_start_with_a_hint_when_it_may_not_install(CapturedOutput log) {
    jdbc.execute("ALTER DATABASE %s OWNER TO CURRENT_USER".formatted(shop.database().name()));

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, shop.properties())) {
      assertThat(log).contains("outboxctl install --url ADMIN_URL");
      assertThatThrownBy(() -> publish(app)).hasMessageContaining("the database has no outbox");
    }
  }

  @Test
  void should_start_with_a_hint_when_no_jdbc_url_follows(CapturedOutput log) {
    Map<String, Object> properties = shop.properties();
    properties.put("spring.r2dbc.url", "r2dbc:postgresql://unused/shop?socket=/nonexistent/socket");

    Servers.start(Plain.class, properties).close();

    assertThat(log).contains("neither installed nor cleaned up");
  }

  @Test
  void should_apply_an_event_once_after_a_retry_and_a_duplicate() {
    try (ConfigurableApplicationContext app =
        Servers.start(Example.class, shop.propertiesOfExample())) {
      ReactiveOrders orders = app.getBean(ReactiveOrders.class);
      orders.place("o-1").block();
      await()
          .atMost(GENEROUS)
          .until(() ->
              jdbc.update(
                      "UPDATE outbox_connect.outbox SET published_at = NULL WHERE published_at IS NOT NULL")
                  == 1);
      await()
          .atMost(GENEROUS)
          .until(() ->
              jdbc.queryForList("SELECT FROM outbox_connect.outbox WHERE published_at IS NULL")
                  .isEmpty());
      orders.place("o-2").block();

      await()
          .atMost(GENEROUS)
          .until(() ->
              jdbc.queryForList("SELECT order_id FROM shipments", String.class).contains("o-2"));
      assertThat(FailingOnce.HAS_FAILED).isTrue();
      assertThat(jdbc.queryForList("SELECT order_id FROM shipments", String.class))
          .containsExactly("o-1", "o-2");
    }
  }

  static class Unrelated {
    @KafkaListener(id = "mail", topics = "${orders.topic}")
    void on(String event) {}
  }

  @Import({ReactiveOrders.class, Unrelated.class})
  static class Guide {}

  /** The outage outlasts the ten attempts of Spring Kafka's default handler. */
  @Test
  void should_let_records_wait_while_the_database_refuses_them() {
    Map<String, Object> properties = shop.propertiesOfExample();
    jdbc.execute(
        """
        CREATE SEQUENCE attempts;
        GRANT ALL ON attempts TO PUBLIC;
        ALTER TABLE shipments ADD CONSTRAINT outage CHECK (nextval('attempts') > 10)\
        """);
    try (ConfigurableApplicationContext app = Servers.start(Guide.class, properties)) {
      app.getBean(ReactiveOrders.class).place("o-1").block();
      app.getBean(ReactiveOrders.class).place("o-2").block();

      await()
          .atMost(GENEROUS.multipliedBy(2))
          .until(
              () -> jdbc.queryForList("SELECT FROM shipments WHERE order_id = 'o-2'").size() == 1);
      assertThat(jdbc.queryForList("SELECT order_id FROM shipments", String.class))
          .containsExactly("o-1", "o-2");
      assertThat(jdbc.queryForObject("SELECT last_value FROM attempts", Long.class)).isEqualTo(12);
      assertThat(app.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("mail"))
          .extracting("commonErrorHandler")
          .isNull();
    }
  }

  static class Pruned {
    @Bean
    InboxSource shipping(KafkaAdmin admin, @Value("${orders.topic}") String topic) {
      Map<String, Object> kafka = new HashMap<>(admin.getConfigurationProperties());
      kafka.put("group.id", "shipping");
      return InboxSource.of("shipping", kafka, topic);
    }
  }

  @Test
  void should_prune_the_inbox_of_a_declared_source() {
    Map<String, Object> properties = shop.propertiesOfExample();
    properties.put("outbox.housekeeping.interval", "1s");

    try (ConfigurableApplicationContext app = Servers.start(Pruned.class, properties)) {
      assertThat(app.getBeansOfType(DataSource.class)).isEmpty();
      jdbc.execute("SELECT outbox_connect.inbox_first_time('shipping', gen_random_uuid())");
      assertThat(
              jdbc.update(
                  "UPDATE outbox_connect.inbox SET received_at = now() - interval '400 days'"))
          .isOne();

      await()
          .atMost(GENEROUS)
          .until(() -> jdbc.queryForList("SELECT FROM outbox_connect.inbox").isEmpty());
    }
  }

  @Test
  void should_lead_a_reactive_listener_to_the_safe_form() {
    Map<String, Object> properties = shop.properties();
    properties.put("outbox.listener.auto-startup", false);
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
    assertThatThrownBy(() -> Servers.start(ReturnsMono.class, properties))
        .hasStackTraceContaining("Do not block() on R2DBC work");

    Blocks.source = shop.database().dataSource();
    assertThatThrownBy(() -> Servers.start(Blocks.class, properties))
        .hasStackTraceContaining("a retry can apply it twice");
  }

  static UUID publish(ConfigurableApplicationContext app) {
    return app.getBean(TransactionalOperator.class)
        .transactional(
            app.getBean(ReactiveOutbox.class).publish(OutboxEvent.of("order", "1", "Placed", "{}")))
        .block();
  }
}
