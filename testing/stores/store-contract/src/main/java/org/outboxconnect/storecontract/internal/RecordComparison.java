package org.outboxconnect.storecontract.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.storecontract.internal.Waiting.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxProducer;

/**
 * Sends seeded, arbitrary records both directly and through an outbox, and compares what arrives.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the comparison misses a record that was not sent
public final class RecordComparison {
  private static final int PARTITIONS = 3;

  /** Retention would delete records with a fixed date. */
  private static final long START_MILLIS = System.currentTimeMillis();

  private static final List<String> HEADER_NAMES =
      List.of(
          "__TypeId__",
          "id",
          "eventType",
          "traceparent",
          "TraceState",
          "",
          "größe \"€\"\n",
          "__debezium.x",
          "__connect.outbox.payload",
          "ce_source",
          "content-type");

  private static final List<String> TEXTS =
      List.of("", " ", "42", "é😀", "null", "{\"b\":1.0, \"a\":1e2}", "a\nb");

  private final String topic;
  private final Map<String, Object> settings;
  private int sent;

  /** Creates the topic, and another for the direct records. */
  public RecordComparison(String bootstrapServers, String topic)
      throws ExecutionException, InterruptedException {
    this.topic = topic;
    this.settings = Map.of("bootstrap.servers", bootstrapServers);
    try (Admin admin = Admin.create(settings)) {
      admin
          .createTopics(
              Stream.of(topic, direct())
                  .map(name -> new NewTopic(name, Optional.of(PARTITIONS), Optional.empty()))
                  .toList())
          .all()
          .get();
    }
  }

  private String direct() {
    return "direct-" + topic;
  }

  /** The events that {@code OutboxProducer} writes for these records, as if in one transaction. */
  public static List<OutboxEvent> eventsOf(List<ProducerRecord<byte[], byte[]>> records) {
    List<OutboxEvent> events = new ArrayList<>();
    CurrentTransaction collector =
        new CurrentTransaction() {
          @Override
          public String id() {
            return "one";
          }

          @Override
          public void append(OutboxEvent event) {
            events.add(event);
          }

          @Override
          public void preventCommit() {
            throw new AssertionError("A record was rejected");
          }
        };
    try (var producer =
        new OutboxProducer<>(
            Map.of(), new ByteArraySerializer(), new ByteArraySerializer(), collector)) {
      records.forEach(producer::send);
    }
    return events;
  }

  /** Sends records directly, and returns their events for the caller to commit in order. */
  public List<OutboxEvent> send(long seed, int count) {
    try (Producer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      records(direct(), seed, count).forEach(producer::send);
    }
    sent += count;
    return eventsOf(records(topic, seed, count));
  }

  private static List<ProducerRecord<byte[], byte[]>> records(String topic, long seed, int count) {
    Random random = new Random(seed);
    List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
    while (records.size() < count) {
      byte[] key = bytes(random);
      // Kafka would choose any partition for a record without a key.
      Integer partition = key == null || random.nextInt(4) == 0 ? random.nextInt(PARTITIONS) : null;
      long timestamp = START_MILLIS - random.nextInt(1_000_000);
      ProducerRecord<byte[], byte[]> record =
          new ProducerRecord<>(topic, partition, timestamp, key, bytes(random));
      for (int left = random.nextInt(6); left > 0; left--) {
        record.headers().add(HEADER_NAMES.get(random.nextInt(HEADER_NAMES.size())), bytes(random));
      }
      records.add(record);
    }
    return records;
  }

  private static byte @Nullable [] bytes(Random random) {
    byte[] any = new byte[random.nextInt(1 << random.nextInt(1, 12))];
    random.nextBytes(any);
    return switch (random.nextInt(5)) {
      case 0 -> null;
      case 1, 2 -> TEXTS.get(random.nextInt(TEXTS.size())).getBytes(UTF_8);
      default -> any;
    };
  }

  /** Both topics have the same records, in the same order for each key and partition. */
  public void assertSame() {
    List<ConsumerRecord<byte[], byte[]>> relayed = read(topic);
    assertThat(relayed)
        .allSatisfy(record ->
            assertThat(record.headers()).last().extracting(Header::key).isEqualTo("eventId"));
    assertThat(byKey(relayed, 1)).isEqualTo(byKey(read(direct()), 0));
  }

  private static Map<String, List<String>> byKey(
      List<ConsumerRecord<byte[], byte[]>> records, int addedHeaders) {
    return records.stream()
        .collect(
            Collectors.groupingBy(
                record -> record.partition() + " " + hex(record.key()),
                Collectors.mapping(record -> describe(record, addedHeaders), Collectors.toList())));
  }

  private static String describe(ConsumerRecord<byte[], byte[]> record, int addedHeaders) {
    Header[] headers = record.headers().toArray();
    return record.timestamp()
        + " "
        + hex(record.value())
        + Arrays.stream(headers, 0, headers.length - addedHeaders)
            .map(header -> header.key() + "=" + hex(header.value()))
            .toList();
  }

  private static String hex(byte @Nullable [] bytes) {
    return bytes == null ? "null" : HexFormat.of().formatHex(bytes);
  }

  private List<ConsumerRecord<byte[], byte[]>> read(String name) {
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(
          Stream.iterate(0, index -> index + 1)
              .limit(PARTITIONS)
              .map(index -> new TopicPartition(name, index))
              .toList());
      consumer.seekToBeginning(consumer.assignment());
      await(
          sent + " records on " + name,
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            return records.size() >= sent;
          });
    }
    return records;
  }
}
