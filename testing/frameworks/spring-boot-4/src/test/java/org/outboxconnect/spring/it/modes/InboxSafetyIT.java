package org.outboxconnect.spring.it.modes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.spring.it.modes.ListenerModesIT.set;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.modes.ListenerModesIT.Mode;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.ConvertingMessageListener;
import org.springframework.transaction.annotation.Transactional;

/**
 * Situations in which an inbox row could hide a record that was not applied, or vanish too early.
 */
@Tag("extended")
@LatestBootOnly
@ExtendWith(OutputCaptureExtension.class)
class InboxSafetyIT {
  private final String topic = Service.newTopic();
  private final Map<String, Object> properties = Servers.newDatabase().properties();

  static class Declared {
    @Idempotent
    @Transactional("transactionManager")
    @KafkaListener(topics = "declared", groupId = "declared", autoStartup = "false")
    public void on(String value) {}
  }

  @EnableKafka
  static class InChild extends Declared {}

  static class WithChild {
    @Bean
    Declared listener() {
      return new Declared();
    }

    @Bean
    JdbcTransactionManager transactionManager(DataSource source) {
      return new JdbcTransactionManager(source);
    }

    @Bean
    @Scope("prototype")
    KafkaTemplate<String, String> needsAnArgument(UUID tenant) {
      throw new IllegalStateException(tenant.toString());
    }

    /** As a Feign client does. */
    @Bean
    @DependsOn("listener")
    Object client(ApplicationContext parent) {
      GenericApplicationContext child = new GenericApplicationContext(parent);
      child.refresh();
      child.close();
      return "client";
    }
  }

  public static class OtherPattern extends Listener.ByPattern {}

  static class Projection {
    @Autowired JdbcTemplate jdbc;

    @InboxEventListener(consumer = "projection", topics = "projected")
    void on(InboxMessage message) {
      jdbc.update(
          "INSERT INTO effect (listener, content) VALUES ('projection', ?)", message.value());
    }
  }

  static class R2dbc {
    @Bean
    ConnectionFactory connections() {
      return ConnectionFactories.get("r2dbc:postgresql://unused@127.0.0.1:1/unused");
    }

    /** Boot creates no data source beside a connection factory. */
    @Bean
    DataSource dataSource(Environment properties) {
      return new DriverManagerDataSource(
          properties.getRequiredProperty("spring.datasource.url"),
          properties.getRequiredProperty("spring.datasource.username"),
          properties.getRequiredProperty("spring.datasource.password"));
    }

    @Bean
    @Primary
    JdbcTransactionManager transactionManager(DataSource source) {
      return new JdbcTransactionManager(source);
    }
  }

  @Import({R2dbc.class, Declared.class})
  static class IdempotentBesideR2dbc {}

  @Import({R2dbc.class, Projection.class})
  static class ProjectionBesideR2dbc {}

  @Import(R2dbc.class)
  static class ExemptBesideR2dbc {
    @InboxEventListener(consumer = "exempt", topics = "exempt", strict = false)
    void on(InboxMessage message) {}
  }

  @Test
  void should_start_beside_a_child_context_and_refuse_kafka_transactions_by_default(
      CapturedOutput log) throws Exception {
    properties.put("spring.kafka.producer.transaction-id-prefix", "tx-");
    assertThatThrownBy(() -> Service.start(WithChild.class, true, properties).close())
        .hasStackTraceContaining("can send in a Kafka transaction");

    properties.put("outbox.strict", false);
    try (var app = Service.start(WithChild.class, true, properties)) {
      assertThat(Servers.health(app))
          .startsWith("UP")
          .contains("unsafeListeners", "Declared.on", "outbox.kafka.topics");
      assertThat(log.getAll()).containsPattern("ERROR.*Kafka transaction");
    }
  }

  @Test
  @SuppressWarnings("unchecked")
  void should_refuse_what_is_unsafe_and_warn_of_what_is_untested(CapturedOutput log) {
    try (Service service = new Service(Service.Empty.class, true, properties)) {
      service.add(new Listener.Named().reading(topic).inGroup("shared"), factory -> {});
      for (Mode mode :
          List.of(
              new Mode("has asyncAcks", Listener.Single::new, set("asyncAcks=true")),
              new Mode("no Acknowledgment parameter", Listener.Single::new, set("ackMode=MANUAL")),
              new Mode(
                  "add an Acknowledgment parameter; if it is applied and its redelivery must be skipped, use @Idempotent(strict = false)",
                  Listener.NeverAcknowledging::new,
                  set("ackMode=MANUAL")),
              new Mode("can seek", Listener.Seeking::new, factory -> {}),
              new Mode("shares its group or inbox name", Listener.Named::new, factory -> {}),
              new Mode(
                  "shares its group or inbox name",
                  () -> new Listener.ByPattern().inGroup("shared"),
                  factory -> {}),
              new Mode(
                  "ConvertingMessageListener",
                  Listener.Single::new,
                  factory ->
                      factory.setContainerCustomizer(container ->
                          container.setupMessageListener(
                              new ConvertingMessageListener<>(
                                  (MessageListener<String, String>)
                                      container.getContainerProperties().getMessageListener(),
                                  String.class)))))) {
        assertThatThrownBy(() -> service.add(mode.listener().get().reading(topic), mode.settings()))
            .hasStackTraceContaining(mode.name());
      }

      service.add(new Listener.Batch().reading(topic), set("batchRecoverAfterRollback=true"));
      assertThat(log.getAll()).containsPattern("WARN.*property batchRecoverAfterRollback");

      try (var child = new AnnotationConfigApplicationContext()) {
        child.setParent(service.context);
        child.register(InChild.class);
        assertThatThrownBy(child::refresh).hasStackTraceContaining("is in a child context");
      }

      service.add(new Listener.ByPattern().reading("app.orders.*").inGroup("app"), factory -> {});
      service.add(new OtherPattern().reading("app.payments.*").inGroup("app"), factory -> {});
      assertThatThrownBy(() ->
              service.add(new OtherPattern().reading("app.x?o.*").inGroup("app"), factory -> {}))
          .hasStackTraceContaining("shares its group");
    }
  }

