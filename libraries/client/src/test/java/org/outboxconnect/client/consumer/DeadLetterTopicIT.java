package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** The creation of the dead-letter topic, and the check of its retention. */
@Tag("extended")
class DeadLetterTopicIT {

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  private final Scene scene = new Scene(stack, 1);
  private final String topic = scene.name() + ".failed";

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void should_create_a_missing_topic_that_keeps_every_dead_letter() throws Exception {
    scene.send(null, "a", "unreadable, because it has no ID", Map.of("id", "?"));
    scene.send("b", "1");

    scene.start(scene.builder().deadLetterTopic(topic));

    scene.awaitEffects(1);
    int largest = Integer.parseInt(settings(stack.admin(), scene.topic()).get("max.message.bytes"));
    assertThat(settings(stack.admin(), topic))
        .containsEntry("retention.ms", "-1")
        .containsEntry("retention.bytes", "-1")
        .containsEntry("cleanup.policy", "delete")
        .containsEntry("max.message.bytes", String.valueOf(largest + 4096));
    assertThat(scene.records(topic)).hasSize(1);
  }

  @Test
  void should_refuse_a_topic_with_the_defaults_of_kafka() {
    stack.broker().createTopic(topic, 1);
    scene.send("a", "1");

    RunningConsumer running = RunningConsumer.start(scene.builder().deadLetterTopic(topic).build());

    assertThat(running.failure())
        .isInstanceOf(InboxConsumerException.class)
        .hasMessageContainingAll(topic, "retention.ms=604800000", "retention.ms=-1");
    assertThat(scene.effects()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"retention.bytes, 1000000", "cleanup.policy, compact"})
  void should_refuse_a_topic_that_deletes_records_for_another_reason(String key, String value) {
    stack.broker().createTopic(topic, 1, Map.of("retention.ms", "-1", key, value));

    RunningConsumer running = RunningConsumer.start(scene.builder().deadLetterTopic(topic).build());

    assertThat(running.failure()).hasMessageContaining("has %s=%s,", key, value);
  }

  @Test
  void should_leave_a_finite_retention_as_it_is_when_the_user_accepts_it() {
    stack.broker().createTopic(topic, 1);
    scene.send("a", "1");

    scene.start(scene.builder().deadLetterTopic(topic).acceptExpiringDeadLetters(true));

    scene.awaitEffects(1);
    assertThat(settings(stack.admin(), topic)).containsEntry("retention.ms", "604800000");
  }

  @ParameterizedTest
  @CsvSource({"3, 1, 3, 2", "2, 1, 2, 1", "4, 4, 4, 2"})
  @SuppressWarnings("try") // The consumer works in the background.
  void should_use_the_default_of_the_brokers_but_at_least_up_to_three_replicas(
      int nodes, String byDefault, int replicas, String inSync) throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker brokers =
            KafkaBroker.builder()
                .nodes(nodes)
                .setting("default.replication.factor", byDefault)
                .setting("min.insync.replicas", "1")
                .start(folder);
        Admin admin = Admin.create(Map.of("bootstrap.servers", brokers.bootstrapServers()));
        RunningConsumer _ =
            RunningConsumer.start(
                scene
                    .builder()
                    .kafka(Map.of("bootstrap.servers", brokers.bootstrapServers(), "group.id", "a"))
                    .deadLetterTopic(topic)
                    .build())) {
      assertThat(settings(admin, topic)).containsEntry("min.insync.replicas", inSync);
      var description = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
      assertThat(description.partitions().get(0).replicas()).hasSize(replicas);
    }
  }

  private static Map<String, String> settings(Admin admin, String name) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    Map<String, String> settings = new HashMap<>();
    Wait.require(
        "topic " + name,
        Scene.PATIENCE,
        () -> {
          var config = admin.describeConfigs(List.of(resource)).all().get().get(resource);
          config.entries().forEach(entry -> settings.put(entry.name(), entry.value()));
          return true;
        });
    return settings;
  }
}
