package org.outboxconnect.relay.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

class TopicFactsTest {

  @ParameterizedTest
  @CsvSource({
    "3, 2, 2, EXISTS,      0",
    "3, 2, 3, UNAVAILABLE, 0",
    "1, 1, 2, EXISTS,      0",
    "3, 0,  , UNAVAILABLE, 0",
    "3, 2,  , EXISTS,      2",
    "3, 3,  , EXISTS,      0"
  })
  void should_call_a_topic_unavailable_only_with_proof(
      int replicas, int inSync, String minInSync, Access access, int fewestInSync) {
    List<Node> nodes = IntStream.range(0, replicas).mapToObj(id -> new Node(id, "", 1)).toList();
    TopicDescription topic =
        new TopicDescription(
            "t",
            false,
            List.of(
                new TopicPartitionInfo(0, nodes.get(0), nodes, nodes),
                new TopicPartitionInfo(
                    1, inSync == 0 ? null : nodes.get(0), nodes, nodes.subList(0, inSync))));
    Config config =
        minInSync == null
            ? null
            : new Config(List.of(new ConfigEntry("min.insync.replicas", minInSync)));

    TopicFacts facts = TopicFacts.of(topic, config);

    assertThat(facts.access()).isEqualTo(access);
    assertThat(facts.partitions().fewestInSync()).isEqualTo(fewestInSync);
    assertThat(facts.partitions().unavailable())
        .isEqualTo(access == Access.UNAVAILABLE ? Set.of(1) : Set.of());
  }

  @Test
  void should_limit_a_record_to_the_size_of_a_segment() {
    Config config =
        new Config(
            List.of(
                new ConfigEntry("max.message.bytes", "8000000"),
                new ConfigEntry("segment.bytes", "2000000")));

    assertThat(TopicFacts.Settings.of(config).maxBytes()).isEqualTo(2_000_000);
  }
}
