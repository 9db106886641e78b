package org.outboxconnect.spring.internal.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("extended")
class DeadLetterTopicsIT {

  private static final String TOPIC = "shipping.dead-letters";

  @ParameterizedTest
  @CsvSource({"3, 1, 3", "2, 1, 2", "4, 4, 4"})
  void should_use_the_default_of_the_brokers_but_at_least_up_to_three_replicas(
      int nodes, String byDefault, int expected) throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker brokers =
            KafkaBroker.builder()
                .nodes(nodes)
                .setting("default.replication.factor", byDefault)
                .start(folder);
        Admin admin = Admin.create(Map.of("bootstrap.servers", brokers.bootstrapServers()))) {
      Map<String, Object> kafka = Map.of("bootstrap.servers", brokers.bootstrapServers());

      DeadLetterTopics.create(new Subscription("shipping", Set.of("order.events"), kafka, null));

      int[] replicas = {0};
      Wait.require(
          "the topic",
          Duration.ofSeconds(60),
          () -> {
            var topic = admin.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC);
            replicas[0] = topic.partitions().get(0).replicas().size();
            return true;
          });
      assertThat(replicas[0]).isEqualTo(expected);
    }
  }
}
