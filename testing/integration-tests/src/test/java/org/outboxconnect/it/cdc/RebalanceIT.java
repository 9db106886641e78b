package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.process.Wait;

/**
 * Takeover of a single task after SIGKILL with the packaged worker properties, in the slowest case:
 * the group keeps its leader, which waits {@code scheduled.rebalance.max.delay.ms} for the lost
 * worker. {@code ClusterFaultsIT} covers the other cases.
 */
@Tag("extended")
class RebalanceIT {

  /** The promise with the packaged worker properties; Connect's defaults take five minutes. */
  private static final Duration TAKEOVER = Duration.ofSeconds(30);

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Test
  void should_start_the_task_on_the_leader_in_time_when_its_worker_is_killed() throws Exception {
    PIPELINE.runIdleConnector();
    ConnectCluster connect = PIPELINE.stack().connect();
    connect.addWorker();
    PIPELINE.create(CdcPipeline.withOneTask(PIPELINE.packagedConnector()));
    ConnectWorker owner = connect.ownerOfTask(CdcPipeline.CONNECTOR);
    ConnectWorker leader = connect.leader();
    assertThat(leader).isNotSameAs(owner);
    assertThat(owner.logFile()).content().contains("scheduled.rebalance.max.delay.ms = 15000");

    try (TopicReader reader = PIPELINE.reader("order.events")) {
      PIPELINE.write(List.of(OutboxEvent.of("order", "before", "OrderPlaced", "{}")));
      reader.await(1);
      String creation = "Creating task %s-0".formatted(CdcPipeline.CONNECTOR);
      assertThat(leader.logFile()).content().doesNotContain(creation);

      owner.kill();
      assertThat(owner.alive()).isFalse();
      PIPELINE.write(List.of(OutboxEvent.of("order", "after", "OrderPlaced", "{}")));

      // The timers decide when the task is created. What follows depends on the machine's load.
      Wait.require(
          "the takeover", TAKEOVER, () -> Files.readString(leader.logFile()).contains(creation));
      reader.awaitKey("after");
      assertThat(connect.ownerOfTask(CdcPipeline.CONNECTOR)).isSameAs(leader);
      PIPELINE.awaitStatus("publish_errors = 0");
    }
  }
}
