package org.outboxconnect.spring.it.modes;

import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.spring.Idempotent;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.TopicPartition;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.messaging.Message;
import org.springframework.transaction.annotation.Transactional;

/**
 * Listeners of each form. They store each value, and fail once after they have stored {@code c}.
 */
public class Listener {
  static final String ID = "#{__listener.id()}";
  static final String GROUP = "#{__listener.group()}";
  static final String TOPIC = "#{__listener.topic()}";
  static final String FACTORY = "#{__listener.factory()}";

  final String id = "l" + UUID.randomUUID();
  final ConcurrentKafkaListenerContainerFactory<String, String> factory =
      new ConcurrentKafkaListenerContainerFactory<>();
  String group = id;
  String topic;
  JdbcTemplate jdbc;
  volatile boolean hasFailed;

  public String id() {
    return id;
  }

  public String group() {
    return group;
  }

  public String topic() {
    return topic;
  }

  public Object factory() {
    return factory;
  }

  Listener reading(String name) {
    topic = name;
    return this;
  }

  Listener inGroup(String name) {
    group = name;
    return this;
  }

  boolean fails(String value) {
    boolean fails = value.equals("c") && !hasFailed;
    hasFailed |= fails;
    return fails;
  }

  void store(String value) {
    jdbc.update("INSERT INTO effect (listener, content) VALUES (?, ?)", id, value);
  }

  void apply(String value) {
    store(value);
    if (fails(value)) {
      throw new IllegalStateException("once");
    }
  }

  public static class Single extends Listener {
    @Idempotent
    @Transactional
    @KafkaListener(id = ID, groupId = GROUP, containerFactory = FACTORY, topics = TOPIC)
    public void on(String value) {
      apply(value);
    }
  }

  public static class ByPattern extends Listener {
    @Idempotent
    @Transactional
    @KafkaListener(id = ID, groupId = GROUP, containerFactory = FACTORY, topicPattern = TOPIC)
    public void on(String value) {
      apply(value);
    }
  }

  public static class Assigned extends Listener {
    @Idempotent
    @Transactional
    @KafkaListener(
        id = ID,
        groupId = GROUP,
        containerFactory = FACTORY,
        topicPartitions = @TopicPartition(topic = TOPIC, partitions = "0"))
    public void on(String value) {
      apply(value);
    }
  }

  public static class Named extends Listener {
    @Idempotent(consumer = "named")
    @Transactional
    @KafkaListener(id = ID, groupId = GROUP, containerFactory = FACTORY, topics = TOPIC)
    public void on(String value) {
      apply(value);
    }
  }

  public static class NeverAcknowledging extends Listener {
    @Idempotent
    @Transactional
    @KafkaListener(id = ID, groupId = GROUP, containerFactory = FACTORY, topics = TOPIC)
    public void on(Message<String> message) {
      store(message.getPayload());
    }
  }

  public static class Seeking extends Single implements ConsumerSeekAware {}

  public static class Batch extends Listener {
    @Idempotent
    @Transactional
    @KafkaListener(
        id = ID,
        groupId = GROUP,
        containerFactory = FACTORY,
        topics = TOPIC,
        batch = "true")
    public void on(List<String> values) {
      values.forEach(this::apply);
    }
  }

  public static class NamingItsFailure extends Listener {
    @Idempotent
    @Transactional
    @KafkaListener(
        id = ID,
        groupId = GROUP,
        containerFactory = FACTORY,
        topics = TOPIC,
        batch = "true")
    public void on(List<ConsumerRecord<String, String>> records) {
      for (int index = 0; !records.isEmpty(); index++) {
        String value = records.remove(0).value();
        store(value);
        if (fails(value)) {
          throw new BatchListenerFailedException("once", index);
        }
      }
    }
  }

  interface Body<T> {
    void run(Listener self, T value, Acknowledgment acknowledgment);
  }

  public static class Manual extends Listener {
    private final Body<String> body;

    Manual(Body<String> body) {
      this.body = body;
    }

    @Idempotent
    @Transactional
    @KafkaListener(id = ID, groupId = GROUP, containerFactory = FACTORY, topics = TOPIC)
    public void on(String value, Acknowledgment acknowledgment) {
      body.run(this, value, acknowledgment);
    }
  }

  public static class ManualBatch extends Listener {
    private final Body<List<String>> body;

    ManualBatch(Body<List<String>> body) {
      this.body = body;
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        id = ID,
        groupId = GROUP,
        containerFactory = FACTORY,
        topics = TOPIC,
        batch = "true")
    public void on(List<String> values, Acknowledgment acknowledgment) {
      body.run(this, values, acknowledgment);
    }
  }
}