  @Test
  void should_refuse_a_listener_that_lacks_a_privilege() {
    String role = "r" + UUID.randomUUID().toString().replace("-", "");
    try (Service owner = new Service(Service.Empty.class, true, properties)) {
      owner.jdbc.execute(
          "CREATE ROLE %1$s; GRANT SELECT, INSERT ON inbox TO %1$s; GRANT CREATE ON SCHEMA public TO %1$s"
              .formatted(role));
    }
    properties.put("spring.datasource.hikari.connection-init-sql", "SET ROLE " + role);
    properties.put("outbox.migrations.enabled", false);
    try (Service service = new Service(Service.Empty.class, true, properties)) {
      assertThatThrownBy(() -> service.add(new Listener.Single().reading(topic), factory -> {}))
          .hasStackTraceContaining("INSERT and UPDATE on inbox_progress");
      service.jdbc.execute(
          "RESET ROLE; GRANT SELECT, INSERT, UPDATE ON inbox_progress TO %1$s; SET ROLE %1$s"
              .formatted(role));
      Listener listener = new Listener.Manual((self, value, acknowledgment) -> {}).reading(topic);

      assertThatThrownBy(() -> service.add(listener, set("ackMode=MANUAL")))
          .hasStackTraceContaining("GRANT DELETE ON inbox");
    }
  }

  @Test
  void should_refuse_a_blocking_listener_beside_r2dbc_unless_it_is_exempt(CapturedOutput log) {
    for (Class<?> listener : List.of(IdempotentBesideR2dbc.class, ProjectionBesideR2dbc.class)) {
      assertThatThrownBy(() -> Service.start(listener, true, properties).close())
          .hasStackTraceContaining("also has a ConnectionFactory");
    }

    properties.put("outbox.listener.auto-startup", false);
    Service.start(ExemptBesideR2dbc.class, true, properties).close();
    assertThat(log.getAll()).contains("Exempt listener: Consumer [exempt] records its events");
  }

  @Test
  void should_keep_the_rows_of_a_pattern_that_shares_its_group(CapturedOutput log)
      throws Exception {
    String forever = "kept." + topic;
    Servers.broker().createTopic(forever, 1, Map.of("retention.ms", "-1"));
    try (Service service = new Service(Service.Empty.class, true, properties)) {
      service.send(forever, List.of("a"));
      service.add(new Listener.Single().reading(topic).inGroup(topic), factory -> {}).stop();
      service.add(new Listener.ByPattern().reading(".+" + topic).inGroup(topic), factory -> {});
      service.awaitOffset(topic, forever, 1);
      service.jdbc.update("UPDATE inbox SET received_at = now() - interval '31 days'");

      service.context.getBean("inboxPruning", HousekeepingTask.class).run();

      assertThat(service.jdbc.queryForList("SELECT 1 FROM inbox")).hasSize(1);
      assertThat(log.getAll()).containsPattern("InboxPruner.*" + forever);
    }
  }

  @Test
  void should_warn_of_a_reset_alone_and_rebuild_without_the_inbox_rows(CapturedOutput log) {
    Servers.broker().createTopic("projected", 1);
    properties.put("outbox.listener.transaction-per", "batch");
    try (Service service = new Service(Projection.class, true, properties)) {
      List<String> values = IntStream.range(0, 1000).mapToObj(Integer::toString).toList();
      service.send("projected", values);
      Listener listener = new Listener.Batch().reading("projected");
      Map<String, Lifecycle> consumers =
          Map.of(
              listener.id,
              service.add(listener, factory -> {}),
              "projection",
              service.context.getBean("inboxEventListeners", Lifecycle.class));
      consumers.forEach((name, consumer) -> {
        service.awaitOffset(name, "projected", values.size());
        for (String delete :
            List.of(
                "DELETE FROM effect WHERE listener = ?", "DELETE FROM inbox WHERE consumer = ?")) {
          consumer.stop();
          service.jdbc.update(delete, name);
          service.resetOffset(name, "projected");
          consumer.start();
          service.awaitOffset(name, "projected", values.size());
          assertThat(service.effects(name))
              .isEqualTo(delete.contains("inbox") ? values : List.of());
        }
        assertThat(log.getAll()).containsOnlyOnce("Consumer [%s] has skipped 1000".formatted(name));
      });
    }
  }

  @Test
  void should_recognize_mirrored_records_under_both_names() {
    String mirror = "East_1." + topic;
    Servers.broker().createTopic(mirror, 1);
    try (Service before = new Service(Service.Empty.class, true, properties)) {
      before.send(topic, List.of("original"));
      before.send(mirror, List.of("mirrored"));
      before.add(new Listener.ByPattern().reading(".*" + topic).inGroup(topic), factory -> {});
      before.awaitOffset(topic, topic, 1);
      before.awaitOffset(topic, mirror, 1);
    }
    properties.put("outbox.listener.mirrored-topics[%s]".formatted(mirror), topic);
    try (Service after = new Service(Service.Empty.class, true, properties)) {
      after.send(mirror, List.of("original", "mirrored", "new"));
      Listener listener = new Listener.Batch().reading(mirror).inGroup(topic);
      after.add(listener, factory -> {});
      after.awaitOffset(topic, mirror, 4);

      assertThat(after.effects(listener.id)).containsExactly("new");
    }
  }
}
