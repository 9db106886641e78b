package org.outboxconnect.spring.consuming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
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
@Tag("ci")
class TenantsIT {

  private static final ConditionFactory WAIT = await().atMost(Duration.ofSeconds(90));
  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
  private static final String EFFECTS = "SELECT * FROM effect ORDER BY 1";

  private static DataSource first;
  private static DataSource second;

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
      routing.setTargetDataSources(Map.of("a", first, "b", second));
      routing.setDefaultTargetDataSource(first);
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
          .executeWithoutResult(
              status ->
                  app.getBean(Outbox.class).publish(OutboxEvent.of("order", "1", "Placed", "{}")));
      assertThat(query(first, "SELECT headers ->> 'tenant' FROM outbox")).containsExactly("a");
    } finally {
      TENANT.remove();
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
