package org.outboxconnect.operations.internal.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.contract.internal.Hinted;

class ProductionChecksTest {

  @ParameterizedTest
  @CsvSource({
    "3, 3, 2, nothing",
    "4, 3, 2, nothing",
    "3, 2, 2, check the brokers",
    "3, 3, 1, run alter",
    "3, 3, 3, run alter",
    "2, 2, 2, give it three"
  })
  void should_accept_only_a_topic_that_can_lose_a_further_broker(
      int replicas, int inSync, int required, String hint) {
    List<Node> brokers =
        IntStream.range(0, replicas).mapToObj(id -> new Node(id, "broker", 9092)).toList();
    var partitions =
        List.of(
            new TopicPartitionInfo(0, brokers.get(0), brokers, brokers),
            new TopicPartitionInfo(1, brokers.get(0), brokers, brokers.subList(0, inSync)));

    assertThat(
            ProductionChecks.replicas(partitions, required, "alter")
                .map(Hinted::hint)
                .orElse("nothing"))
        .startsWith(hint);
  }
}
