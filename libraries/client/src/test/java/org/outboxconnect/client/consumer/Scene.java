package org.outboxconnect.client.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.outboxconnect.stack.process.Wait;

/**
 * A topic, a consumer of the same name and what it has applied: each test has its own. Closing it
 * ends the consumers that it started.
 */
final class Scene implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofSeconds(40);

  private static final AtomicInteger NUMBER = new AtomicInteger();

  private final ConsumerStack stack;
  private final String name = "scene-" + NUMBER.incrementAndGet();
  private KafkaProducer<byte[], byte[]> producer;
  private final List<RunningConsumer> running = new ArrayList<>();
  private volatile Exception notSent;

  Scene(ConsumerStack stack, int partitions) {
    this.stack = stack;
    stack.broker().createTopic(topic(), partitions);
    stack.broker().createTopic(deadLetterTopic(), 2, Map.of("retention.ms", "-1"));
    producer = newProducer();
  }

  private KafkaProducer<byte[], byte[]> newProducer() {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", stack.broker().bootstrapServers(), "linger.ms", 5),
        new ByteArraySerializer(),
        new ByteArraySerializer());
  }

  /** Replaces the producer, whose sequence numbers a recreated topic does not know. */
  void reconnect() {
    producer.close();
    producer = newProducer();
  }

  String name() {
    return name;
  }

  String topic() {
    return name + ".events";
  }

  String deadLetterTopic() {
    return name + ".dead-letters";
  }

  /** Sends an event to the partition of its key, and returns its id. */
  UUID send(String key, String value) {
    UUID id = UUID.randomUUID();
    send(id, key, value);
    return id;
  }

  void send(UUID id, String key, String value) {
    send(null, key, value, Map.of("id", id.toString(), "eventType", "Happened"));
  }

  void send(Integer partition, String key, String value, Map<String, String> headers) {
    send(topic(), partition, key, value, headers);
  }

  void send(
      String topic, Integer partition, String key, String value, Map<String, String> headers) {
    sendBytes(topic, partition, key, value == null ? null : value.getBytes(UTF_8), headers);
  }

  void sendBytes(
      String topic, Integer partition, String key, byte[] value, Map<String, String> headers) {
    byte[] keyBytes = key == null ? null : key.getBytes(UTF_8);
    ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, partition, keyBytes, value);
    headers.forEach((header, text) -> record.headers().add(header, text.getBytes(UTF_8)));
    Future<RecordMetadata> _ = producer.send(record, this::sent);
  }

  private void sent(RecordMetadata metadata, Exception failure) {
    if (failure != null) {
      notSent = failure;
    }
  }

  /** Returns when the broker has all that was sent. */
  void flush() {
    producer.flush();
    assertThat(notSent).as("what the broker refused").isNull();
  }

  Map<String, Object> kafka() {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", stack.broker().bootstrapServers());
    settings.put("group.id", name);
    settings.put("fetch.max.wait.ms", 50); // closing a consumer waits for its fetch in flight
    return settings;
  }

  /** A consumer with short pauses whose handler writes a row for each message. */
  InboxConsumer.Builder builder() {
    return stack
        .builder()
        .kafka(kafka())
        .topics(topic())
        .dataSource(stack.quickDataSource())
        .handler(this::effect)
        .backoff(Duration.ofMillis(5), Duration.ofMillis(50));
  }

  void effect(Connection connection, InboxMessage message) throws SQLException {
    effect(connection, message, name);
  }

  /** The same for a process that knows the name only. */
  static void effect(Connection connection, InboxMessage message, String name) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO effect (scene, message_id, key, value) VALUES (?, ?, ?, ?)")) {
      insert.setString(1, name);
      insert.setObject(2, message.id());
      insert.setString(3, message.key());
      insert.setString(4, message.value());
      insert.executeUpdate();
    }
  }

  RunningConsumer start(InboxConsumer.Builder builder) {
    RunningConsumer started = RunningConsumer.start(builder.build());
    running.add(started);
    return started;
  }

  /** The values of all effects, in the order in which they were written. */
  List<String> effects() {
    return stack.query(
        "SELECT value FROM effect WHERE scene = '%s' ORDER BY position".formatted(name));
  }

  List<String> effectsOf(String key) {
    return stack.query(
        "SELECT value FROM effect WHERE scene = '%s' AND key = '%s' ORDER BY position"
            .formatted(name, key));
  }

  void awaitEffects(int number) {
    Wait.require(
        "%d effects, of which there are %d".formatted(number, effects().size()),
        PATIENCE,
        () -> haveNotFailed() && effects().size() >= number);
  }

  /** Fails at once when a consumer has: it would be waited for in vain. */
  private boolean haveNotFailed() {
    running.forEach(RunningConsumer::requireNotFailed);
    return true;
  }

  List<String> parked() {
    return stack.query(
        "SELECT concat_ws(' ', message_key, reason, attempts, error) FROM inbox_parked"
            + " WHERE consumer = '%s' ORDER BY topic, partition, record_offset".formatted(name));
  }

  void awaitParked(int number) {
    Wait.require(
        "%d parked".formatted(number),
        PATIENCE,
        () -> haveNotFailed() && parked().size() >= number);
  }

  /** Waits until a session is in pg_sleep. The server ignores a cancellation that comes earlier. */
  void awaitSleepingStatement() {
    String sleeping = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
    Wait.require("a sleeping statement", PATIENCE, () -> !stack.query(sleeping).isEmpty());
  }

  List<String> attempts() {
    return stack.query(
        "SELECT attempts || ' ' || coalesce(error, 'none') FROM inbox_attempt WHERE consumer = '%s'"
            .formatted(name));
  }

  /** The committed offset of each partition that has one. */
  Map<Integer, Long> committed() {
    Map<Integer, Long> committed = new TreeMap<>();
    try {
      stack
          .admin()
          .listConsumerGroupOffsets(name)
          .partitionsToOffsetAndMetadata()
          .get()
          .forEach((partition, offset) -> {
            if (offset != null) {
              committed.put(partition.partition(), offset.offset());
            }
          });
      return committed;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  void awaitCommitted(long records) {
    Wait.require(
        "%d records committed".formatted(records),
        PATIENCE,
        () ->
            haveNotFailed()
                && committed().values().stream().mapToLong(Long::longValue).sum() == records);
  }

  /** Sets the offset of partition 0 as kafka-consumer-groups does. */
  void resetOffset(long offset) throws Exception {
    var offsets = Map.of(new TopicPartition(topic(), 0), new OffsetAndMetadata(offset));
    stack.admin().alterConsumerGroupOffsets(name, offsets).all().get();
  }

  int members() {
    try {
      return stack
          .admin()
          .describeConsumerGroups(List.of(name))
          .all()
          .get()
          .get(name)
          .members()
          .size();
    } catch (Exception e) {
      if (e.getCause() instanceof GroupIdNotFoundException) {
        return 0;
      }
      throw new AssertionError(e);
    }
  }

  /** All records of the dead-letter topic as they are, those of a partition in its order. */
  List<ConsumerRecord<byte[], byte[]>> deadLetters() {
    return records(deadLetterTopic());
  }

  List<ConsumerRecord<byte[], byte[]>> records(String topic) {
    List<ConsumerRecord<byte[], byte[]>> found = new ArrayList<>();
    try (KafkaConsumer<byte[], byte[]> reader =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", stack.broker().bootstrapServers(), "fetch.max.wait.ms", 10),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      List<TopicPartition> partitions =
          reader.partitionsFor(topic).stream()
              .map(each -> new TopicPartition(topic, each.partition()))
              .toList();
      reader.assign(partitions);
      reader.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = reader.endOffsets(partitions);
      while (partitions.stream().anyMatch(each -> reader.position(each) < ends.get(each))) {
        reader.poll(Duration.ofMillis(100)).forEach(found::add);
      }
    }
    return found;
  }

  static String header(ConsumerRecord<?, ?> record, String name) {
    Header header = record.headers().lastHeader(name);
    return header == null ? null : new String(header.value(), UTF_8);
  }

  @Override
  public void close() {
    running.forEach(RunningConsumer::close);
    producer.close();
  }
}
