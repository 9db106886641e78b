package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.outboxconnect.spring.it.Servers.health;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("extended")
class OperationsIT {

  private static final Duration GENEROUS = Duration.ofSeconds(60);

  /** The seconds in which any instance ran the task. */
  private static final List<Long> RUNS = new CopyOnWriteArrayList<>();

  @Configuration(proxyBeanMethods = false)
  static class App {
    @Bean
    HousekeepingTask task() {
      return new HousekeepingTask() {
        @Override
        public String name() {
          return "test";
        }

        @Override
        public void run() {
          RUNS.add(Instant.now().getEpochSecond());
        }
      };
    }
  }

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());
  private final Map<String, Object> properties = database.properties();

  OperationsIT() {
    properties.put("spring.main.lazy-initialization", true);
    properties.put("spring.data.jpa.repositories.enabled", false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"flyway", "liquibase"})
  void should_migrate_beside_the_applications_own_migrations(String tool, @TempDir Path folder)
      throws Exception {
    Path script =
        Files.writeString(folder.resolve("V1__orders.sql"), "CREATE TABLE orders (id text);");
    properties.put("spring." + tool + ".enabled", true);
    properties.put("spring.flyway.locations", "filesystem:" + folder);
    properties.put("spring.liquibase.change-log", script.toUri().toString());

    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      assertThat(health(app)).startsWith("UP").contains("relay=unknown");
      assertThat(jdbc.queryForList("SELECT FROM orders, outbox_status, inbox_parked")).isEmpty();

      jdbc.execute("ALTER TABLE outbox RENAME TO gone");
      assertThat(health(app)).startsWith("DOWN");
    }
  }

  @Test
  @LatestBootOnly
  void should_install_again_after_liquibase_has_dropped_the_tables(@TempDir Path folder)
      throws Exception {
    Path script = Files.writeString(folder.resolve("orders.sql"), "CREATE TABLE orders (id text);");
    properties.put("spring.liquibase.enabled", true);
    properties.put("spring.liquibase.drop-first", true);
    properties.put("spring.liquibase.change-log", script.toUri().toString());
    jdbc.execute("CREATE FUNCTION outbox_mine() RETURNS int RETURN 1");
    String functions =
        "SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'public'::regnamespace ORDER BY 1";
    Servers.start(App.class, properties).close();
    List<String> installed = jdbc.queryForList(functions, String.class);
    jdbc.execute("SELECT outbox_append('order', '1', 'Dropped', '{}')");

    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status ->
              app.getBean(Outbox.class).publish(OutboxEvent.of("order", "1", "Placed", "{}")));
    }

    assertThat(jdbc.queryForList("SELECT event_type FROM outbox", String.class))
        .containsExactly("Placed");
    assertThat(jdbc.queryForList("SELECT FROM inbox, inbox_parked")).isEmpty();
    assertThat(jdbc.queryForList(functions, String.class)).hasSameSizeAs(installed);
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  @LatestBootOnly
  void should_start_when_an_upgrade_that_it_does_not_need_is_refused(CapturedOutput log)
      throws Exception {
    SchemaScripts.OUTBOX.scripts().subList(0, 38).forEach(script -> jdbc.execute(script.text()));
    jdbc.execute("CREATE VIEW dashboard AS SELECT relay FROM outbox_status");

    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      assertThat(health(app)).startsWith("UP");
      assertThat(log).contains("Cannot upgrade the outbox", "view public.dashboard");
    }
  }

  @Test
  @LatestBootOnly
  void should_not_start_when_an_upgrade_that_it_needs_is_refused() {
    SchemaScripts.OUTBOX.scripts().subList(0, 19).forEach(script -> jdbc.execute(script.text()));
    jdbc.execute("CREATE TABLE outbox_rules (mine int)");

    assertThatThrownBy(() -> Servers.start(App.class, properties).close())
        .hasStackTraceContaining("Cannot migrate the outbox")
        .hasStackTraceContaining("your table outbox_rules");
  }

  @Test
  @LatestBootOnly
  void should_find_an_installation_outside_the_search_path() throws Exception {
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.OUTBOX, "outbox_connect");
    SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, "outbox_connect");

    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status ->
              app.getBean(Outbox.class).publish(OutboxEvent.of("order", "1", "Placed", "{}")));

      assertThat(jdbc.queryForList("SELECT FROM outbox_connect.outbox")).hasSize(1);
      assertThat(
              jdbc.queryForList("SELECT FROM pg_class WHERE relnamespace = 'public'::regnamespace"))
          .isEmpty();
      assertThat(health(app))
          .startsWith("UP")
          .contains("first installation")
          .doesNotContain("slot-recovery");
    }
  }

  @Test
  @LatestBootOnly
  void should_show_the_findings_and_stay_up_when_no_relay_polls() throws Exception {
    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      jdbc.execute("SELECT outbox_set_relay('polling')");
      assertThat(health(app))
          .startsWith("UP")
          .contains("no-relay=")
          .doesNotContain("publish-errors");

      jdbc.execute(
          "UPDATE outbox_registry SET publish_errors = 1, publish_error = 'TimeoutException', publish_error_at = now()");

      assertThat(health(app)).startsWith("UP").contains("publish-errors=", "TimeoutException");

      jdbc.execute("ALTER TABLE outbox ALTER position SET CACHE 100");

      assertThat(health(app)).startsWith("UP").contains("problemCode=sequence_cached");
    }
  }

  @Test
  @LatestBootOnly
  void should_name_a_wrong_table() {
    properties.put("outbox.table", "outbocks");
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
    assertThatThrownBy(() -> Servers.start(App.class, properties))
        .hasStackTraceContaining("outbox.table is [outbocks]");
  }

  @Test
  @LatestBootOnly
  void should_run_housekeeping_on_a_pool_of_one_connection() {
    properties.put("spring.datasource.hikari.maximum-pool-size", 1);
    properties.put("outbox.housekeeping.interval", "1s");

    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      jdbc.execute("SELECT outbox_append('order', '1', 'OrderPlaced', '{}')");
      jdbc.execute("UPDATE outbox SET published_at = now() - interval '8 days'");

      await().atMost(GENEROUS).until(() -> jdbc.queryForList("SELECT FROM outbox").isEmpty());
      assertThat(app.isRunning()).isTrue();
    }
  }

  @Test
  @LatestBootOnly
  void should_run_housekeeping_once_per_interval_on_two_instances() {
    properties.put("outbox.table", "shop.outbox");
    properties.put("outbox.housekeeping.interval", "2s");
    jdbc.execute("CREATE TABLE outbox (own text)");
    try (ConfigurableApplicationContext first = Servers.start(App.class, properties);
        ConfigurableApplicationContext second = Servers.start(App.class, properties)) {
      jdbc.execute(
          "SELECT shop.outbox_append('order', n::text, 'OrderPlaced', '{}') FROM generate_series(1, 3) AS n");
      jdbc.execute(
          "UPDATE shop.outbox SET published_at = now() - interval '4 days' * aggregate_id::int WHERE aggregate_id <> '3'");
      RUNS.clear();

      await()
          .atMost(GENEROUS)
          .until(() ->
              RUNS.size() >= 3
                  && jdbc.queryForList(
                          "SELECT aggregate_id FROM shop.outbox ORDER BY 1", String.class)
                      .equals(List.of("1", "3")));
      assertThat(first.isRunning() && second.isRunning()).isTrue();
      assertThat(RUNS).doesNotHaveDuplicates();
    }
  }
}
