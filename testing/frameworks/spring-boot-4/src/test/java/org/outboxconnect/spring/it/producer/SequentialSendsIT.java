package org.outboxconnect.spring.it.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxProducer;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** One thread's sends to a partition keep their order and time, with and without the starter. */
@Tag("extended")
@LatestBootOnly
@SuppressWarnings({"unchecked", "try", "FutureReturnValueIgnored"})
class SequentialSendsIT {
  private static final Map<String, String> WRONG_LOGIN =
      Map.of(
          "security.protocol", "SASL_PLAINTEXT",
          "sasl.mechanism", "PLAIN",
          "sasl.jaas.config",
              "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"b\";");

  private final String listed = "t" + UUID.randomUUID();
  private int sent;

  static class Plain {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_keep_the_order_across_keys_with_two_instances_on_postgresql(boolean hasStarter) {
    sendThroughTakeover(prepare(Servers.newDatabase().properties(), hasStarter));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @RequiredTool("mysqld")
  void should_keep_the_order_across_keys_with_two_instances_on_mysql(boolean hasStarter)
      throws SQLException {
    sendThroughTakeover(prepare(Servers.newMySqlDatabase(), hasStarter));
  }

  /** Creates the topic, and adds the application's other properties. */
  private Map<String, Object> prepare(Map<String, Object> properties, boolean hasStarter) {
    Servers.broker().createTopic(listed, 1);
    properties.put(Servers.HAS_STARTER, hasStarter);
    properties.put(
        "spring.autoconfigure.exclude",
        Servers.autoConfigurations(
            "(?i)org.springframework.*(actuate|micrometer|repositories|jpa).*"));
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.kafka.topics", listed);
    properties.put("outbox.housekeeping.enabled", false);
    properties.put("outbox.relay.enabled", true);
    return properties;
  }

  /** A compacted topic refuses the record without a key, and with it the rest of its batch. */
  @Test
  void should_drain_a_cancelled_batch_beside_a_peer_that_cannot_reach_kafka() throws SQLException {
    Servers.broker().createTopic(listed, 1, Map.of("cleanup.policy", "compact"));
    DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + listed);
    try (Connection connection = database.getConnection()) {
      SqlMigrator.migrateOutbox(database, "outbox");
      try (OutboxRelay peer = relay(database).kafka(WRONG_LOGIN).start();
          OutboxProducer<String, String> producer =
              new OutboxProducer<>(
                  Map.of(),
                  new StringSerializer(),
                  new StringSerializer(),
                  CurrentTransaction.jdbc(OutboxWriter.builder().build(), () -> connection))) {
        connection.setAutoCommit(false);
        for (int number = 0; number < 90; number++) {
          producer.send(new ProducerRecord<>(listed, number == 80 ? null : "key-" + number, ""));
        }
        connection.commit();

        relay(database).drainTimeout(Duration.ofMinutes(2)).start().close();

        assertThat(peer.health().problem()).isNotNull();
        assertThat(
                new JdbcTemplate(database)
                    .queryForList(
                        "SELECT aggregate_id FROM outbox WHERE published_at IS NULL", String.class))
            .singleElement()
            .asString()
            .startsWith("no-key:");
      }
    }
  }

  /** Retention counts from the timestamp, so a record that has waited must not look old. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_keep_the_time_of_a_send_unless_it_is_implicit_and_too_old(boolean hasStarter) {
    Map<String, Object> properties = prepare(Servers.newDatabase().properties(), hasStarter);
    long explicit = System.currentTimeMillis() - 3_600_000;
    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      KafkaTemplate<String, String> kafka = app.getBean(KafkaTemplate.class);
      TransactionTemplate transaction = app.getBean(TransactionTemplate.class);
      long before = System.currentTimeMillis();
      long after = transaction.execute(status -> sendWithBothTimes(kafka, explicit));

      List<Long> times = timestamps(listed, 2);
      assertThat(times.get(0)).isBetween(before, after);
      assertThat(times.get(1)).isEqualTo(explicit);
    }

    properties.put("outbox.relay.properties.timestamp.max.age.ms", 1);
    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      KafkaTemplate<String, String> kafka = app.getBean(KafkaTemplate.class);
      TransactionTemplate transaction = app.getBean(TransactionTemplate.class);
      long after = transaction.execute(status -> sendWithBothTimes(kafka, explicit));

      List<Long> times = timestamps(listed, 4);
      assertThat(times.get(2) > after).as("has the relay's time").isEqualTo(hasStarter);
      assertThat(times.get(3)).isEqualTo(explicit);
    }
  }

  /** Returns the time after the sends. The commit, and so the relay's time, is later. */
  private long sendWithBothTimes(KafkaTemplate<String, String> kafka, long explicit) {
    kafka.send(listed, "key", Integer.toString(sent++));
    kafka.send(listed, null, explicit, "key", Integer.toString(sent++));
    long after = System.currentTimeMillis();
    Wait.require(
        "a later time", Duration.ofSeconds(90), () -> System.currentTimeMillis() > after + 1);
    return after;
  }

  private OutboxRelay.Builder relay(DataSource database) {
    return OutboxRelay.builder()
        .dataSource(database)
        .setting("explicit.topics", listed)
        .kafka(Map.of("bootstrap.servers", Servers.broker().bootstrapServers()));
  }

  private void sendThroughTakeover(Map<String, Object> properties) {
    properties.put("outbox.relay.properties.batch.size", 7); // a backlog takes several batches
    try (ConfigurableApplicationContext first = Servers.start(Plain.class, properties)) {
      send(first, 1);
      assertInOrder();
      try (ConfigurableApplicationContext second = Servers.start(Plain.class, properties)) {
        // Instances that divide the buckets have done so after two seconds.
        long end = System.nanoTime() + Duration.ofSeconds(3).toNanos();
        do {
          send(second, 50);
          assertInOrder();
        } while (System.nanoTime() - end < 0);

        send(second, 50);
        first.close();
        send(second, 50);
        assertInOrder();
      }
    }
  }

  private void send(ConfigurableApplicationContext app, int count) {
    KafkaTemplate<String, String> kafka = app.getBean(KafkaTemplate.class);
    for (int end = sent + count; sent < end; sent++) {
      String key = sent % 2 == 0 ? null : "key-" + sent;
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status -> kafka.send(listed, key, Integer.toString(sent)));
    }
  }

  private void assertInOrder() {
    assertThat(read(listed, sent))
        .extracting(record -> Integer.valueOf(record.value()))
        .containsExactlyElementsOf(IntStream.range(0, sent).boxed().toList());
  }

  private static List<Long> timestamps(String topic, int count) {
    return read(topic, count).stream().map(ConsumerRecord::timestamp).toList();
  }

  /** The first record with each value. */
  private static List<ConsumerRecord<String, String>> read(String topic, int count) {
    Map<String, ConsumerRecord<String, String>> firsts = new LinkedHashMap<>();
    try (var consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", Servers.broker().bootstrapServers(), "fetch.max.wait.ms", 20),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      consumer.seekToBeginning(consumer.assignment());
      Wait.require(
          count + " records on " + topic,
          Duration.ofSeconds(90),
          () -> {
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(record -> firsts.putIfAbsent(record.value(), record));
            return firsts.size() >= count;
          });
    }
    return List.copyOf(firsts.values());
  }
}
