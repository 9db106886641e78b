package org.outboxconnect.spring.it.modes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.backoff.FixedBackOff;

/** The failures of an {@code @Idempotent} listener whose application has no error handler. */
@Tag("ci")
@ExtendWith(OutputCaptureExtension.class)
class DefaultRetriesIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Servers.Database DATABASE = Servers.newDatabase();
  private static final String POISON = "confidential";
  private static volatile boolean isRepaired;
  private static Service service;

  public static class FailingRecord extends Listener.Single {
    @Override
    void apply(String value) {
      store(requireValid(value));
    }
  }

  public static class FailingBatch extends Listener.Batch {
    @Override
    void apply(String value) {
      store(requireValid(value));
    }
  }

  public static class FailingOnce extends Listener {
    private static volatile boolean hasFailed;

    @Idempotent(strict = false)
    @Transactional
    @KafkaListener(id = ID, groupId = GROUP, containerFactory = FACTORY, topics = TOPIC)
    public void on(String value, Acknowledgment acknowledgment) {
      if (value.equals(POISON) && !hasFailed) {
        hasFailed = true;
        throw new ClassCastException();
      }
      store(value);
      acknowledgment.acknowledge();
    }
  }

  public static class FailingDeserializer extends StringDeserializer {
    @Override
    public String deserialize(String topic, Headers headers, ByteBuffer data) {
      return requireValid(super.deserialize(topic, headers, data));
    }
  }

  static class WithDeadLetters {
    // sample: handler
    @Bean
    DefaultErrorHandler errorHandler(KafkaTemplate<?, ?> template) {
      return new DefaultErrorHandler(
          new DeadLetterPublishingRecoverer(template), new FixedBackOff(10_000, 30));
    }

    // sample: end
  }

  /** Throws an exception that Spring Kafka's default handler does not even retry. */
  private static String requireValid(String value) {
    if (value.equals(POISON) && !isRepaired) {
      throw new ClassCastException(value);
    }
    return value;
  }

  @BeforeAll
  static void start() {
    Map<String, Object> properties = DATABASE.properties();
    properties.put("logging.level.com.zaxxer", "off");
    service = new Service(Service.Empty.class, true, properties);
  }

  @AfterAll
  static void stop() {
    service.close();
  }

  /** The outage outlasts the ten attempts of Spring Kafka's default handler. */
  @Test
  @Tag("extended")
  @LatestBootOnly
  void should_apply_every_record_after_the_database_was_read_only(CapturedOutput log)
      throws SQLException {
    String topic = Service.newTopic();
    Listener listener = new FailingRecord().reading(topic);
    AtomicInteger failures = new AtomicInteger();
    service.add(
        listener,
        factory -> {
          factory.setCommonErrorHandler(null);
          factory.setRecordInterceptor(counting(failures));
        });
    List<String> values = IntStream.range(0, 50).mapToObj(Integer::toString).toList();
    // Without its row, the listener would not be called during the outage.
    await()
        .atMost(PATIENCE)
        .until(() ->
            !service
                .jdbc
                .queryForList("SELECT FROM inbox_progress WHERE topic = ?", topic)
                .isEmpty());

    setReadOnly(true);
    try {
      service.send(topic, values);
      await().atMost(PATIENCE).until(() -> failures.get() > 10);
    } finally {
      setReadOnly(false);
    }

    service.awaitOffset(listener.group, topic, values.size());
    assertThat(service.effects(listener.id)).isEqualTo(values);
    assertThat(log.getAll()).contains("SQLSTATE 25006");
  }

  private static RecordInterceptor<String, String> counting(AtomicInteger failures) {
    return new RecordInterceptor<>() {
      @Override
      public ConsumerRecord<String, String> intercept(
          ConsumerRecord<String, String> record, Consumer<String, String> consumer) {
        return record;
      }

      @Override
      public void failure(
          ConsumerRecord<String, String> record, Exception e, Consumer<String, String> consumer) {
        failures.incrementAndGet();
      }
    };
  }

  private static void setReadOnly(boolean isReadOnly) throws SQLException {
    try (Connection admin = DATABASE.dataSource().getConnection();
        var sql = admin.createStatement()) {
      sql.execute("SET default_transaction_read_only = off");
      sql.execute(
          "ALTER DATABASE %s SET default_transaction_read_only = %s"
              .formatted(DATABASE.name(), isReadOnly));
      sql.execute(
          "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()");
    }
    service.context.getBean(HikariDataSource.class).getHikariPoolMXBean().softEvictConnections();
  }

  @Test
  void should_read_the_rest_of_a_poll_again_after_a_failure_outside_the_listener() {
    String topic = Service.newTopic();
    Listener listener = new FailingRecord().reading(topic);
    List<String> values = List.of("0", "1", "2", "3");
    service.send(topic, values);
    AtomicInteger records = new AtomicInteger();
    RecordInterceptor<String, String> failingOnce =
        new RecordInterceptor<>() {
          @Override
          public ConsumerRecord<String, String> intercept(
              ConsumerRecord<String, String> record, Consumer<String, String> consumer) {
            return record;
          }

          @Override
          public void afterRecord(
              ConsumerRecord<String, String> record, Consumer<String, String> consumer) {
            if (records.incrementAndGet() == 2) {
              throw new IllegalStateException("once");
            }
          }
        };

    service.add(
        listener,
        factory -> {
          factory.setCommonErrorHandler(null);
          factory.setRecordInterceptor(failingOnce);
        });

    service.awaitOffset(listener.group, topic, values.size());
    assertThat(records).hasValueGreaterThan(values.size());
    assertThat(service.effects(listener.id)).isEqualTo(values);
  }

  /** Spring Kafka 3 stalls after any failure of such a listener, whatever the handler is. */
  @Test
  void should_retry_with_asynchronous_acknowledgments() {
    assumeTrue(SpringBootVersion.getVersion().startsWith("4"));
    String topic = Service.newTopic();
    Listener listener = new FailingOnce().reading(topic);
    service.send(topic, List.of("before", POISON, "behind"));

    service.add(
        listener,
        factory -> {
          factory.setCommonErrorHandler(null);
          factory.getContainerProperties().setAckMode(AckMode.MANUAL);
          factory.getContainerProperties().setAsyncAcks(true);
        });

    service.awaitOffset(listener.group, topic, 3);
    assertThat(service.effects(listener.id)).containsExactly("before", POISON, "behind");
  }

  @Test
  void should_keep_the_error_handler_of_the_application() {
    isRepaired = false;
    String topic = Service.newTopic();
    Servers.broker().createTopic(topic + "-dlt", 1);
    Listener listener = new FailingRecord().reading(topic);
    Listener deadLetters = new Listener.NeverAcknowledging().reading(topic + "-dlt");
    CommonErrorHandler own =
        new WithDeadLetters().errorHandler(service.context.getBean(KafkaTemplate.class));
    service.send(topic, List.of(POISON, "behind"));

    service.add(listener, factory -> factory.setCommonErrorHandler(own));
    service.add(deadLetters, factory -> {});

    service.awaitOffset(listener.group, topic, 2);
    service.awaitOffset(deadLetters.group, topic + "-dlt", 1);
    assertThat(service.effects(listener.id)).containsExactly("behind");
    assertThat(service.effects(deadLetters.id)).containsExactly(POISON);
  }

  @ParameterizedTest
  @ValueSource(strings = {"record", "batch", "deserializer"})
  @SuppressWarnings("unchecked")
  void should_hold_only_the_partition_of_a_failing_record(String failing, CapturedOutput log) {
    isRepaired = false;
    String topic = "t" + UUID.randomUUID();
    Servers.broker().createTopic(topic, 2);
    KafkaTemplate<String, String> template = service.context.getBean(KafkaTemplate.class);
    template.send(topic, 0, "key", POISON).join();
    template.send(topic, 0, "key", "behind").join();
    template.send(topic, 1, "key", "beside").join();
    Listener listener = failing.equals("batch") ? new FailingBatch() : new FailingRecord();
    service.add(
        listener.reading(topic),
        factory -> {
          factory.setCommonErrorHandler(null);
          if (failing.equals("deserializer")) {
            Service.setConsumerProperty(
                factory, "value.deserializer", FailingDeserializer.class.getName());
          }
        });

    await().atMost(PATIENCE).until(() -> log.getAll().contains(topic + "-0@0"));
    await().atMost(PATIENCE).until(() -> service.effects(listener.id).contains("beside"));
    assertThat(service.effects(listener.id)).containsExactly("beside");
    assertThat(log.getAll()).contains("DeadLetterPublishingRecoverer").doesNotContain(POISON);

    isRepaired = true;
    service.awaitOffset(listener.group, topic, 2);
    assertThat(service.effects(listener.id)).containsExactly("beside", POISON, "behind");
  }
}
