package org.outboxconnect.spring.it.modes;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.it.Servers;

/** An {@code @Idempotent} listener gets several records with one event ID. */
@Tag("extended")
class ReusedEventIdsIT {
  private static final Servers.Database DATABASE = Servers.newDatabase();
  private static Service service;

  private final String topic = Service.newTopic();

  @BeforeAll
  static void start() {
    service = new Service(Service.Empty.class, true, DATABASE.properties());
  }

  @AfterAll
  static void stop() {
    service.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_apply_each_key_once_with_two_instances(boolean isBatch) {
    Listener first = (isBatch ? new Listener.Batch() : new Listener.Single()).reading(topic);
    service.sendWithOneId(topic, "k1", "one", "k2", "two", "k1", "other content");
    var container = service.add(first, _ -> {});
    service.awaitOffset(first.group, topic, 3);
    container.stop();

    try (Service other = new Service(Service.Empty.class, true, DATABASE.properties())) {
      Listener second = (isBatch ? new Listener.Batch() : new Listener.Single()).reading(topic);
      other.sendWithOneId(topic, "k3", "three", "k2", "two", "k1", "one", "k3", "three");
      other.add(second.inGroup(first.group), _ -> {});
      other.awaitOffset(first.group, topic, 7);

      assertThat(other.effects(first.id)).containsExactly("one", "two");
      assertThat(other.effects(second.id)).containsExactly("three");
    }
  }

  @Test
  void should_tell_binary_keys_apart_that_the_default_deserializer_garbles() {
    Listener listener = new Listener.Single().reading(topic);
    Map<String, Object> kafka = Map.of("bootstrap.servers", Servers.broker().bootstrapServers());
    try (var producer = new KafkaProducer<>(kafka, new LongSerializer(), new StringSerializer())) {
      for (long key : List.of(200L, 201L, 200L)) {
        var record = new ProducerRecord<>(topic, key, "of " + key);
        record.headers().add("eventId", "shared".getBytes(StandardCharsets.UTF_8));
        var _ = producer.send(record);
      }
    }

    service.add(listener, _ -> {});

    service.awaitOffset(listener.group, topic, 3);
    assertThat(service.effects(listener.id)).containsExactly("of 200", "of 201");
  }

  /** A key without {@code toString()}. */
  public static final class Key {
    public final String text;

    Key(String text) {
      this.text = text;
    }
  }

  public static final class KeyDeserializer implements Deserializer<Object> {
    @Override
    public Object deserialize(String topic, byte[] data) {
      String text = new String(data, StandardCharsets.UTF_8);
      return text.startsWith("k") ? new Key(text) : List.of(text);
    }
  }

  @Test
  void should_compare_keys_of_other_classes() {
    Listener listener = new Listener.Single().reading(topic);
    service.sendWithOneId(
        topic, "k1", "1", "k2", "2", "k1", "1", "b1", "3", "b2", "4", "b1", "3", "k2", "2");

    service.add(
        listener,
        factory ->
            factory
                .getContainerProperties()
                .getKafkaConsumerProperties()
                .setProperty("key.deserializer", KeyDeserializer.class.getName()));

    service.awaitOffset(listener.group, topic, 7);
    assertThat(service.effects(listener.id)).containsExactly("1", "2", "3", "4");
  }
}
