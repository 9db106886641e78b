package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** The broker creates every topic that a client asks for, with one partition. */
@Tag("soak")
class AutoCreatingBrokerIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @Test
  void should_create_no_topic_and_start_consuming_once_it_exists() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker broker =
            KafkaBroker.builder().setting("auto.create.topics.enable", "true").start(folder);
        Admin admin = Admin.create(client(broker));
        var producer =
            new KafkaProducer<>(client(broker), new StringSerializer(), new StringSerializer());
        Scene scene = new Scene(stack, 1)) {
      InboxConsumer.Builder builder =
          scene
              .builder()
              .createDeadLetterTopic(false)
              .kafka(
                  Map.of("bootstrap.servers", broker.bootstrapServers(), "group.id", scene.name()));
      assertThat(RunningConsumer.start(builder.build()).failure())
          .hasMessageContaining("Dead-letter topic");
      producer.send(new ProducerRecord<>("control-1", "")).get();
      assertThat(admin.listTopics().names().get()).containsExactly("control-1");

      broker.createTopic(scene.deadLetterTopic(), 1, Map.of("retention.ms", "-1"));
      scene.start(builder);
      Wait.require(
          "the consumer to join its group",
          Scene.PATIENCE,
          () ->
              admin.describeConsumerGroups(List.of(scene.name())).all().get().values().stream()
                  .anyMatch(group -> group.groupState().toString().equals("Stable")));
      producer.send(new ProducerRecord<>("control-2", "")).get();
      assertThat(admin.listTopics().names().get()).doesNotContain(scene.topic());

      broker.createTopic(scene.topic(), 6);
      ProducerRecord<String, String> event = new ProducerRecord<>(scene.topic(), 5, "a", "first");
      event.headers().add("id", UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
      producer.send(event).get();
      // Long before the periodic metadata refresh, which takes five minutes.
      scene.awaitEffects(1);
    }
  }

  private static Map<String, Object> client(KafkaBroker broker) {
    return Map.of("bootstrap.servers", broker.bootstrapServers());
  }
}
