package org.outboxconnect.it.comparison;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.failure.Aggregate;
import org.outboxconnect.it.failure.Seen;
import org.outboxconnect.stack.process.Wait;

/** A consumer of one topic, on a thread of its own. It notes the first arrival of each event. */
public final class Arrivals implements AutoCloseable {

  private static final Duration POLL = Duration.ofMillis(200);

  private final String bootstrapServers;
  private final String topic;
  private final String aggregateType;
  private final Map<UUID, Instant> times = new ConcurrentHashMap<>();
  private final Queue<Seen> firsts = new ConcurrentLinkedQueue<>();
  private final Thread thread = new Thread(this::run, "consumer");
  private volatile boolean rewinding;
  private volatile boolean closing;
  private volatile RuntimeException failure;

  public Arrivals(String bootstrapServers, String topic, String aggregateType) {
    this.bootstrapServers = bootstrapServers;
    this.topic = topic;
    this.aggregateType = aggregateType;
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!closing) {
        rewinding = false;
        readFromStart();
      }
    } catch (RuntimeException e) {
      failure = e;
    }
  }

  private void readFromStart() {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrapServers, "auto.offset.reset", "earliest");
    try (Consumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(
          IntStream.range(0, Brokers.PARTITIONS)
              .mapToObj(partition -> new TopicPartition(topic, partition))
              .toList());
      while (!closing && !rewinding) {
        try {
          consumer.poll(POLL).forEach(this::note);
        } catch (TopicAuthorizationException denied) {
          LockSupport.parkNanos(POLL.toNanos());
        }
      }
    }
  }

  private void note(ConsumerRecord<byte[], byte[]> record) {
    UUID id = UUID.fromString(TopicReader.header(record, "id"));
    if (!times.containsKey(id)) {
      Aggregate aggregate = new Aggregate(aggregateType, TopicReader.key(record));
      firsts.add(new Seen(id, aggregate, record.partition(), record.offset()));
      times.put(id, Instant.now());
    }
  }

  /** Forgets its offsets, which mean nothing in a recreated topic. */
  void rewind() {
    rewinding = true;
    Wait.require("a new consumer", GENEROUS, () -> !rewinding);
  }

  public Optional<Instant> timeOf(UUID id) {
    return Optional.ofNullable(times.get(id));
  }

  /** The first record of each event, in the order of arrival. */
  public List<Seen> firsts() {
    return List.copyOf(firsts);
  }

  @Override
  public void close() {
    closing = true;
    Parts.awaitEnd(thread);
    if (failure != null) {
      throw failure;
    }
  }
}
