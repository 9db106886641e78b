package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;

/** A consumer that writes what it gets into a table without a key, once each by the inbox. */
final class Shipping {

  static final String NAME = "shipping";
  static final String EFFECTS = "CREATE TABLE effects (id uuid)";

  private static final Inbox INBOX = Inbox.forConsumer(NAME);

  private final String bootstrapServers;
  private final DataSource database;
  private final String topic;
  private final String group;
  private final String reset;

  Shipping(String bootstrapServers, DataSource database, String topic, String reset) {
    this.bootstrapServers = bootstrapServers;
    this.database = database;
    this.topic = topic;
    this.group = "group-of-" + topic;
    this.reset = reset;
  }

  Map<String, Object> settings() {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", bootstrapServers);
    settings.put("group.id", group);
    settings.put("auto.offset.reset", reset);
    settings.put("enable.auto.commit", "false");
    return settings;
  }

  InboxSource source() {
    return InboxSource.of(NAME, settings(), topic);
  }

  /** Sends records with new ids, dated so long ago. */
  void send(int count, Duration ago) throws Exception {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrapServers, "linger.ms", "0", "acks", "all");
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      List<Future<?>> sent = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        ProducerRecord<String, String> event =
            new ProducerRecord<>(topic, 0, Instant.now().minus(ago).toEpochMilli(), "42", "{}");
        event.headers().add("id", UUID.randomUUID().toString().getBytes(UTF_8));
        sent.add(producer.send(event));
      }
      for (Future<?> one : sent) {
        one.get();
      }
    }
  }

  /**
   * Reads from the committed offset, or from where the reset says, to the end; returns the number
   * of records.
   *
   * @param commitOffsets false for a process that is killed between its last two steps
   */
  int applyAll(boolean commitOffsets) throws SQLException {
    TopicPartition partition = new TopicPartition(topic, 0);
    int count = 0;
    try (KafkaConsumer<String, String> consumer =
            new KafkaConsumer<>(settings(), new StringDeserializer(), new StringDeserializer());
        Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        for (ConsumerRecord<String, String> event : consumer.poll(Duration.ofSeconds(1))) {
          apply(connection, event);
          count++;
        }
      }
      connection.commit();
      if (commitOffsets) {
        consumer.commitSync();
      }
    }
    return count;
  }

  private static void apply(Connection connection, ConsumerRecord<String, String> event)
      throws SQLException {
    UUID id = UUID.fromString(new String(event.headers().lastHeader("id").value(), UTF_8));
    if (INBOX.record(connection, id) == InboxOutcome.FIRST_TIME) {
      try (PreparedStatement insert =
          connection.prepareStatement("INSERT INTO effects VALUES (?)")) {
        insert.setObject(1, id);
        insert.executeUpdate();
      }
    }
  }

  /** Commits the first offset, for a group whose reset is none. */
  void startAtTheBeginning() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers))) {
      admin
          .alterConsumerGroupOffsets(
              group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)))
          .all()
          .get();
    }
  }

  /** What the broker does itself after {@code offsets.retention.minutes}. */
  void loseOffsets() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers))) {
      admin.deleteConsumerGroups(List.of(group)).all().get();
    }
  }

  static List<String> kinds(PruneCheck check) {
    return check.reasons().stream().map(reason -> reason.kind().toString()).toList();
  }

  static Stream<String> messages(PruneCheck check) {
    return check.reasons().stream().map(PruneReason::message);
  }
}
