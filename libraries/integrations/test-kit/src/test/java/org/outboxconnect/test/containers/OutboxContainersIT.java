package org.outboxconnect.test.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.test.CommittedEvent;
import org.outboxconnect.test.OutboxRecorder;

/** Needs a container engine; see testing/with-containers.sh. */
@Tag("soak")
class OutboxContainersIT {

  @Test
  void should_deliver_to_kafka_what_the_recorder_reports() throws SQLException {
    try (OutboxContainers containers = new OutboxContainers()) {
      containers.start();
      try (OutboxRecorder recorder = OutboxRecorder.start(containers.dataSource())) {
        for (OutboxMode mode : OutboxMode.values()) {
          commit(containers, mode);
        }

        assertThat(read(containers, "order.events", 2))
            .zipSatisfy(recorder.events(), OutboxContainersIT::assertSame);
      }
    }
  }

  @Test
  void should_start_the_relay_after_the_application_has_migrated() throws SQLException {
    try (OutboxContainers containers = new OutboxContainers().withEmptyDatabase()) {
      containers.start();
      assertThatThrownBy(containers::startRelay).hasMessageContaining("migrations");
      try (Connection connection = containers.dataSource().getConnection()) {
        SchemaScripts.OUTBOX.apply(connection);
      }
      commit(containers, OutboxMode.TRANSIENT);

      containers.withConnectorSetting("transforms.guard.on.violation", "nonsense");
      assertThatThrownBy(containers::startRelay).hasMessageContainingAll("rejected", "nonsense");
      containers
          .withConnectorSetting("transforms.guard.on.violation", "fail")
          .withConnectorSetting("transforms.outbox.route.topic.replacement", "x.${routedByValue}")
          .startRelay();

      assertThat(read(containers, "x.order", 1)).extracting(ConsumerRecord::key).contains("o-1");
    }
  }

  private static void assertSame(ConsumerRecord<String, String> record, CommittedEvent event) {
    assertThat(record.key()).isEqualTo(event.aggregateId());
    assertThat(record.value()).isEqualTo(event.payload());
    event
        .toMessage()
        .headers()
        .forEach((name, value) ->
            assertThat(record.headers().lastHeader(name).value())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo(value));
  }

  private static void commit(OutboxContainers containers, OutboxMode mode) throws SQLException {
    try (Connection connection = containers.dataSource().getConnection()) {
      connection.setAutoCommit(false);
      OutboxWriter.builder()
          .mode(mode)
          .build()
          .append(connection, OutboxEvent.of("order", "o-1", mode.name(), "{\"total\":5}"));
      connection.commit();
    }
  }

  private static List<ConsumerRecord<String, String>> read(
      OutboxContainers containers, String topic, int count) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", containers.kafka().getBootstrapServers(),
            "group.id", "test",
            "auto.offset.reset", "earliest");
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      await()
          .pollInSameThread()
          .atMost(Duration.ofMinutes(2))
          .until(() -> {
            consumer.poll(Duration.ofMillis(200)).forEach(records::add);
            return records.size() >= count;
          });
    }
    return records;
  }
}
