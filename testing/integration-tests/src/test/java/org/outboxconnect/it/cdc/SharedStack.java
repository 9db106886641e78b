package org.outboxconnect.it.cdc;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/**
 * Passes a stack with default settings from one test class to the next within a JVM.
 *
 * <p>The next class finds no connectors, offsets or topics, an empty worker log, and a new
 * PostgreSQL server. If a class has stopped the broker or the worker, or added a worker, the next
 * one gets a new stack. The end of the JVM stops the last one.
 */
final class SharedStack {

  private static final TopicPartition OFFSETS = new TopicPartition("connect-offsets", 0);

  private static SharedStack idle;

  private final EmbeddedStack stack;

  private SharedStack(EmbeddedStack stack) {
    this.stack = stack;
  }

  /** Returns the idle stack, or starts one. */
  static SharedStack acquire(EmbeddedStackBuilder builder, int postgres) {
    SharedStack acquired = idle;
    idle = null;
    if (acquired == null) {
      return new SharedStack(builder.postgres(postgres).start());
    }
    acquired.stack.replacePostgres(PostgresServer.builder().major(postgres));
    return acquired;
  }

  EmbeddedStack stack() {
    return stack;
  }

  /** Cleans the stack for the next class, or closes it if cleaning would not restore it. */
  void release() throws Exception {
    try {
      if (isReusable()) {
        deleteConnectors();
        deleteOffsets();
        deleteTopics();
        Files.writeString(stack.secretsFolder().resolve("db-password"), CdcPipeline.PASSWORD);
        Files.writeString(stack.connect().worker(0).logFile(), "");
        idle = this;
      }
    } finally {
      if (idle != this) {
        stack.close();
      }
    }
  }

  private boolean isReusable() {
    return stack.broker().alive()
        && stack.connect().workers().size() == 1
        && stack.connect().worker(0).alive();
  }

  /** Stops them first: a task that is still shutting down would store offsets again. */
  private void deleteConnectors() {
    ConnectRest rest = stack.connect().rest();
    List<String> names = new ArrayList<>();
    rest.get("/connectors").forEach(name -> names.add(name.asText()));
    names.forEach(rest::stop);
    for (String name : names) {
      Wait.require(
          "connector [%s] to stop".formatted(name),
          CdcPipeline.GENEROUS,
          () -> rest.status(name).state().equals("STOPPED") && rest.status(name).tasks().isEmpty());
      rest.delete(name);
    }
  }

  /** Writes tombstones, because REST cannot reach the offsets of connectors that a test deleted. */
  private void deleteOffsets() throws Exception {
    Set<String> keys = new HashSet<>();
    try (var consumer =
        new KafkaConsumer<>(client(), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(OFFSETS));
      consumer.seekToBeginning(List.of(OFFSETS));
      long end = consumer.endOffsets(List.of(OFFSETS)).get(OFFSETS);
      while (consumer.position(OFFSETS) < end) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> keys.add(record.key()));
      }
    }
    try (var producer =
        new KafkaProducer<>(client(), new StringSerializer(), new StringSerializer())) {
      for (String key : keys) {
        producer.send(new ProducerRecord<>(OFFSETS.topic(), key, null)).get();
      }
    }
  }

  private void deleteTopics() throws Exception {
    try (Admin admin = Admin.create(client())) {
      Set<String> topics = new HashSet<>(admin.listTopics().names().get());
      topics.removeIf(topic -> topic.startsWith("connect-"));
      admin.deleteTopics(topics).all().get();
      Wait.require(
          "the topics to be deleted",
          CdcPipeline.GENEROUS,
          () -> admin.listTopics().names().get().stream().noneMatch(topics::contains));
    }
  }

  private Map<String, Object> client() {
    return Map.of("bootstrap.servers", stack.broker().bootstrapServers(), "fetch.max.wait.ms", 10);
  }
}
