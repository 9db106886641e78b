package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The part of the {@link Comparison} in which one partition accepts no records. */
@Tag("extended")
@Timeout(400)
@TestMethodOrder(OrderAnnotation.class)
class DebeziumComparisonPartitionsIT {

  private static final Duration FURTHER_DELAY = Duration.ofSeconds(15);

  @RegisterExtension
  static final Comparison COMPARISON = new Comparison(Brokers::withProxy, FURTHER_DELAY);

  @Test
  @Order(1)
  void should_continue_with_the_others_when_the_workers_cannot_reach_a_leader() throws Exception {
    COMPARISON.run(new PartitionFaults.UnreachableLeader());
  }

  @Test
  @Order(2)
  void should_keep_the_order_when_an_unreachable_leader_fills_the_buffer() throws Exception {
    COMPARISON.run(new PartitionFaults.UnreachableBeyondBuffer());
  }

  @Test
  @Order(3)
  void should_continue_when_the_partition_of_the_heartbeats_is_offline() throws Exception {
    COMPARISON.run(new PartitionFaults.OfflineHeartbeats());
  }

  @Test
  @Order(4)
  void should_hold_only_that_partition_when_it_is_offline() throws Exception {
    COMPARISON.run(new PartitionFaults.OfflinePartition());
  }

  @Test
  @Order(5)
  void should_stop_no_other_partition_when_one_is_offline_beyond_the_buffer() throws Exception {
    COMPARISON.run(new PartitionFaults.OfflineBeyondBuffer());

    Outcome ours = COMPARISON.lastResult().ours();
    assertThat(ours.healthyDelay()).isLessThanOrEqualTo(FURTHER_DELAY);
    assertThat(ours.healthyPartitionsDelay().orElseThrow()).isLessThanOrEqualTo(FURTHER_DELAY);
  }
}
