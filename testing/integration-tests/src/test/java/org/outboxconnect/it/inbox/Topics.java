package org.outboxconnect.it.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** The topics of plans, written as a relay writes them, and how far groups have come in them. */
final class Topics implements AutoCloseable {

  /** Header with the event's id. */
  static final String ID = "id";

  /** With more in flight, the second batch of a new partition may come in before the first. */
  private static final String IN_FLIGHT = "max.in.flight.requests.per.connection";

  private final Admin admin;
  private final Map<String, Object> client;

  Topics(String bootstrapServers) {
    client = Map.of("bootstrap.servers", bootstrapServers, IN_FLIGHT, 1);
    admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers));
  }

  static UUID id(ConsumerRecord<?, ?> record) {
    return UUID.fromString(new String(record.headers().lastHeader(ID).value(), UTF_8));
  }

  void create(String name, int partitions) throws ExecutionException, InterruptedException {
    NewTopic topic =
        new NewTopic(name, partitions, (short) 1).configs(Map.of("retention.ms", "-1"));
    admin.createTopics(List.of(topic)).all().get();
  }

  /** Makes the topics of these and writes all their records. */
  void write(List<Subject> subjects) throws ExecutionException, InterruptedException {
    admin
        .createTopics(
            subjects.stream()
                .map(one -> new NewTopic(one.topic(), one.plan().setup().partitions(), (short) 1))
                .toList())
        .all()
        .get();
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      List<Future<?>> sent = new ArrayList<>();
      for (Subject subject : subjects) {
        subject.plan().records().forEach(it -> sent.add(producer.send(record(subject, it))));
      }
      for (Future<?> acknowledgement : sent) {
        acknowledgement.get();
      }
    }
  }

  private static ProducerRecord<String, String> record(Subject subject, Plan.Sent sent) {
    Event event = sent.event();
    ProducerRecord<String, String> record =
        new ProducerRecord<>(
            subject.topic(), sent.partition(), event == null ? null : event.key(), "{}");
    if (event != null) {
      record.headers().add(ID, event.id().toString().getBytes(UTF_8));
    }
    return record;
  }

  /** Records that each group has not committed yet, by its subject. */
  Map<Subject, Long> lags(List<Subject> subjects) throws ExecutionException, InterruptedException {
    Map<String, ListConsumerGroupOffsetsSpec> asked = new HashMap<>();
    subjects.forEach(subject -> asked.put(subject.name(), new ListConsumerGroupOffsetsSpec()));
    Map<Subject, Long> lags = new HashMap<>();
    if (asked.isEmpty()) {
      return lags; // the client refuses to ask for nothing
    }
    var committed = admin.listConsumerGroupOffsets(asked).all().get();
    for (Subject subject : subjects) {
      lags.put(subject, lag(subject, committed.get(subject.name())));
    }
    return lags;
  }

  private static long lag(Subject subject, Map<TopicPartition, OffsetAndMetadata> committed) {
    Plan plan = subject.plan();
    long lag = plan.records().size();
    for (OffsetAndMetadata offset : committed.values()) {
      lag -= offset == null ? 0 : offset.offset();
    }
    return lag;
  }

  @Override
  public void close() {
    admin.close();
  }
}
