package org.outboxconnect.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;

/**
 * Consumers of 0.10.0 and of this release take turns on one inbox, as in a rolling deployment. Some
 * records share an event ID.
 */
@Tag("extended")
@SuppressWarnings("try") // the consumers work in the background
class SharedInboxIT {
  private static final Release RELEASE = Release.V0_10_0;
  private static final String TOPIC = Listeners.ORDERS;

  private final UUID before = UUID.randomUUID();
  private final UUID after = UUID.randomUUID();
  private Database database;
  private long sent;

  @BeforeEach
  void install() throws Exception {
    RELEASE.assumeBuilt();
    Servers.broker().createTopic(TOPIC, 1);
    Servers.broker().createTopic(Listeners.PAYMENTS, 1);
    Servers.postgres().createDatabase("consumer");
    database = new Database(Servers.postgres().dataSource("consumer"));
    database.execute(
        Files.readString(RELEASE.path("schema/install/inbox.sql")),
        "CREATE TABLE effects (value text)");
  }

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  @Test
  void should_repeat_no_effect_of_an_inbox_consumer() throws Exception {
    Client released = Client.released(RELEASE);
    UUID during = UUID.randomUUID();
    send(before, "a", "b");
    try (AutoCloseable old = released.consume(database.dataSource(), Servers.kafka(), TOPIC)) {
      awaitEnd(Client.CONSUMER);
      assertThat(database.column("SELECT reason FROM inbox_parked")).containsExactly("reused_id");
      SchemaMigrator.migrate(database.dataSource(), SchemaScripts.INBOX, "public");
      send(during, "a");
      awaitEnd(Client.CONSUMER);
    }
    assertThat(Client.current().redrive(database.dataSource(), Servers.kafka())).isOne();
    send(after, "a", "b");

    for (Client client : List.of(Client.current(), released, Client.current())) {
      rewind(Client.CONSUMER);
      try (AutoCloseable running = client.consume(database.dataSource(), Servers.kafka(), TOPIC)) {
        awaitEnd(Client.CONSUMER);
      }
    }

    assertThat(database.column("SELECT value FROM effects"))
        .map(UUID::fromString)
        .containsExactlyInAnyOrder(before, before, during, after, after);
    assertThat(database.column("SELECT reason FROM inbox_parked")).isEmpty();
  }

  @Test
  void should_apply_the_record_on_which_an_idempotent_listener_was_stuck() throws Exception {
    Listeners released = Listeners.released(RELEASE);
    send(before, "a", "b", "a");
    try (AutoCloseable old = released.start(database.dataSource(), Servers.kafka())) {
      await("the row and its two marks")
          .atMost(UpgradeIT.TIMEOUT)
          .until(() -> database.column("SELECT 1 FROM inbox").size() == 3);
    }
    send(after, "c", "d");
    try (AutoCloseable current =
        Listeners.current().start(database.dataSource(), Servers.kafka())) {
      awaitEnd(TOPIC);
    }

    // The released listener would fail on the marked record again, so it starts after that one.
    reset(TOPIC, 2);
    try (AutoCloseable old = released.start(database.dataSource(), Servers.kafka())) {
      awaitEnd(TOPIC);
    }
    rewind(TOPIC);
    try (AutoCloseable current =
        Listeners.current().start(database.dataSource(), Servers.kafka())) {
      awaitEnd(TOPIC);
    }

    assertThat(database.column("SELECT value FROM effects")).containsExactly("a", "b", "c", "d");
  }

  /** Sends a record with this event ID for each key. The value is the key. */
  private void send(UUID id, String... keys) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", Servers.kafka());
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (String key : keys) {
        var record = new ProducerRecord<>(TOPIC, key, key);
        record.headers().add("eventId", id.toString().getBytes(UTF_8));
        sent = producer.send(record).get().offset() + 1;
      }
    }
  }

  private void rewind(String group) {
    reset(group, 0);
  }

  private static void reset(String group, long offset) {
    var offsets = Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(offset));
    try (Admin admin = Servers.kafkaAdmin()) {
      await("an empty group")
          .atMost(UpgradeIT.TIMEOUT)
          .ignoreExceptions()
          .untilAsserted(() -> admin.alterConsumerGroupOffsets(group, offsets).all().get());
    }
  }

  private void awaitEnd(String group) {
    try (Admin admin = Servers.kafkaAdmin()) {
      await("the end of the topic")
          .atMost(UpgradeIT.TIMEOUT)
          .until(
              () ->
                  admin
                      .listConsumerGroupOffsets(group)
                      .partitionsToOffsetAndMetadata()
                      .get()
                      .get(new TopicPartition(TOPIC, 0)),
              committed -> committed != null && committed.offset() == sent);
    }
  }
}
