package org.outboxconnect.spring.it.modes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.backoff.FixedBackOff;

/** An application, with or without the starter, to which a test adds listeners. */
final class Service implements AutoCloseable {
  final GenericApplicationContext context;
  final JdbcTemplate jdbc;
  private final Map<String, Object> kafka =
      Map.of("bootstrap.servers", Servers.broker().bootstrapServers());
  private final Admin admin = Admin.create(kafka);
  private final KafkaProducer<String, String> producer =
      new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer());

  static class Empty {}

  Service(Class<?> configuration, boolean hasStarter, Map<String, Object> settings) {
    context = start(configuration, hasStarter, settings);
    jdbc = context.getBean(JdbcTemplate.class);
    jdbc.execute("CREATE TABLE IF NOT EXISTS effect (n serial, listener text, content text)");
  }

  static GenericApplicationContext start(
      Class<?> configuration, boolean hasStarter, Map<String, Object> settings) {
    Map<String, Object> properties = new HashMap<>();
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    properties.put("spring.kafka.consumer.fetch-max-wait", "20ms");
    properties.put("outbox.migrations.outbox", false);
    properties.put("outbox.housekeeping.enabled", false);
    properties.put("logging.level.org.springframework", "off");
    properties.put(
        "spring.autoconfigure.exclude",
        Servers.autoConfigurations(
            "(?i)org.springframework.*(actuate|micrometer|repositories|jpa).*"));
    properties.put(Servers.HAS_STARTER, hasStarter);
    properties.putAll(settings);
    return (GenericApplicationContext) Servers.start(configuration, properties);
  }

  static String newTopic() {
    String topic = "t" + UUID.randomUUID();
    Servers.broker().createTopic(topic, 1);
    return topic;
  }

  /** Creates a container factory for the listener, and starts it. */
  @SuppressWarnings("unchecked")
  MessageListenerContainer add(
      Listener listener,
      Consumer<ConcurrentKafkaListenerContainerFactory<String, String>> settings) {
    listener.jdbc = jdbc;
    listener.factory.setConsumerFactory(context.getBean(ConsumerFactory.class));
    listener.factory.setCommonErrorHandler(new DefaultErrorHandler(new FixedBackOff(0, 3)));
    listener.factory.getContainerProperties().setPollTimeout(50);
    settings.accept(listener.factory);
    context.getBeanFactory().initializeBean(listener, listener.id);
    return context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer(listener.id);
  }

  /** A factory does not pass its own {@code kafkaConsumerProperties} on to its containers. */
  static void setConsumerProperty(
      ConcurrentKafkaListenerContainerFactory<String, String> factory, String key, String value) {
    factory.setContainerCustomizer(container ->
        container.getContainerProperties().getKafkaConsumerProperties().put(key, value));
  }

  /** Each value is also the record's event ID. */
  void send(String topic, List<String> values) {
    for (String value : values) {
      var record = new ProducerRecord<>(topic, "key", value);
      record
          .headers()
          .add("eventId", UUID.nameUUIDFromBytes(value.getBytes(UTF_8)).toString().getBytes(UTF_8));
      var _ = producer.send(record);
    }
    producer.flush();
  }

  /** Sends a record for each pair of a key and a value. All records have the same event ID. */
  void sendWithOneId(String topic, String... keysAndValues) {
    for (int i = 0; i < keysAndValues.length; i += 2) {
      var record = new ProducerRecord<>(topic, keysAndValues[i], keysAndValues[i + 1]);
      record.headers().add("eventId", new UUID(1, 2).toString().getBytes(UTF_8));
      var _ = producer.send(record);
    }
    producer.flush();
  }

  void awaitOffset(String group, String topic, long offset) {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(30))
        .until(
            () ->
                admin
                    .listConsumerGroupOffsets(group)
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .get(new TopicPartition(topic, 0)),
            committed -> committed != null && committed.offset() == offset);
  }

  /** Waits until the group is empty. */
  void resetOffset(String group, String topic) {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .ignoreExceptions()
        .untilAsserted(() ->
            admin
                .alterConsumerGroupOffsets(
                    group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)))
                .all()
                .get());
  }

  List<String> effects(String listener) {
    return jdbc.queryForList(
        "SELECT content FROM effect WHERE listener = ? ORDER BY n", String.class, listener);
  }

  @Override
  public void close() {
    context.close();
    producer.close();
    admin.close();
  }
}
