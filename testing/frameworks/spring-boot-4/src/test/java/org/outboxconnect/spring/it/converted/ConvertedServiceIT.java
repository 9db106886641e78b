package org.outboxconnect.spring.it.converted;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** What a service that was written without the starter already has and does. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
@SuppressWarnings({"unchecked", "FutureReturnValueIgnored"})
class ConvertedServiceIT {

  private final String topic = "t" + UUID.randomUUID();
  private final Servers.Database database = Servers.newDatabase();
  private final Map<String, Object> properties = database.properties();

  static class Plain {
    @TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
    void onRollback(Runnable notice) {
      notice.run();
    }
  }

  @BeforeEach
  void listTopic() {
    Servers.broker().createTopic(topic, 1);
    properties.put(
        "spring.autoconfigure.exclude",
        Servers.autoConfigurations(
            "(?i)org.springframework.*(actuate|micrometer|repositories|jpa).*"));
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.kafka.topics", topic);
    properties.put("outbox.relay.enabled", true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_name_a_callback_before_it_waits_for_the_senders_lock(
      boolean hasStarter, CapturedOutput log) {
    properties.put(Servers.HAS_STARTER, hasStarter);
    properties.put("spring.kafka.producer.properties.linger.ms", 500);
    try (var app = Servers.start(Plain.class, properties)) {
      JdbcTemplate jdbc = app.getBean(JdbcTemplate.class);
      jdbc.execute("CREATE TABLE orders AS SELECT 'new' AS state");
      var separate = new TransactionTemplate(app.getBean(PlatformTransactionManager.class));
      separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      String mark = "SET LOCAL lock_timeout = '3s'; UPDATE orders SET state = 'sent'";

      CompletableFuture<?> marked =
          app.getBean(TransactionTemplate.class)
              .execute(status -> {
                jdbc.execute("UPDATE orders SET state = 'placed'");
                send(app, null);
                separate.executeWithoutResult(own -> {});
                assertThat(log).doesNotContain("suspends");
                return send(app, null)
                    .whenComplete(
                        (sent, error) -> separate.executeWithoutResult(own -> jdbc.execute(mark)));
              });

      if (hasStarter) {
        assertThatThrownBy(marked::join).hasStackTraceContaining("lock timeout");
        assertThat(log).containsPattern("ConvertedServiceIT.lambda.* suspends the transaction");
      } else {
        assertThat(marked).succeedsWithin(Duration.ofMinutes(1));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_name_the_send_when_its_callback_has_failed_the_transaction(
      boolean hasJoined, CapturedOutput log) {
    try (var app = Servers.start(Plain.class, properties)) {
      Runnable sql = () -> app.getBean(JdbcTemplate.class).execute("SELECT 1 / 0");
      Runnable failure = hasJoined ? () -> inTransaction(app, sql) : sql;
      assertThatThrownBy(() -> inTransaction(app, () -> send(app, null).thenRun(failure).join()))
          .hasStackTraceContaining("by zero");
      assertThat(log).as("the sender has seen that exception").doesNotContain("has sent in");

      assertThatThrownBy(() -> inTransaction(app, () -> send(app, null).thenRun(failure)))
          .isInstanceOf(RuntimeException.class);

      assertThat(log)
          .containsPattern("ConvertedServiceIT.send.* in a transaction that cannot commit");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_name_the_cause_when_all_connections_wait_for_sends_on_other_threads(
      boolean hasStarter, CapturedOutput log) {
    properties.put(Servers.HAS_STARTER, hasStarter);
    properties.put("spring.datasource.hikari.maximum-pool-size", 1);
    properties.put("spring.datasource.hikari.connection-timeout", 3_000);
    properties.put("outbox.housekeeping.enabled", false);
    try (var app = Servers.start(Plain.class, properties)) {
      Runnable request = () -> CompletableFuture.runAsync(() -> send(app, null).join()).join();

      Throwable failure = catchThrowable(() -> inTransaction(app, request));

      if (hasStarter) {
        assertThat(failure).hasStackTraceContaining("waits for a send on another thread");
        assertThat(log).containsPattern("ConvertedServiceIT.send.* needs a connection of its own");
      } else {
        assertThat(failure).isNull();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"false, '', true", "true, true, true", "true, false, false"})
  void should_keep_or_replace_its_own_event_id_as_configured(
      boolean hasStarter, String keep, boolean isKept, CapturedOutput log) {
    properties.put(Servers.HAS_STARTER, hasStarter);
    properties.put("outbox.kafka.keep-event-id", keep);
    try (var app = Servers.start(Plain.class, properties)) {
      inTransaction(app, () -> send(app, "größe-1"));
      inTransaction(app, () -> send(app, "größe-1"));

      assertThat(eventIds(2)).hasSize(2).allMatch(id -> id.equals("größe-1") == isKept);
      assertThat(log.getAll().contains("is not a UUID")).isEqualTo(hasStarter && isKept);
    }
  }

  record OwnBeans(Environment environment) implements ImportBeanDefinitionRegistrar {
    @Override
    public void registerBeanDefinitions(AnnotationMetadata unused, BeanDefinitionRegistry beans) {
      for (String name : environment.getProperty("test.beans", String[].class, new String[0])) {
        beans.registerBeanDefinition(name, new RootBeanDefinition(String.class, () -> name));
      }
    }
  }

  @Import(OwnBeans.class)
  static class WithOwnOutbox {
    @Bean
    MeterRegistry meters() {
      MeterRegistry meters = new SimpleMeterRegistry();
      meters.timer("outbox.relay.events.published");
      return meters;
    }
  }

  @Test
  void should_leave_it_every_name_and_the_switch_of_its_own_relay() {
    List<String> names;
    try (var app = Servers.start(WithOwnOutbox.class, properties)) {
      names = Stream.of(app.getBeanDefinitionNames()).filter(name -> isOurs(app, name)).toList();
    }
    assertThat(names).contains("outboxWriter", "outboxRelay", "outboxHealthIndicator");
    properties.put("test.beans", String.join(",", names));
    properties.put("outbox.relay.embedded", false);
    try (var app = Servers.start(WithOwnOutbox.class, properties)) {
      assertThat(app.containsBean("outboxConnectRelay")).isFalse();
    }

    properties.put("outbox.relay.enabled", false);
    properties.put("outbox.relay.embedded", "on");
    try (var app = Servers.start(WithOwnOutbox.class, properties)) {
      inTransaction(app, () -> send(app, null));

      assertThat(eventIds(1)).hasSize(1);
      assertThat(names).allMatch(name -> app.getBean(name).equals(name));
      assertThat(app.getBean(MeterRegistry.class).getMeters())
          .extracting(meter -> meter.getId().getName())
          .contains("outbox.connect.relay.events.published", "outbox.relay.events.sent");
    }
  }

  @Configuration(value = "outboxRelay", proxyBeanMethods = false)
  static class OwnRelay {
    @Bean
    TransactionTemplate ownTransactions(PlatformTransactionManager manager) {
      return new TransactionTemplate(manager);
    }
  }

  @Test
  void should_let_conditions_see_the_beans_of_a_configuration_with_our_name() {
    try (var app = Servers.start(OwnRelay.class, properties)) {
      assertThat(app.getBeanNamesForType(TransactionTemplate.class))
          .containsExactly("ownTransactions");
      assertThat(app.containsBean("outboxConnectRelay")).isTrue();
    }
  }

  private static boolean isOurs(ConfigurableApplicationContext app, String name) {
    return !name.startsWith("outboxConnect")
        && app.getBeanFactory().getBeanDefinition(name) instanceof AnnotatedBeanDefinition bean
        && bean.getFactoryMethodMetadata() != null
        && bean.getMetadata().getClassName().startsWith("org.outboxconnect.spring.internal");
  }

  static class Exempt {
    @Idempotent(strict = false)
    @Transactional
    @KafkaListener(topics = "${outbox.kafka.topics}", groupId = "exempt")
    public void measure(String value, Consumer<?, ?> consumer) {}
  }

  @Import(Exempt.class)
  static class NotExempt {
    @Idempotent
    @Transactional
    @KafkaListener(topics = "${outbox.kafka.topics}", groupId = "other")
    public void seek(String value, Consumer<?, ?> consumer) {}
  }

  @Test
  void should_exempt_only_one_listener_from_strict_mode(CapturedOutput log) {
    properties.put("outbox.strict", true);
    Servers.start(Exempt.class, properties).close();
    assertThat(log).containsPattern("measure.* can seek");

    assertThatThrownBy(() -> Servers.start(NotExempt.class, properties))
        .hasStackTraceContaining("NotExempt.seek");
  }

  @Test
  void should_start_with_a_restricted_role_after_the_command_of_the_hint(CapturedOutput log)
      throws Exception {
    String role = "App_" + database.name();
    new JdbcTemplate(database.dataSource())
        .execute("CREATE ROLE \"%s\" LOGIN PASSWORD 'secret'".formatted(role));
    properties.put("spring.datasource.username", role);
    properties.put("spring.datasource.password", "secret");
    String hint = catchThrowable(() -> Servers.start(Plain.class, properties)).getMessage();
    String command =
        hint.split("`", -1)[1]
            .replaceFirst("outboxctl", "\"\\$0\" -jar \"\\$1\"")
            .replace("ADMIN_URL", "\"$2\"");
    Process install =
        new ProcessBuilder(
                "sh",
                "-c",
                command + " --yes",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                Path.of("../../../operations/target/outboxctl.jar").toString(),
                database
                    .jdbcUrl()
                    .replace(
                        "jdbc:postgresql://",
                        "postgres://%s:%s@"
                            .formatted(Servers.postgres().user(), Servers.postgres().password())))
            .redirectErrorStream(true)
            .start();
    String output = new String(install.getInputStream().readAllBytes(), UTF_8);
    assertThat(install.waitFor()).as(output).isZero();

    int logged = log.length();
    try (var app = Servers.start(Exempt.class, properties)) {
      inTransaction(app, () -> send(app, null));

      assertThat(eventIds(1)).hasSize(1);
      app.getBean(JdbcTemplate.class).execute("SELECT outbox_release()"); // as a housekeeper
      assertThat(log.getAll().substring(logged)).doesNotContain("permission denied");
    }
  }

  @Test
  void should_not_advise_sending_a_failure_notice_before_the_commit(CapturedOutput log) {
    try (var app = Servers.start(Plain.class, properties)) {
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status -> {
            app.publishEvent((Runnable) () -> send(app, null));
            status.setRollbackOnly();
          });

      assertThat(eventIds(1)).hasSize(1);
      assertThat(log).contains("has rolled back", "REQUIRES_NEW").doesNotContain("BEFORE_COMMIT");
    }
  }

  private static void inTransaction(ConfigurableApplicationContext app, Runnable work) {
    app.getBean(TransactionTemplate.class).executeWithoutResult(status -> work.run());
  }

  private CompletableFuture<?> send(ConfigurableApplicationContext app, String eventId) {
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, "key", "value");
    if (eventId != null) {
      record.headers().add("eventId", eventId.getBytes(UTF_8));
    }
    return app.getBean(KafkaTemplate.class).send(record);
  }

  private List<String> eventIds(int count) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            Servers.broker().bootstrapServers(),
            "auto.offset.reset",
            "earliest");
    List<String> ids = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            for (var record : consumer.poll(Duration.ofMillis(200))) {
              record
                  .headers()
                  .headers("eventId")
                  .forEach(id -> ids.add(new String(id.value(), UTF_8)));
            }
            return ids.size() >= count;
          });
    }
    return ids;
  }
}
