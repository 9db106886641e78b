package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.UnsupportedPayloadException;
import org.outboxconnect.storecontract.internal.RecordComparison;

/** Explicit topics under CDC. The store contract covers polling. */
@Tag("extended")
class ExplicitTopicsIT {
  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @AfterEach
  void removeRelay() throws SQLException {
    PIPELINE.removeRelay();
    PIPELINE.createSlot();
  }

  @Test
  void should_publish_the_same_records_in_every_mode_and_only_to_listed_topics() throws Exception {
    RecordComparison records =
        new RecordComparison(PIPELINE.stack().broker().bootstrapServers(), "listed-raw");
    PIPELINE.create(
        PIPELINE
            .packagedConnector()
            .with("transforms", "guard,headers,outbox,record")
            .with("transforms.record.type", "org.outboxconnect.smt.OutboxRecord")
            .with("transforms.guard.explicit.topics", "listed-.*")
            .with("transforms.guard.on.violation", "quarantine")
            .with("transforms.guard.quarantine.topic", "quarantine-listed")
            .with("transforms.headers.cloudevents.source", "/shop")
            .with("key.converter", "org.outboxconnect.connect.OutboxConverter"));
    PIPELINE.awaitStatus("relay = 'cdc' AND problem IS NULL");

    for (OutboxMode mode : OutboxMode.values()) {
      write(mode, records.send(mode.name().hashCode(), 100));
    }
    records.assertSame();
    PIPELINE.awaitSettled();
    assertThat(PIPELINE.texts("SELECT count(*) FROM outbox")).containsExactly("100");

    assertOwnEventsChangeOnlyTheirTopic("listed");
    assertOnlyOldImplicitTimestampsAreReplaced("listed");
    assertOtherDestinationsAreRefused("listed");
  }

  private static void assertOnlyOldImplicitTimestampsAreReplaced(String prefix)
      throws SQLException {
    String topic = prefix + "-late";
    PIPELINE
        .stack()
        .broker()
        .createTopic(topic, 1, Map.of("message.timestamp.before.max.ms", "7200000"));
    long now = System.currentTimeMillis();
    long hourAgo = now - 3_600_000;
    long daysAgo = now - Duration.ofDays(2).toMillis();
    String call =
        """
        SELECT outbox_%s('a', 'k', 'KafkaRecord',
          '{"topic": "%s", "timestamp": %d, "headers": [], "value": null}',
          '{"__connect.outbox.payload": "bytes", "__outbox.sentAt": %s}')
        """;
    for (String function : List.of("write", "write", "append")) {
      PIPELINE.run(call.formatted(function, topic, daysAgo, "\"" + daysAgo + "\""));
    }
    PIPELINE.run(
        call.formatted("write", topic, now - 1, "\"" + (now - 1) + "\""), // recent
        call.formatted("write", topic, hourAgo, "\"" + daysAgo + "\""), // corrected
        call.formatted("write", topic, hourAgo, "null")); // explicit, or of an earlier release

    try (TopicReader reader = PIPELINE.reader(topic)) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.await(6);
      assertThat(records)
          .extracting(record -> Math.min(now, record.timestamp()))
          .containsExactly(now, now, now, now - 1, hourAgo, hourAgo);
      assertThat(records.get(0).headers()).extracting(Header::key).containsExactly("eventId");
    }
  }

  private static void assertOwnEventsChangeOnlyTheirTopic(String prefix) throws SQLException {
    for (String call :
        List.of(
            "write%s('%s', 'k', 'E', '{\"b\":1.0, \"a\":null}'%s)",
            "write_bytes%s('%s', 'k', 'E', '\\x00ff'%s)", "append_tombstone%s('%s', 'k', 'E'%s)")) {
      PIPELINE.run(
          "SELECT outbox_" + call.formatted("", prefix, ""),
          "SELECT outbox_"
              + call.formatted("_to", prefix, ", topic => '%s-own'".formatted(prefix)));
    }
    try (TopicReader ordinary = PIPELINE.reader(prefix + ".events");
        TopicReader explicit = PIPELINE.reader(prefix + "-own")) {
      assertThat(explicit.await(3).stream().map(ExplicitTopicsIT::content))
          .containsExactlyElementsOf(
              ordinary.await(3).stream().map(ExplicitTopicsIT::content).toList());
    }
  }

  private static List<String> content(ConsumerRecord<byte[], byte[]> record) {
    return List.of(
        TopicReader.key(record),
        Arrays.toString(record.value()),
        Stream.of(record.headers().toArray()).map(Header::key).toList().toString(),
        Arrays.toString(
            record.headers().lastHeader("content-type") == null
                ? null
                : record.headers().lastHeader("content-type").value()));
  }

  private static void assertOtherDestinationsAreRefused(String prefix) throws SQLException {
    List<OutboxEvent> unlisted =
        RecordComparison.eventsOf(List.of(new ProducerRecord<>("connect-offsets", null)));
    assertThatThrownBy(() -> write(OutboxMode.TRANSIENT, unlisted))
        .isInstanceOf(UnsupportedPayloadException.class)
        .hasMessageContaining("topic [connect-offsets]");

    PIPELINE.run(
        "SELECT outbox_write('a', 'k', 'E', '{\"topic\": \"connect-offsets\", \"value\": null}', '{\"__connect.outbox.payload\": \"bytes\"}')");
    write(
        OutboxMode.TRANSIENT,
        RecordComparison.eventsOf(List.of(new ProducerRecord<>(prefix + "-raw", 3, null, null))));

    try (TopicReader quarantine = PIPELINE.reader("quarantine-" + prefix)) {
      assertThat(quarantine.await(2))
          .extracting(record -> TopicReader.header(record, "outbox.rule"))
          .containsExactlyInAnyOrder("topic-not-listed", "partition");
    }
  }

  private static void write(OutboxMode mode, List<OutboxEvent> events) throws SQLException {
    try (Connection service = PIPELINE.service()) {
      OutboxWriter.builder().mode(mode).build().appendAll(service, events);
      service.commit();
    }
  }
}
