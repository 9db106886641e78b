package org.outboxconnect.spring.it.modes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.WorkFolder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.TopicPartition;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.transaction.annotation.Transactional;

/** Listeners start before their topics exist, and the broker creates what a client asks for. */
@Tag("extended")
class MissingTopicIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final List<String> APPLIED = new CopyOnWriteArrayList<>();
  private static final List<String> OURS = List.of("subscribed", "assigned", "stopped", "inbox");

  public static class Listeners {
    @Idempotent
    @Transactional
    @KafkaListener(id = "subscribed", topics = "subscribed")
    public void subscribed(String value) {
      APPLIED.add(value);
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        id = "assigned",
        topicPartitions = @TopicPartition(topic = "assigned", partitions = "0"))
    public void assigned(String value) {
      APPLIED.add(value);
    }

    @Idempotent
    @Transactional
    @KafkaListener(id = "stopped", topics = "stopped")
    public void stopped(String value) {
      APPLIED.add(value);
    }

    /** Stores no progress, so only an offset in Kafka can say where it has started. */
    @Idempotent(strict = false)
    @Transactional
    @KafkaListener(id = "rowless", topics = "rowless", properties = "enable.auto.commit=true")
    public void rowless(String value) {}

    @InboxEventListener(consumer = "inbox", topics = "inbox")
    public void inbox(InboxMessage message) {
      APPLIED.add(message.topic());
    }

    @Idempotent
    @Transactional
    @KafkaListener(id = "allowed", topics = "allowed", properties = "allow.auto.create.topics=true")
    public void allowed(String value) {}

    @KafkaListener(id = "unrelated", topics = "unrelated")
    public void unrelated(String value) {}
  }

  @Import(Listeners.class)
  static class Application {}

  @Test
  @SuppressWarnings("unchecked")
  void should_create_no_topic_and_apply_its_first_event() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker broker =
            KafkaBroker.builder().setting("auto.create.topics.enable", "true").start(folder);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
        ConfigurableApplicationContext app = start(broker)) {
      await()
          .atMost(PATIENCE)
          .ignoreExceptions()
          .until(() ->
              admin
                  .describeConsumerGroups(List.of("subscribed", "stopped", "inbox"))
                  .all()
                  .get()
                  .values()
                  .stream()
                  .allMatch(group -> !group.members().isEmpty()));
      await()
          .atMost(PATIENCE)
          .until(() ->
              admin
                  .listTopics()
                  .names()
                  .get()
                  .containsAll(List.of("allowed", "rowless", "unrelated")));
      assertThat(admin.listTopics().names().get()).doesNotContainAnyElementsOf(OURS);
      MessageListenerContainer stopped =
          app.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("stopped");
      stopped.stop();

      // The producer creates each topic with its event, so the event precedes the assignment.
      for (String topic : OURS) {
        var event = new ProducerRecord<>(topic, "key", topic);
        event.headers().add("eventId", UUID.randomUUID().toString().getBytes(UTF_8));
        app.getBean(KafkaTemplate.class).send(event).join();
      }
      stopped.start();

      // Long before the periodic refresh of the metadata, which takes five minutes.
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(APPLIED).containsExactlyInAnyOrderElementsOf(OURS));

      // A group that has lost its offsets starts at the end, because the inbox may be pruned.
      awaitOffset(admin);
      stopped.stop();
      await()
          .atMost(PATIENCE)
          .ignoreExceptions()
          .untilAsserted(() -> admin.deleteConsumerGroups(List.of("stopped")).all().get());
      app.getBean(JdbcTemplate.class).update("DELETE FROM inbox WHERE consumer = 'stopped'");
      stopped.start();
      awaitOffset(admin);
      assertThat(APPLIED).containsExactlyInAnyOrderElementsOf(OURS);
    }
  }

  private static void awaitOffset(Admin admin) {
    await()
        .atMost(PATIENCE)
        .until(
            () -> admin.listConsumerGroupOffsets("stopped").partitionsToOffsetAndMetadata().get(),
            offsets -> offsets.values().stream().anyMatch(each -> each.offset() == 1));
  }

  private static ConfigurableApplicationContext start(KafkaBroker broker) {
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.kafka.bootstrap-servers", broker.bootstrapServers());
    return Servers.start(Application.class, properties);
  }
}
