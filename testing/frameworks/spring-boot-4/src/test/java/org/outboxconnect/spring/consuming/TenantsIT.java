package org.outboxconnect.spring.consuming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageContext;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.EventHeaders;
import org.outboxconnect.spring.InboxDeadLetters;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Listeners whose effects go to another database than the primary one. */
@Tag("extended")
@LatestBootOnly
class TenantsIT {

  private static final ConditionFactory WAIT = await().atMost(Duration.ofSeconds(90));
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
  private static final String EFFECTS = "SELECT * FROM effect ORDER BY 1";

  private static DataSource first;
  private static DataSource second;
  private static Map<Object, Object> tenants;

  @Import(Faults.class)
  static class Routing {
    @Bean
    DataSource dataSource() {
      AbstractRoutingDataSource routing =
          new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
              return TENANT.get();
            }
          };
      // sample: routing
      routing.setTargetDataSources(tenants);
      routing.setDefaultTargetDataSource(first); // only for work without a tenant
      routing.setLenientFallback(false); // an unknown tenant fails
      // sample: end
      return routing;
    }

    @Bean
    TenantListener listener(DataSource dataSource, Faults faults) {
      return new TenantListener(new JdbcTemplate(dataSource), faults);
    }
  }

  record TenantListener(JdbcTemplate jdbc, Faults faults) {
    @InboxEventListener(consumer = "${test.consumer}", topics = "${test.consumer}.events")
    void on(InboxMessage message) throws IOException {
      jdbc.update("INSERT INTO effect VALUES (?)", message.key());
      faults.check(message.key());
    }
  }

  @Import(Routing.class)
  static class WithContext {
    // sample: hooks
    @Bean
    MessageContext tenantOfMessage() {
      return message -> {
        TENANT.set(Objects.requireNonNull(message.headers().get("tenant"), "tenant"));
        return TENANT::remove;
      };
    }

    @Bean
    EventHeaders tenantHeader() {
      return event -> Map.of("tenant", TENANT.get());
    }
    // sample: end
  }

  @Import({Faults.class, SecondListener.class})
  static class TwoManagers {
    @Bean
    @Primary
    PlatformTransactionManager transactionManager(DataSource dataSource) {
      return new DataSourceTransactionManager(dataSource);
    }

    @Bean
    PlatformTransactionManager secondManager() {
      return new DataSourceTransactionManager(second);
    }
  }

  static class SecondListener {
    private final Faults faults;

    SecondListener(Faults faults) {
      this.faults = faults;
    }

    @InboxEventListener(consumer = "ledger", topics = "ledger.events")
    @Transactional("secondManager")
    public void on(InboxMessage message) throws IOException {
      new JdbcTemplate(second).update("INSERT INTO effect VALUES (?)", message.key());
      faults.check(message.key());
    }
  }

  @BeforeEach
  void createDatabases() {
    first = Servers.newDatabase().dataSource();
    second = Servers.newDatabase().dataSource();
    tenants = new HashMap<>(Map.of("a", first, "b", second));
    Stream.of(first, second)
        .forEach(each -> new JdbcTemplate(each).execute("CREATE TABLE effect (key text)"));
  }

  private static Map<String, Object> properties(String consumer) {
    Map<String, Object> properties = ListenerLifecycleIT.jdbcOnly(consumer);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.mode", "retained");
    properties.put("outbox.listener.attempts", 3);
    properties.put("outbox.listener.first-backoff", "5ms");
    return properties;
  }

  private static List<String> query(DataSource database, String sql) {
    return new JdbcTemplate(database).queryForList(sql, String.class);
  }

  @Test
  void should_apply_each_event_once_in_the_database_of_its_tenant() throws Exception {
    SchemaMigrator.migrate(second, SchemaScripts.INBOX, null);
    try (Topics topics = new Topics("tenants.events");
        ConfigurableApplicationContext app =
            Servers.start(WithContext.class, properties("tenants"))) {
      app.getBean(Faults.class).fail("b-2", 3);
      UUID duplicated = UUID.randomUUID();
      topics.send("tenants.events", duplicated, "Any", "b-1", "{}", Map.of("tenant", "b"));
      topics.send("tenants.events", UUID.randomUUID(), "Any", "a-1", "{}", Map.of("tenant", "a"));
      topics.send("tenants.events", duplicated, "Any", "b-1", "{}", Map.of("tenant", "b"));
      topics.send("tenants.events", UUID.randomUUID(), "Any", "b-2", "{}", Map.of("tenant", "b"));
      WAIT.until(() -> topics.committed("tenants", "tenants.events") == 4);

      assertThat(app.getBean(InboxDeadLetters.class).redrive("tenants").applied()).isEqualTo(1);

      assertThat(query(first, EFFECTS)).containsExactly("a-1");
      assertThat(query(second, EFFECTS)).containsExactly("b-1", "b-2");
      assertThat(query(first, "SELECT reason FROM inbox_parked")).isEmpty();
      TENANT.set("a");
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status ->
              app.getBean(Outbox.class).publish(OutboxEvent.of("order", "1", "Placed", "{}")));
      assertThat(query(first, "SELECT headers ->> 'tenant' FROM outbox")).containsExactly("a");
    } finally {
      TENANT.remove();
    }
  }

  @Test
  void should_dead_letter_the_events_of_a_tenant_that_is_removed_or_has_no_inbox()
      throws Exception {
    try (HikariDataSource dropped = new HikariDataSource();
        Topics topics = new Topics("removed.events")) {
      dropped.setDataSource(Servers.postgres().dataSource("dropped"));
      dropped.setInitializationFailTimeout(-1);
      dropped.setConnectionTimeout(1_000);
      tenants.put("dropped", dropped);
      Map<String, Object> properties = properties("removed");
      properties.put("outbox.listener.attempts", 1);
      try (ConfigurableApplicationContext app = Servers.start(WithContext.class, properties)) {
        for (String tenant : List.of("unknown", "dropped", "b", "a")) {
          topics.send(
              "removed.events", UUID.randomUUID(), "Any", tenant, "{}", Map.of("tenant", tenant));
        }

        WAIT.until(() -> topics.committed("removed", "removed.events") == 4);
        assertThat(query(first, EFFECTS)).containsExactly("a");
        assertThat(query(first, "SELECT message_key FROM inbox_parked ORDER BY record_offset"))
            .containsExactly("unknown", "dropped", "b");
        assertThat(Servers.health(app)).startsWith("UP");
      }
    }
  }

  @Test
  void should_relay_the_outbox_of_each_tenant_or_say_why_not() throws Exception {
    SchemaMigrator.migrate(second, SchemaScripts.OUTBOX, null);
    tenants.put("uninstalled", Servers.newDatabase().dataSource());
    Servers.Database replica = Servers.newDatabase();
    new JdbcTemplate(first)
        .execute(
            "ALTER DATABASE %s SET default_transaction_read_only = on".formatted(replica.name()));
    tenants.put("replica", replica.dataSource());
    Map<String, Object> properties = properties("relayed");
    properties.put("outbox.listener.auto-startup", false);
    properties.put("outbox.relay.enabled", true);
    try (Topics topics = new Topics("tenant.events");
        ConfigurableApplicationContext app = Servers.start(WithContext.class, properties)) {
      for (String tenant : List.of("a", "b")) {
        TENANT.set(tenant);
        app.getBean(TransactionTemplate.class)
            .executeWithoutResult(status ->
                app.getBean(Outbox.class).publish(OutboxEvent.of("tenant", tenant, "Any", "{}")));
        TENANT.remove();
      }

      WAIT.until(() -> topics.keys("tenant.events").containsAll(List.of("a", "b")));
      WAIT.untilAsserted(() ->
          assertThat(Servers.health(app))
              .contains("relayTenantProblems={uninstalled=Cannot relay")
              .doesNotContain("replica=", " b=", "does not relay them"));
    }
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void should_warn_about_a_routing_data_source_without_a_context(CapturedOutput log) {
    Map<String, Object> properties = properties("unrouted");
    properties.put("outbox.listener.auto-startup", false);

    Servers.start(Routing.class, properties).close();

    assertThat(log).contains("select it in a MessageContext bean");
  }

  @Test
  void should_share_the_transaction_of_the_manager_that_a_listener_selects() throws Exception {
    try (Topics topics = new Topics("ledger.events");
        ConfigurableApplicationContext app =
            Servers.start(TwoManagers.class, properties("ledger"))) {
      app.getBean(Faults.class).fail("entry", 2);

      UUID id = topics.send("ledger.events", "Any", "entry");

      WAIT.until(() -> topics.committed("ledger", "ledger.events") == 1);
      assertThat(app.getBean(Faults.class).failures("entry")).isEqualTo(2);
      assertThat(query(second, EFFECTS)).containsExactly("entry");
      assertThat(query(second, "SELECT message_id FROM inbox")).containsExactly(id.toString());
    }
  }
}
