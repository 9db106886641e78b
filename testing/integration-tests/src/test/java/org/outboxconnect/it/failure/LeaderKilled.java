package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartitionInfo;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;

/**
 * One of three brokers is killed while it leads event partitions.
 *
 * @param node its ID, from 1
 */
record LeaderKilled(int node) implements Fault {

  @Override
  public String title() {
    return "Partition leader killed";
  }

  @Override
  public String strike(Scenario scenario) throws Exception {
    KafkaBroker broker = scenario.pipeline().stack().broker().cluster().get(node - 1);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
      Wait.require(
          "three replicas in sync, and a leader on the broker",
          CdcPipeline.GENEROUS,
          () ->
              partitions(admin, scenario).stream().allMatch(each -> each.isr().size() == 3)
                  && led(admin, scenario) > 0);
      long led = led(admin, scenario);
      scenario.awaitCommits(100);
      broker.kill();
      Wait.require("new leaders", CdcPipeline.GENEROUS, () -> led(admin, scenario) == 0);
      scenario.awaitArrival();
      assertThat(broker.alive()).isFalse();
      broker.start();
      return "broker %d led %d partitions, and events arrived without it".formatted(node, led);
    }
  }

  private long led(Admin admin, Scenario scenario) throws Exception {
    return partitions(admin, scenario).stream()
        .filter(each -> each.leader() != null && each.leader().id() == node)
        .count();
  }

  private static List<TopicPartitionInfo> partitions(Admin admin, Scenario scenario)
      throws Exception {
    List<String> topics = scenario.types().stream().map(type -> type + ".events").toList();
    return admin.describeTopics(topics).allTopicNames().get().values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .toList();
  }
}
