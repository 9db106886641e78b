package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.SpillCommand;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/**
 * A spill drops a stalled slot before it exceeds {@code max_slot_wal_keep_size}, and no crash after
 * it loses an event. {@link MixedSoak} has the crashes too.
 */
class SpillFaultsIT {

  private static final List<OutboxMode> MODES = List.of(OutboxMode.values());

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline(Operator::stack);

  @BeforeAll
  static void prepare() throws SQLException {
    Scenario.prepare(PIPELINE);
  }

  @Test
  @Tag("ci")
  void should_lose_nothing_when_a_stall_outlasts_a_small_limit() throws Exception {
    outlast("small", new WalFlood(PIPELINE, 64, 112), false);
  }

  @Test
  @Tag("soak")
  void should_lose_nothing_when_a_stall_outlasts_the_limit_eightfold() throws Exception {
    outlast("large", new WalFlood(PIPELINE, 256, 2048), true);
  }

  @Test
  @Tag("ci")
  void should_lose_and_reorder_nothing_when_postgres_dies_after_a_spill() throws Exception {
    strike("few", Plan.of(Plan.seedOr(11), MODES, Spilled.POSTGRES_KILLED_AFTER));
  }

  @Test
  @Tag("soak")
  void should_lose_and_reorder_nothing_after_every_crash() throws Exception {
    List<Fault> faults = Spilled.all(PIPELINE.stack().postgres().major());
    strike("all", Plan.shuffled(Plan.seedOr(11), MODES, faults, faults.size()));
  }

  private static void strike(String name, Plan plan) throws Exception {
    PIPELINE.reconfigure(connector());
    assertThat(Scenario.run(PIPELINE, name, plan).rolledBack()).isPositive();
    // Every promotion is reported, with or without a spill.
    boolean promoted = plan.strikes().stream().anyMatch(each -> each.fault() == Spilled.FAILOVER);
    assertThat(PIPELINE.possibleGap()).matches(promoted ? "the server was promoted.*" : "");
    PIPELINE.run("SELECT outbox_clear_gap()");
  }

  /**
   * Without Kafka, the command has to take the slot from a running task, which is the hardest case.
   */
  private static void outlast(String name, WalFlood flood, boolean inEveryStall) throws Exception {
    PIPELINE.reconfigure(connector());
    try (Scenario scenario = Scenario.start(PIPELINE, name, Plan.of(Plan.seedOr(11), MODES))) {
      scenario.awaitArrival();
      PIPELINE.stack().broker().kill();
      spillDuring(flood, "Kafka down");
      PIPELINE.stack().broker().start();
      awaitRecovery(scenario);

      if (inEveryStall) {
        PIPELINE.stack().connect().worker(0).kill();
        spillDuring(flood, "worker killed");
        PIPELINE.stack().connect().worker(0).start();
        awaitRecovery(scenario);

        failTask("Limited-" + name);
        spillDuring(flood, "task failed");
        repairTask("Limited-" + name);
        awaitRecovery(scenario);
      }

      scenario.finish();
      assertThat(PIPELINE.possibleGap()).isEmpty();
    }
  }

  private static void spillDuring(WalFlood flood, String stall) throws Exception {
    List<String> outcomes = new ArrayList<>();
    flood.run(() -> {
      assertThat(flood.walStatus()).as(stall).isNotEqualTo("lost");
      outcomes.addAll(
          SpillCommand.outcomes(SpillCommand.run(PIPELINE, 0, "--above auto --wait 0s")));
    });
    assertThat(outcomes).as(stall).containsOnlyOnce(SpillCommand.DROPPED);
    assertThat(flood.walStatus()).as("a slot before Kafka has acknowledged anything").isEmpty();
  }

  private static void awaitRecovery(Scenario scenario) throws Exception {
    scenario.awaitArrival();
    PIPELINE.awaitStreaming();
  }

  /** The topic refuses an event, which then waits in the table with the others. */
  private static void failTask(String type) throws SQLException {
    PIPELINE.reconfigure(CdcPipeline.failing(connector()));
    PIPELINE.stack().broker().createTopic(type + ".events", 1, Map.of("max.message.bytes", "2000"));
    write(type, "large");
    PIPELINE.awaitFailure();
  }

  private static void repairTask(String type) throws Exception {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, type + ".events");
    ConfigEntry limit = new ConfigEntry("max.message.bytes", "1000000");
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", PIPELINE.stack().broker().bootstrapServers()))) {
      AlterConfigOp lift = new AlterConfigOp(limit, AlterConfigOp.OpType.SET);
      admin.incrementalAlterConfigs(Map.of(topic, List.of(lift))).all().get();
      Wait.require(
          "the broker to know the limit",
          GENEROUS,
          () ->
              limit
                  .value()
                  .equals(
                      admin
                          .describeConfigs(List.of(topic))
                          .all()
                          .get()
                          .get(topic)
                          .get(limit.name())
                          .value()));
    }
    PIPELINE.rest().restartTasks(CONNECTOR);
    try (TopicReader reader = PIPELINE.reader(topic.name())) {
      reader.awaitKey("large");
    }
  }

  private static void write(String type, String aggregate) throws SQLException {
    PIPELINE.run(
        "SELECT outbox_write('%s', '%s', 'Made', to_jsonb(repeat('x', 5000)))"
            .formatted(type, aggregate));
  }

  private static ConnectorFile connector() {
    return Operator.connector(PIPELINE, Operator.DEFAULT_PRESET);
  }
}
